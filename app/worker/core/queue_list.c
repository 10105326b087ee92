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
    int64_t value; /* of the list's option */
};

struct queue_list {
    uint64_t trusted_until_ms;    /* 0 before the first answer */
    int64_t digest;               /* 0 before the first answer */
    struct listed_queue *entries; /* by hash; a collision only lists one queue more */
    size_t count;
    int64_t fallback; /* the value of every other queue */
};

enum { LIST_LIMITED, LIST_ENCRYPTED, LIST_SPREAD, LISTS };

/* One statement brings all lists. */
struct list_poll {
    struct pg_periodic periodic;
    struct pg_step step;
    uint64_t asked_ms;
    struct queue_list lists[LISTS];
};

#define POLL_SQL(encrypted)                                                                        \
    "select 0, digest, name, max_size from queen.queues_limited_v2($1)"                            \
    " union all select 1, digest, name, 0 from queen." encrypted "($2)"                            \
    " union all select 2, digest, name, spread from queen.queues_spread_v1($3)"

PG_STATEMENT(keyed_statement, "queue_lists", POLL_SQL("queues_encrypted_v1"), PG_INT8, PG_INT8,
             PG_INT8);
PG_STATEMENT(keyless_statement, "queue_lists_keyless", POLL_SQL("queues_need_key_v1"), PG_INT8,
             PG_INT8, PG_INT8);

enum { POLL_LIST, POLL_DIGEST, POLL_NAME, POLL_VALUE };

static int hash_compare(const void *left, const void *right)
{
    const struct listed_queue *a = left, *b = right;
    return (a->hash > b->hash) - (a->hash < b->hash);
}

static void poll_build(struct pg_job *job, struct pg_params *params)
{
    struct list_poll *poll = TABLE_OWNER(job, struct list_poll, periodic.job);
    poll->asked_ms = clock_mono_ms();
    for (int which = 0; which < LISTS; which++)
        pg_param_int8(params, poll->lists[which].digest);
}

/* A list without rows has not changed. */
static void poll_update_list(struct queue_list *list, int which, const PGresult *result)
{
    int rows = PQntuples(result);
    bool replaced = false;
    for (int row = 0; row < rows; row++) {
        if (pg_get_int4(result, row, POLL_LIST) != which)
            continue;
        if (!replaced) {
            list->digest = pg_get_int8(result, row, POLL_DIGEST);
            list->entries = mem_realloc(list->entries, (size_t)rows * sizeof *list->entries);
            list->count = 0;
            replaced = true;
        }
        if (!pg_is_null(result, row, POLL_NAME))
            list->entries[list->count++] = (struct listed_queue){
                table_hash(pg_get_bytes(result, row, POLL_NAME), (struct slice){0}),
                pg_get_int8(result, row, POLL_VALUE)};
        else if (!pg_is_null(result, row, POLL_VALUE))
            list->fallback = pg_get_int8(result, row, POLL_VALUE);
    }
    if (replaced)
        qsort(list->entries, list->count, sizeof *list->entries, hash_compare);
}

static uint64_t poll_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct list_poll *poll = TABLE_OWNER(job, struct list_poll, periodic.job);
    if (outcome->status == PG_REFUSED)
        logger_error("worker", "cannot poll %s: %s", job->statement->name, outcome->text);
    if (outcome->status != PG_DONE)
        return POLL_MS;
    for (int which = 0; which < LISTS; which++) {
        poll_update_list(&poll->lists[which], which, outcome->result);
        poll->lists[which].trusted_until_ms = poll->asked_ms + QUEUE_LIST_TRUST_MS;
    }
    return POLL_MS;
}

void queue_lists_start(struct worker *w)
{
    const struct pg_statement *statement =
        worker_has_key(w) ? &keyed_statement : &keyless_statement;
    struct list_poll *poll = mem_alloc(sizeof *poll);
    *poll = (struct list_poll){.periodic.first = &poll->step,
                               .step = {statement, poll_build, poll_done, NULL}};
    w->limited_queues = &poll->lists[LIST_LIMITED];
    w->encrypted_queues = &poll->lists[LIST_ENCRYPTED];
    w->spread_queues = &poll->lists[LIST_SPREAD];
    /* The ack lane has only short statements, so the poll rarely waits there. */
    pg_periodic_start(&poll->periodic, w->loop, w->ack_lane);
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
    return entry != NULL ? entry->value : 0;
}

int64_t queue_list_spread(const struct queue_list *list, struct slice queue)
{
    const struct listed_queue *entry = queue_list_find(list, queue);
    return entry != NULL ? entry->value : list->fallback;
}

bool queue_list_has(const struct queue_list *list, struct slice queue)
{
    return queue_list_find(list, queue) != NULL;
}

bool queue_list_may_have(const struct queue_list *list, struct slice queue)
{
    return queue_list_age(list) != LIST_CURRENT || queue_list_has(list, queue);
}

enum queue_list_age queue_list_age(const struct queue_list *list)
{
    if (list->trusted_until_ms == 0)
        return LIST_UNREAD;
    return clock_mono_ms() < list->trusted_until_ms ? LIST_CURRENT : LIST_OLD;
}

bool queue_list_key_is_elsewhere(const struct worker *w)
{
    return !worker_has_key(w) && w->encrypted_queues->digest != 0; /* see queues_need_key_v1 */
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
