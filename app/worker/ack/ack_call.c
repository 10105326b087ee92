/* An ack from its items to its results: groups them by partition and lease, and runs the groups. */
#include "worker/ack/ack.h"

#include "log/job_id.h"
#include "worker/core/group_activity.h"
#include "worker/core/observe.h"

enum {
    ACK_RUNNING_MAX = 1000, /* groups of one call at a time */
    ACK_SMALL_ITEMS = 256,  /* a call with more items, or more bytes of results, is large */
    ACK_SMALL_BYTES = 1 << 20,
};

struct ack_key {
    struct uuid partition; /* empty when it is none */
    bool partition_is_uuid, jobs;
    struct slice lease;
};

struct ack_group_node {
    struct table_node node;
    struct ack_group group;
};

static bool ack_group_has_key(const struct ack_group *g, const struct ack_key *k)
{
    return g->partition_is_uuid == k->partition_is_uuid && g->jobs == k->jobs &&
           uuid_equal(&g->partition_id, &k->partition) && slice_equal(g->lease_text, k->lease);
}

static bool ack_group_equal(const struct table_node *node, const void *key)
{
    return ack_group_has_key(&TABLE_OWNER(node, const struct ack_group_node, node)->group, key);
}

/* In another spelling it is another lease to PostgreSQL, and the registry must not differ. */
static bool ack_lease_is_minted(struct slice lease, struct uuid *id)
{
    char text[UUID_TEXT_SIZE];
    if (!uuid_read(lease, id))
        return false;
    uuid_format(id, text);
    return slice_equal(lease, (struct slice){text, sizeof text});
}

static struct ack_group *ack_group_get(struct ack_call *ack, struct table *table,
                                       const struct ack_key *key)
{
    if (ack->groups != NULL && ack_group_has_key(ack->groups, key)) /* the newest */
        return ack->groups;
    struct slice partition = {(const char *)key->partition.bytes, sizeof key->partition.bytes};
    uint64_t hash = table_hash(partition, key->lease);
    struct table_node *found = table_find(table, hash, key);
    if (found != NULL)
        return &TABLE_OWNER(found, struct ack_group_node, node)->group;
    struct ack_group_node *node = arena_zarray(request_arena(ack->r), 1, sizeof *node);
    struct ack_group *g = &node->group;
    g->call = ack;
    pg_call_init(&g->pg, ack->w->loop, ack->w->ack_lane, worker_deadline_ms(ack->w));
    g->pg.frees = true;
    g->pg.job.scope = scope_text(scope_of(ack->r));
    g->partition_id = key->partition;
    g->partition_is_uuid = key->partition_is_uuid;
    g->jobs = key->jobs;
    g->lease_text = key->lease;
    g->lease_is_minted = ack_lease_is_minted(key->lease, &g->lease_id);
    g->all_completed = true;
    g->conflated = -1;
    g->next = ack->groups;
    ack->groups = g;
    ack->open++;
    table_insert(table, &node->node, hash);
    return g;
}

static void ack_item_join(struct ack_call *ack, struct table *table, struct ack_item *item)
{
    item->hash = txn_hash_of(item->transaction_id);
    item->offset = job_id_offset(&item->partition_id);
    item->conflated = -1;
    struct ack_key key = {.partition = job_id_partition(&item->partition_id),
                          .partition_is_uuid = !item->lacks_partition,
                          .jobs = item->offset >= 0,
                          .lease = item->lease_id.n > 0 ? item->lease_id : SLICE_LITERAL("")};
    item->group = ack_group_get(ack, table, &key);
    item->group->has_results |= item->result.p != NULL;
    item->group->all_completed &= item->status == ACK_COMPLETED;
    /* Without a lease id, SQL would count a repeated failure twice. */
    item->group->pg.once |= item->status == ACK_FAILED && item->lease_id.n == 0;
    item->group->count++;
}

static enum pg_line ack_line(const struct ack_call *ack)
{
    size_t bytes = 0;
    if (ack->count > ACK_SMALL_ITEMS)
        return PG_LINE_LARGE;
    for (size_t i = 0; i < ack->count; i++)
        bytes += ack->items[i].result.n;
    return bytes > ACK_SMALL_BYTES ? PG_LINE_LARGE : PG_LINE_COMMON;
}

