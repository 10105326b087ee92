/* Polls lists of queue names and keeps their hashes. */
#include "worker/core/queue_list.h"

#include "base/clock.h"
#include "base/logger.h"
#include "log/block_file.h"
#include "log/spool.h"
#include "pg/periodic.h"
#include "pg/result.h"
#include "pg/retry.h"
#include "shm/list_reads.h"

#include <stdlib.h>

enum { POLL_MS = QUEUE_LIST_TRUST_MS / 4 };

struct listed_queue {
    uint64_t hash;
    int64_t value;     /* of the list's option */
    struct slice name; /* empty unless the list is exact */
};

struct queue_list {
    uint64_t trusted_until_ms;    /* 0 before the first answer */
    int64_t digest;               /* 0 before the first answer */
    struct listed_queue *entries; /* by hash; a collision only lists one queue more */
    size_t count;
    int64_t fallback; /* the value of every other queue */
    bool is_exact;    /* it compares names too, because a collision would do harm */
    struct arena names;
};

enum {
    LIST_LIMITED,
    LIST_ENCRYPTED,
    LIST_SPREAD,
    LIST_CAPPED,
    LIST_BYTE_LIMITED,
    LIST_FILTERED,
    LIST_BLOCKS,
    LISTS
};

/* One statement brings all lists. */
struct list_poll {
    struct pg_periodic periodic;
    struct queue_lists *all;
    uint64_t asked_ms;
    int64_t digests[LISTS]; /* that it has sent */
};

struct queue_lists {
    struct worker *w;
    void (*answered)(struct worker *w, uint64_t asked_ms);
    struct pg_step step;
    struct list_poll regular, urgent;
    bool wanted; /* a request waits for the urgent poll */
    bool refused;
    bool cannot_note; /* that was logged */
    struct queue_list lists[LISTS];
};

#define POLL_SQL(encrypted)                                                                        \
    "select 0, digest, name, max_size from queen.queues_limited_v2($1)"                            \
    " union all select 1, digest, name, 0 from queen." encrypted "($2)"                            \
    " union all select 2, digest, name, spread from queen.queues_spread_v1($3)"                    \
    " union all select 3, digest, name, 0 from queen.queues_capped_v1($4)"                         \
    " union all select 4, digest, name, bytes from queen.queues_byte_limited_v1($5)"               \
    " union all select 5, digest, name, 0 from queen.queues_filtered_v1($6)"                       \
    " union all select 6, digest, name, ends_us from queen.blocks_list_v1($7)"

PG_STATEMENT(keyed_statement, "queue_lists", POLL_SQL("queues_encrypted_v1"), PG_INT8, PG_INT8,
             PG_INT8, PG_INT8, PG_INT8, PG_INT8, PG_INT8);
PG_STATEMENT(keyless_statement, "queue_lists_keyless", POLL_SQL("queues_need_key_v1"), PG_INT8,
             PG_INT8, PG_INT8, PG_INT8, PG_INT8, PG_INT8, PG_INT8);

enum { POLL_LIST, POLL_DIGEST, POLL_NAME, POLL_VALUE };

static int hash_compare(const void *left, const void *right)
{
    const struct listed_queue *a = left, *b = right;
    if (a->hash != b->hash)
        return a->hash > b->hash ? 1 : -1;
    if (a->name.n != b->name.n)
        return a->name.n > b->name.n ? 1 : -1;
    return a->name.n == 0 ? 0 : memcmp(a->name.p, b->name.p, a->name.n);
}

static struct listed_queue entry_new(struct queue_list *list, struct slice name, int64_t value)
{
    return (struct listed_queue){table_hash(name, (struct slice){0}), value,
                                 list->is_exact ? arena_copy(&list->names, name)
                                                : (struct slice){0}};
}

