/* Polls lists of queue names and keeps their hashes. */
#include "worker/core/queue_list.h"

#include "base/clock.h"
#include "base/logger.h"
#include "pg/periodic.h"
#include "pg/result.h"

#include <stdlib.h>

enum { POLL_MS = QUEUE_LIST_TRUST_MS / 4 };

struct listed_queue {
    uint64_t hash;
    int64_t max_size;
};

struct queue_list {
    struct pg_periodic poll;
    struct pg_step step;
    uint64_t asked_ms, trusted_until_ms;
    int64_t digest;               /* of the list; 0 for the empty one */
    struct listed_queue *entries; /* by hash; a collision only lists one queue more */
    size_t count;
};

PG_STATEMENT(encrypted_statement, "encrypted_queues",
             "select digest, name, 0::bigint from queen.queues_encrypted_v1($1)", PG_INT8);

PG_STATEMENT(limited_statement, "limited_queues",
             "select digest, name, max_size from queen.queues_limited_v2($1)", PG_INT8);

enum { POLL_DIGEST, POLL_NAME, POLL_MAX_SIZE };

static int hash_compare(const void *left, const void *right)
{
    const struct listed_queue *a = left, *b = right;
    return (a->hash > b->hash) - (a->hash < b->hash);
}

static void poll_build(struct pg_job *job, struct pg_params *params)
{
    struct queue_list *queues = TABLE_OWNER(job, struct queue_list, poll.job);
    queues->asked_ms = clock_mono_ms();
    pg_param_int8(params, queues->digest);
}

static void poll_replace_list(struct queue_list *queues, const PGresult *result)
{
    int rows = PQntuples(result);
    queues->digest = pg_get_int8(result, 0, POLL_DIGEST);
    queues->entries = mem_realloc(queues->entries, (size_t)rows * sizeof *queues->entries);
    queues->count = 0;
    for (int row = 0; row < rows && !pg_is_null(result, row, POLL_NAME); row++)
        queues->entries[queues->count++] = (struct listed_queue){
            table_hash(pg_get_bytes(result, row, POLL_NAME), (struct slice){0}),
            pg_get_int8(result, row, POLL_MAX_SIZE)};
    qsort(queues->entries, queues->count, sizeof *queues->entries, hash_compare);
}

static uint64_t poll_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct queue_list *queues = TABLE_OWNER(job, struct queue_list, poll.job);
    if (outcome->status == PG_REFUSED)
        logger_error("worker", "cannot poll %s: %s", job->statement->name, outcome->text);
    if (outcome->status != PG_DONE)
        return POLL_MS;
    if (PQntuples(outcome->result) > 0)
        poll_replace_list(queues, outcome->result);
    queues->trusted_until_ms = queues->asked_ms + QUEUE_LIST_TRUST_MS;
    return POLL_MS;
}

static struct queue_list *queue_list_new(struct worker *w, const struct pg_statement *statement)
{
    struct queue_list *list = mem_alloc(sizeof *list);
    *list = (struct queue_list){.poll.first = &list->step,
                                .step = {statement, poll_build, poll_done, NULL}};
    /* The ack lane has only short statements, so the poll rarely waits there. */
    pg_periodic_start(&list->poll, w->loop, w->ack_lane);
    return list;
}

void queue_lists_start(struct worker *w)
{
    w->limited_queues = queue_list_new(w, &limited_statement);
    if (*w->settings.encryption_key != '\0')
        w->encrypted_queues = queue_list_new(w, &encrypted_statement);
}

static const struct listed_queue *queue_list_find(const struct queue_list *list, struct slice queue)
{
    if (list->count == 0)
        return NULL;
    struct listed_queue key = {.hash = table_hash(queue, (struct slice){0})};
    return bsearch(&key, list->entries, list->count, sizeof key, hash_compare);
}

int64_t queue_list_max_size(const struct queue_list *list, struct slice queue)
{
    const struct listed_queue *entry = queue_list_find(list, queue);
    return entry != NULL ? entry->max_size : 0;
}

bool queue_list_may_have(const struct queue_list *list, struct slice queue)
{
    return list != NULL &&
           (clock_mono_ms() >= list->trusted_until_ms || queue_list_find(list, queue) != NULL);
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

void queue_list_confirm(struct worker *w, struct request *r, struct slice body)
{
    struct confirmation *confirmation = arena_alloc(request_arena(r), sizeof *confirmation);
    *confirmation = (struct confirmation){.timer.fire = confirmation_send, .r = r};
    buf_put_slice(&confirmation->body, body);
    /* One more, because the clock rounds down. */
    loop_timer_set(w->loop, &confirmation->timer, clock_mono_ms() + QUEUE_LIST_TRUST_MS + 1);
}
