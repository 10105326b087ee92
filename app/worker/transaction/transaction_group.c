/* Group commit of transactions: several are merged into one, which takes the same statement and
 * the same locks as any other. Its outcome is recorded and retried under an id of its own. */
#include "worker/transaction/transaction.h"

#include "pg/result.h"
#include "pg/sqlstate.h"
#include "worker/ack/ack_restore.h"

/* The lease that a cursor's acks need; empty if none or unknown. A merged transaction states it
 * for each cursor, so that no member acks with a lease that only its neighbour named. */
static struct slice cursor_lease(const struct transaction *t, const struct txn_cursor *c)
{
    if (c->lease.n > 0)
        return c->lease;
    if (c->recognised)
        return c->batch_lease;
    return t->lease_count == 1 ? t->leases[0] : (struct slice){0};
}

static bool transaction_can_merge(const struct transaction *t)
{
    for (size_t i = 0; i < t->cursor_count; i++) {
        const struct txn_cursor *c = t->cursors[i];
        if (!c->all_completed || (t->names_leases && cursor_lease(t, c).n == 0))
            return false;
    }
    return !t->kv.unmarked && !t->checks_keys && t->links.count == 0 && t->positions.count == 0 &&
           !transaction_seeks_leases(t);
}

void transaction_member_init(struct transaction *t)
{
    size_t count = t->kv.count + t->timers.count + t->push_count + t->cursor_count;
    if (!transaction_can_merge(t)) {
        t->limit.member = (struct batch_member){.call = &t->pg, .alone = true};
        return;
    }
    uint64_t *marks = arena_zarray(request_arena(t->r), count + t->group_count, sizeof *marks);
    size_t conditions = push_conditions_mark(t->groups, t->group_count, marks);
    uint64_t *mark = marks + conditions;
    t->limit.member = (struct batch_member){.call = &t->pg,
                                            .marks = marks,
                                            .mark_count = conditions + count,
                                            .bytes = request_reserved(t->r),
                                            .kv_count = t->kv.count};
    for (size_t i = 0; i < t->kv.count; i++)
        *mark++ = t->kv.marks[i];
    for (size_t i = 0; i < t->timers.count; i++)
        *mark++ = table_hash(t->timers.list[i].queue, t->timers.list[i].key);
    for (size_t i = 0; i < t->push_count; i++)
        *mark++ = push_item_mark(&t->pushes[i]);
    for (size_t i = 0; i < t->cursor_count; i++) {
        const struct uuid *id = &t->cursors[i]->partition_id;
        *mark++ = table_hash((struct slice){(const char *)id->bytes, sizeof id->bytes},
                             t->cursors[i]->group);
    }
}

static void merged_add(struct transaction *merged, const struct transaction *t)
{
    for (size_t i = 0; i < t->timers.count; i++)
        merged->timers.list[merged->timers.count++] = t->timers.list[i];
    for (size_t i = 0; i < t->push_count; i++)
        merged->pushes[merged->push_count++] = t->pushes[i];
    for (size_t i = 0; i < t->cursor_count; i++) {
        struct txn_cursor *c = arena_alloc(&merged->batch->arena, sizeof *c);
        *c = *t->cursors[i];
        c->lease = cursor_lease(t, c);
        merged->cursors[merged->cursor_count++] = c;
    }
}

static struct transaction *merged_new(struct batch *batch)
{
    struct arena *arena = &batch->arena;
    const struct kv_ops *kv[BATCH_MAX_MEMBERS];
    size_t timers = 0, pushes = 0, cursors = 0;
    for (size_t i = 0; i < batch->count; i++) {
        const struct transaction *t = transaction_of_member(batch->members[i]);
        kv[i] = &t->kv;
        timers += t->timers.count;
        pushes += t->push_count;
        cursors += t->cursor_count;
    }
    const struct transaction *first = transaction_of_member(batch->members[0]);
    struct transaction *merged = arena_alloc(arena, sizeof *merged);
    *merged = (struct transaction){
        .w = first->w, .r = first->r, .id = uuid_v7(), .limited = first->limited, .batch = batch};
    merged->kv = kv_ops_merge(kv, batch->count, arena);
    merged->timers.list = arena_zarray(arena, timers, sizeof(struct timer_op));
    merged->pushes = arena_zarray(arena, pushes, sizeof(struct push_item));
    merged->cursors = arena_zarray(arena, cursors, sizeof(struct txn_cursor *));
    for (size_t i = 0; i < batch->count; i++)
        merged_add(merged, transaction_of_member(batch->members[i]));
    merged->groups = push_items_group(arena, merged->pushes, pushes, &merged->group_count);
    return merged;
}