static void poll_build(struct pg_job *job, struct pg_params *params)
{
    struct list_poll *poll = TABLE_OWNER(job, struct list_poll, periodic.job);
    poll->asked_ms = clock_mono_ms();
    for (int which = 0; which < LISTS; which++) {
        poll->digests[which] = poll->all->lists[which].digest;
        pg_param_int8(params, poll->digests[which]);
    }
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
            arena_free(&list->names);
            replaced = true;
        }
        if (!pg_is_null(result, row, POLL_NAME))
            list->entries[list->count++] = entry_new(list, pg_get_bytes(result, row, POLL_NAME),
                                                     pg_get_int8(result, row, POLL_VALUE));
        else if (!pg_is_null(result, row, POLL_VALUE))
            list->fallback = pg_get_int8(result, row, POLL_VALUE);
    }
    if (replaced)
        qsort(list->entries, list->count, sizeof *list->entries, hash_compare);
}

/* An answer says what differs from the digests that were sent, and the other poll may have
 * overtaken it. */
static bool poll_is_overtaken(const struct list_poll *poll)
{
    const struct queue_list *lists = poll->all->lists;
    for (int which = 0; which < LISTS; which++)
        if (lists[which].digest != poll->digests[which])
            return true;
    return poll->asked_ms + QUEUE_LIST_TRUST_MS < lists->trusted_until_ms;
}

/* For a worker that starts during an outage (push_spool_bar()). Every poll checks the note, because
 * another worker may have written it from an older answer. */
static void note_need_of_key(struct queue_lists *all)
{
    const struct settings *settings = &all->w->settings;
    bool needs_none = !worker_has_key(all->w) && !queue_list_needs_key(all->w);
    if (spool_has_note(settings, SPOOL_NO_KEY) == needs_none)
        return;
    struct err err;
    bool is_noted = spool_set_note(settings, SPOOL_NO_KEY, needs_none, &err);
    if (!is_noted && !all->cannot_note)
        logger_error("spool", "cannot note whether queues need a key: %s", err.text);
    all->cannot_note = !is_noted;
}

static uint64_t poll_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct list_poll *poll = TABLE_OWNER(job, struct list_poll, periodic.job);
    struct queue_lists *all = poll->all;
    if (outcome->status == PG_REFUSED)
        logger_error("worker", "cannot poll %s: %s", job->statement->name, outcome->text);
    all->refused = outcome->status == PG_REFUSED && !pg_outcome_may_pass(outcome);
    if (outcome->status != PG_DONE || poll_is_overtaken(poll))
        return POLL_MS;
    for (int which = 0; which < LISTS; which++) {
        poll_update_list(&all->lists[which], which, outcome->result);
        all->lists[which].trusted_until_ms = poll->asked_ms + QUEUE_LIST_TRUST_MS;
    }
    list_reads_record(&all->w->slot, poll->asked_ms);
    note_need_of_key(all);
    all->wanted = false;
    all->answered(all->w, poll->asked_ms);
    return POLL_MS;
}

static uint64_t urgent_skip(struct pg_job *job)
{
    struct queue_lists *all = TABLE_OWNER(job, struct queue_lists, urgent.periodic.job);
    bool wanted = all->wanted;
    all->wanted = false;
    return wanted ? 0 : UINT32_MAX;
}

struct recall {
    struct queue_list *list;
    struct buf entries;
};

static void blocks_add(struct slice name, int64_t ends_us, void *context)
{
    struct recall *recall = context;
    const struct listed_queue entry = entry_new(recall->list, name, ends_us);
    buf_put(&recall->entries, &entry, sizeof entry);
}

/* No digest is negative, so the first answer replaces what the file had. */
static void blocks_recall(const struct settings *settings, struct queue_list *list)
{
    struct recall recall = {.list = list};
    struct err err;
    if (!block_file_read(settings, blocks_add, &recall, &err))
        logger_error("worker", "blocks apply only once the database answers: %s", err.text);
    if (recall.entries.n == 0)
        return;
    list->digest = -1;
    list->entries = (struct listed_queue *)(void *)recall.entries.p;
    list->count = recall.entries.n / sizeof *list->entries;
    qsort(list->entries, list->count, sizeof *list->entries, hash_compare);
}

