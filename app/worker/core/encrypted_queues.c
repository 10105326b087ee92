/* Polls the names of the encrypted queues and keeps their hashes. */
#include "worker/core/encrypted_queues.h"

#include "base/clock.h"
#include "base/logger.h"
#include "pg/result.h"

#include <stdlib.h>

enum { POLL_MS = ENCRYPTED_QUEUES_TRUST_MS / 4 };

struct encrypted_queues {
    struct worker *w;
    struct loop_timer timer;
    struct pg_job poll;
    uint64_t asked_ms, trusted_until_ms;
    int64_t digest;   /* of the list; 0 for the empty one */
    uint64_t *hashes; /* sorted; a collision only encrypts one queue more */
    size_t count;
};

static const struct pg_statement poll_statement = {
    .name = "encrypted_queues",
    .sql = "select digest, name from queen.queues_encrypted_v1($1)",
    .param_count = 1,
    .types = {PG_INT8}};

enum { POLL_DIGEST, POLL_NAME };

static int hash_compare(const void *left, const void *right)
{
    uint64_t a = *(const uint64_t *)left, b = *(const uint64_t *)right;
    return (a > b) - (a < b);
}

static void poll_build(struct pg_job *job, struct pg_params *params)
{
    struct encrypted_queues *queues = TABLE_OWNER(job, struct encrypted_queues, poll);
    queues->asked_ms = clock_mono_ms();
    pg_param_int8(params, queues->digest);
}

static void poll_replace_list(struct encrypted_queues *queues, const PGresult *result)
{
    int rows = PQntuples(result);
    queues->digest = pg_get_int8(result, 0, POLL_DIGEST);
    queues->hashes = mem_realloc(queues->hashes, (size_t)rows * sizeof *queues->hashes);
    queues->count = 0;
    for (int row = 0; row < rows && !pg_is_null(result, row, POLL_NAME); row++)
        queues->hashes[queues->count++] =
            table_hash(pg_get_bytes(result, row, POLL_NAME), (struct slice){0});
    qsort(queues->hashes, queues->count, sizeof *queues->hashes, hash_compare);
}

static void poll_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct encrypted_queues *queues = TABLE_OWNER(job, struct encrypted_queues, poll);
    struct loop *loop = queues->w->loop;
    loop_timer_set(loop, &queues->timer, loop_now_ms(loop) + POLL_MS);
    if (outcome->status == PG_REFUSED)
        logger_error("encryption", "cannot list the encrypted queues: %s", outcome->text);
    if (outcome->status != PG_DONE)
        return;
    if (PQntuples(outcome->result) > 0)
        poll_replace_list(queues, outcome->result);
    queues->trusted_until_ms = queues->asked_ms + ENCRYPTED_QUEUES_TRUST_MS;
}

/* The ack lane has only short statements, so the poll rarely waits there. */
static void poll_submit(struct loop_timer *timer)
{
    struct encrypted_queues *queues = TABLE_OWNER(timer, struct encrypted_queues, timer);
    pg_lane_submit(queues->w->ack_lane, &queues->poll);
}

void encrypted_queues_start(struct worker *w)
{
    if (*w->settings.encryption_key == '\0')
        return;
    w->encrypted_queues = mem_alloc(sizeof *w->encrypted_queues);
    *w->encrypted_queues = (struct encrypted_queues){
        .w = w,
        .timer.fire = poll_submit,
        .poll = {.statement = &poll_statement, .build = poll_build, .done = poll_done},
    };
    poll_submit(&w->encrypted_queues->timer);
}

bool encrypted_queues_include(const struct worker *w, struct slice queue)
{
    const struct encrypted_queues *queues = w->encrypted_queues;
    if (queues == NULL)
        return false;
    if (clock_mono_ms() >= queues->trusted_until_ms)
        return true;
    uint64_t hash = table_hash(queue, (struct slice){0});
    return queues->count > 0 &&
           bsearch(&hash, queues->hashes, queues->count, sizeof hash, hash_compare) != NULL;
}

struct confirmation {
    struct loop_timer timer;
    struct request *r;
    struct buf body;
};

static void confirmation_send(struct loop_timer *timer)
{
    struct confirmation *confirmation = TABLE_OWNER(timer, struct confirmation, timer);
    request_answer(confirmation->r, 200, NULL, (struct slice){0}, &confirmation->body);
}

void encrypted_queues_confirm(struct worker *w, struct request *r, struct slice body)
{
    struct confirmation *confirmation = arena_alloc(request_arena(r), sizeof *confirmation);
    *confirmation = (struct confirmation){.timer.fire = confirmation_send, .r = r};
    buf_put_slice(&confirmation->body, body);
    /* One more, because the clock rounds down. */
    loop_timer_set(w->loop, &confirmation->timer, clock_mono_ms() + ENCRYPTED_QUEUES_TRUST_MS + 1);
}