/* The member that sent the batch's push, or else cursor, number `index`. */
static const struct batch_member *member_of(const struct batch *batch, bool push, size_t index)
{
    for (size_t i = 0; i < batch->count; i++) {
        const struct transaction *t = transaction_of_member(batch->members[i]);
        size_t count = push ? t->push_count : t->cursor_count;
        if (index < count)
            return batch->members[i];
        index -= count;
    }
    return NULL;
}

/* The member that the detail of a refusal points to, or NULL. */
static const struct batch_member *merged_culprit(const struct transaction *merged,
                                                 struct slice detail)
{
    struct json_value whole, ack, push, index;
    const struct json_field fields[] = {{"ack", &ack}, {"push", &push}, {"index", &index}};
    struct err err;
    int64_t at, segment;
    if (!json_validate(detail, &whole, &err) || !json_pick(whole, fields, 3, &err))
        return NULL;
    if (json_int64(ack, &at))
        return member_of(merged->batch, false, (size_t)at);
    if (!json_int64(index, &at))
        return NULL;
    if (!json_int64(push, &segment))
        return batch_member_of_kv(merged->batch, (size_t)at);
    if ((size_t)segment >= merged->segment_count || (size_t)at >= merged->segments[segment].count)
        return NULL;
    const struct push_item *item = push_segment_item(&merged->segments[segment], (size_t)at);
    return member_of(merged->batch, true, (size_t)(item - merged->pushes));
}

static void merged_done(struct pg_job *job, const struct pg_outcome *outcome);

static void merged_restored(struct pg_call *call, const struct pg_outcome *failure)
{
    if (failure != NULL)
        merged_done(&call->job, failure);
    else
        pg_call_run(call, &transaction_statement, transaction_build, merged_done);
}

static void merged_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct transaction *merged = TABLE_OWNER(job, struct transaction, pg.job);
    struct batch *batch = merged->batch;
    const PGresult *r = outcome->result;
    enum batch_end end = merged->limited ? transaction_limit_end(merged, outcome) : BATCH_DONE;
    if (end != BATCH_DONE) {
        for (size_t i = 0; i < batch->count && end == BATCH_HELD; i++)
            transaction_renew_id(transaction_of_member(batch->members[i]));
        batch_end(batch, end, NULL);
    } else if (outcome->status == PG_DONE && !pg_is_null(r, 0, TXN_OUTCOME)) {
        transaction_committed(merged, pg_get_bytes(r, 0, TXN_OUTCOME));
        batch_end(batch, BATCH_DONE, NULL);
    } else if (outcome->status == PG_DONE &&
               slice_is(pg_get_bytes(r, 0, TXN_STATE), SQLSTATE_NEEDS_HASHES)) {
        ack_restore_start(merged->w, merged->r, &merged->pg, pg_get_bytes(r, 0, TXN_DETAIL),
                          merged_restored);
    } else if (outcome->status == PG_DONE) {
        /* A refused retry is recorded, so an earlier try can no longer commit. */
        batch_end(batch, BATCH_SPLIT, merged_culprit(merged, pg_get_bytes(r, 0, TXN_DETAIL)));
    } else if (!merged->pg.unsettled) {
        batch_end(batch, BATCH_SPLIT, NULL);
    } else {
        for (size_t i = 0; i < batch->count; i++)
            transaction_answer_unknown(transaction_of_member(batch->members[i]));
        batch_end(batch, BATCH_DONE, NULL);
    }
}

void transaction_batch_run(struct batch *batch)
{
    struct transaction *merged = merged_new(batch);
    batch_call_init(batch, &merged->pg);
    pg_call_run(&merged->pg, &transaction_statement, transaction_build, merged_done);
}