void queue_lists_start(struct worker *w, void (*answered)(struct worker *w, uint64_t asked_ms))
{
    const struct pg_statement *statement =
        worker_has_key(w) ? &keyed_statement : &keyless_statement;
    struct queue_lists *all = w->queue_lists = mem_alloc(sizeof *all);
    *all = (struct queue_lists){
        .w = w,
        .answered = answered,
        .step = {statement, poll_build, poll_done, NULL},
        .regular = {.periodic.first = &all->step, .all = all},
        .urgent = {.periodic = {.first = &all->step, .skip = urgent_skip}, .all = all}};
    w->limited_queues = &all->lists[LIST_LIMITED];
    w->encrypted_queues = &all->lists[LIST_ENCRYPTED];
    w->spread_queues = &all->lists[LIST_SPREAD];
    w->byte_limited_queues = &all->lists[LIST_BYTE_LIMITED];
    w->capped_queues = &all->lists[LIST_CAPPED];
    w->filtered_groups = &all->lists[LIST_FILTERED];
    w->blocks = &all->lists[LIST_BLOCKS];
    w->blocks->is_exact = true;
    blocks_recall(&w->settings, w->blocks);
    /* The ack lane has only short statements, so the poll rarely waits there. */
    pg_periodic_start(&all->regular.periodic, w->loop, w->ack_lane);
    pg_periodic_start(&all->urgent.periodic, w->loop, w->push_lane);
}

/* In the next millisecond, so that the clock shows the poll to be later than its cause. */
void queue_lists_refresh(const struct worker *w)
{
    pg_periodic_wake(&w->queue_lists->regular.periodic, clock_mono_ms() + 1);
}

bool queue_lists_cover(const struct worker *w, const struct request *r)
{
    struct queue_lists *all = w->queue_lists;
    if (request_head(r)->received_us / 1000 < all->lists->trusted_until_ms)
        return true;
    all->wanted = true;
    if (pg_periodic_pausing(&all->urgent.periodic) && !all->refused)
        pg_periodic_wake(&all->urgent.periodic, loop_now_ms(w->loop));
    return false;
}

bool queue_lists_refused(const struct worker *w)
{
    return w->queue_lists->refused;
}

static const struct listed_queue *queue_list_find(const struct queue_list *list, struct slice queue)
{
    if (list->count == 0)
        return NULL;
    struct listed_queue key = {.hash = table_hash(queue, (struct slice){0}),
                               .name = list->is_exact ? queue : (struct slice){0}};
    return bsearch(&key, list->entries, list->count, sizeof key, hash_compare);
}

int64_t queue_list_max_size(const struct queue_list *list, struct slice queue)
{
    const struct listed_queue *entry = queue_list_find(list, queue);
    return entry != NULL ? entry->value : 0;
}

int64_t queue_list_byte_limit(const void *list, struct slice queue)
{
    const struct listed_queue *entry = queue_list_find(list, queue);
    return entry != NULL ? entry->value : 0;
}

int64_t queue_list_spread(const struct queue_list *list, struct slice queue)
{
    const struct listed_queue *entry = queue_list_find(list, queue);
    return entry != NULL ? entry->value : list->fallback;
}

int64_t queue_list_block_end_us(const struct queue_list *list, struct slice name)
{
    const struct listed_queue *entry = queue_list_find(list, name);
    return entry != NULL ? entry->value : 0;
}

bool queue_list_is_empty(const struct queue_list *list)
{
    return list->count == 0;
}

bool queue_list_has(const struct queue_list *list, struct slice queue)
{
    return queue_list_find(list, queue) != NULL;
}

bool queue_list_has_group(const struct queue_list *list, struct slice queue, struct slice group)
{
    if (list->count == 0)
        return false;
    struct buf pair = {0};
    buf_put_slice(&pair, queue);
    buf_putc(&pair, '\n');
    buf_put_slice(&pair, group);
    bool found = queue_list_has(list, buf_slice(&pair));
    buf_free(&pair);
    return found;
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
    return !worker_has_key(w) && (w->encrypted_queues->digest & 1) != 0; /* queues_need_key_v1 */
}

bool queue_list_needs_key(const struct worker *w)
{
    return !worker_has_key(w) && w->encrypted_queues->digest != 0;
}