/* Gives each group its items, in the caller's order. */
static void ack_make_groups(struct ack_call *ack)
{
    struct table table = {.equal = ack_group_equal};
    for (size_t i = 0; i < ack->count; i++)
        ack_item_join(ack, &table, &ack->items[i]);
    table_free(&table);
    struct arena *arena = request_arena(ack->r);
    enum pg_line line = ack_line(ack);
    for (struct ack_group *g = ack->groups; g != NULL; g = g->next) {
        g->pg.job.line = line;
        g->items = arena_alloc(arena, g->count * sizeof *g->items);
        g->count = 0;
    }
    for (size_t i = 0; i < ack->count; i++) {
        struct ack_group *g = ack->items[i].group;
        g->items[g->count++] = &ack->items[i];
    }
}

static void ack_call_note_activity(const struct ack_call *ack)
{
    for (const struct ack_group *g = ack->groups; g != NULL; g = g->next) {
        if (ack_items_consumed(g->items, g->count))
            group_activity_note_ack(ack->w, g->queue, &g->partition_id, ack->consumer_group);
    }
}

/* Logs the first refused item only: the items of a batch tend to fail for one reason. */
void ack_call_observe(const struct ack_call *ack)
{
    size_t failed = 0;
    for (const struct ack_item *item = ack->items; item < ack->items + ack->count; item++) {
        if (item->error == ACK_NO_ERROR || failed++ > 0)
            continue;
        struct observed_message message = {&item->partition_id, ack->consumer_group,
                                           item->transaction_id, ack_error_text(item->error)};
        observe_message(ack->w, ack->r, "ack refused", message);
    }
    WORKER_COUNT(ack->w, ack_items, ack->count);
    WORKER_COUNT(ack->w, ack_failed, failed);
    ack_call_note_activity(ack);
}

static void ack_finish(struct ack_call *ack)
{
    for (const struct ack_group *g = ack->groups; g != NULL; g = g->next)
        g->items[0]->conflated = g->conflated;
    /* The end of a job frees something only if SQL has named its queue. */
    for (const struct ack_item *item = ack->items; item < ack->items + ack->count; item++)
        ack->freed |= item->lease_released && (!item->group->jobs || item->group->queue != 0);
    if (ack->outcome == ACK_CALL_DECIDED && !ack->observes_later)
        ack_call_observe(ack);
    ack->done(ack);
}

/* Nacks of jobs wait for each other at their cursor, and would take every connection meanwhile. */
static size_t ack_running_max(const struct ack_group *next)
{
    return next->jobs && !next->all_completed ? 1 : ACK_RUNNING_MAX;
}

/* Starts groups, but not all of thousands: others acknowledge too. One may end at once. */
static void ack_start_some(struct ack_call *ack)
{
    ack->open++; /* the call must not end meanwhile */
    ack->starting = true;
    while (ack->next != NULL && ack->running < ack_running_max(ack->next)) {
        struct ack_group *g = ack->next;
        ack->next = g->next;
        ack->running++;
        if (!g->partition_is_uuid)
            ack_group_fail(g, ACK_UNRESOLVABLE);
        else if (!ack_lease_is_plausible(g->lease_text))
            ack_group_fail(g, ACK_INVALID_LEASE);
        else if (loop_now_ms(ack->w->loop) >= g->pg.job.deadline_ms)
            ack_group_give_up(g, &(struct pg_outcome){.status = PG_NOT_SENT}, ACK_TIMED_OUT);
        else
            ack_group_start(g);
    }
    ack->starting = false;
    if (--ack->open == 0)
        ack_finish(ack);
}

static void ack_continue(struct ack_call *ack)
{
    ack->running--;
    if (--ack->open == 0)
        ack_finish(ack);
    else if (ack->next != NULL && !ack->starting)
        ack_start_some(ack);
}

void ack_call_start(struct ack_call *call)
{
    WORKER_COUNT(call->w, ack_requests, 1);
    call->group_done = ack_continue;
    ack_make_groups(call);
    call->next = call->groups;
    ack_start_some(call);
}
