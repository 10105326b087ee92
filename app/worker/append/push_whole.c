/* Pushes that must be stored or refused whole: those with a condition, and those to a queue with
 * maxSize that have several segments or that the fusion has turned back. A batch of them shares one
 * transaction. */
#include "worker/append/push_steps.h"

#include "base/logger.h"
#include "pg/result.h"
#include "worker/append/push_condition.h"
#include "worker/append/push_fusion.h"
#include "worker/append/push_limit.h"
#include "worker/wait/wake.h"

PG_STATEMENT(whole_statement, "push_limited",
             "select " STORE_COLUMNS " from queen.log_push_limited_v1($1, $2, $3, $4, $5,"
             " p_limit_queues => $6, p_limit_counts => $7, p_limit_requests => $8,"
             " p_limit_acked_by => $9, p_expected => $10, p_expected_ids => $11,"
             " p_previous_offsets => $12, p_previous_ts => $13)",
             STORE_TYPES, PUSH_ROOM_TYPES, PG_INT8_ARRAY, PG_UUID_ARRAY, PG_INT8_ARRAY,
             PG_TIMESTAMPTZ_ARRAY);

/* A push that waits for, or takes part in, such a statement. In the request's arena. */
struct whole_member {
    struct push_limit limit;
    struct pg_call call; /* never runs */
    const struct push_call *push;
    struct push_conflict_check check;
};

/* One statement. In its batch's arena. */
struct whole {
    struct pg_call pg;
    struct worker *w;
    struct batch *batch;
    struct uuid request_id;
    struct push_item *copies;   /* of the members' pending items */
    struct push_item **origins; /* aligned with the copies */
    struct push_group *groups;  /* of the copies */
    struct store_segment *segments;
    size_t copy_count, group_count;
};

static struct whole_member *member_at(const struct batch *batch, size_t i)
{
    return TABLE_OWNER(batch->members[i], struct whole_member, limit.member);
}

static size_t push_demand_count(const struct push_demand *demand)
{
    size_t count = 0;
    for (size_t i = 0; i < demand->group_count; i++)
        count += demand->groups[i].count;
    return count;
}

/* Returns the number of its pending items. */
static size_t member_regroup(struct whole_member *m)
{
    struct push_demand *demand = &m->limit.demand;
    demand->groups = push_items_group(request_arena(m->push->r), m->push->items, m->push->count,
                                      &demand->group_count);
    m->limit.conditional =
        push_conditions_derive(request_arena(m->push->r), m->push->items, m->push->count);
    return push_demand_count(demand);
}

/* Settles its pending items. The request may be gone afterwards. */
static void member_settle(struct whole_member *m, struct push_verdict verdict)
{
    const struct push_group *groups = m->limit.demand.groups;
    for (size_t g = m->limit.demand.group_count; g-- > 0;)
        push_items_settle(groups[g].items, groups[g].count, verdict);
}

static void member_refuse(struct whole_member *m, const struct push_refusal *refusal)
{
    struct err text;
    struct push_refusal kept = *refusal;
    kept.queue = arena_copy(request_arena(m->push->r), refusal->queue);
    push_refusal_text(refusal, &text);
    member_settle(
        m, (struct push_verdict){.status = PUSH_FAILED, .failure = text.text, .refusal = &kept});
}

static void member_spool(struct whole_member *m)
{
    struct push_refusal refusal;
    if (!push_spool_admits(m->push) ||
        push_spool_limit_take(m->push->w, &m->limit.demand, &refusal))
        push_spool_pending(m->push);
    else
        member_refuse(m, &refusal);
}

static void whole_refuse(struct push_limit *limit, const struct push_refusal *refusal)
{
    struct whole_member *m = TABLE_OWNER(limit, struct whole_member, limit);
    if (refusal->why == PUSH_LATE && m->limit.conditional)
        member_refuse(m, &(struct push_refusal){.why = PUSH_UNCHECKED});
    else if (refusal->why == PUSH_LATE && (m->push->spools || !pg_lane_connected(m->call.lane)))
        member_spool(m);
    else
        member_refuse(m, refusal);
}

static void whole_settle(struct batch *batch, enum push_status status, const char *why)
{
    for (size_t i = 0; i < batch->count; i++)
        member_settle(member_at(batch, i), (struct push_verdict){.status = status, .failure = why});
    batch_end(batch, BATCH_DONE, NULL);
}

/* Returns the number of copies. */
static size_t whole_copy_items(struct whole *whole)
{
    struct batch *batch = whole->batch;
    size_t count = 0, at = 0;
    for (size_t m = 0; m < batch->count; m++)
        count += push_demand_count(&member_at(batch, m)->limit.demand);
    whole->copies = arena_zarray(&batch->arena, count, sizeof *whole->copies);
    whole->origins = arena_zarray(&batch->arena, count, sizeof(struct push_item *));
    for (size_t m = 0; m < batch->count; m++) {
        const struct push_demand *demand = &member_at(batch, m)->limit.demand;
        for (size_t g = 0; g < demand->group_count; g++)
            for (size_t i = 0; i < demand->groups[g].count; i++, at++) {
                whole->origins[at] = demand->groups[g].items[i];
                whole->copies[at] = *whole->origins[at];
            }
    }
    return count;
}

static void whole_build(struct pg_job *job, struct pg_params *params)
{
    struct whole *whole = TABLE_OWNER(job, struct whole, pg.job);
    const struct push_demand *demands[BATCH_MAX_MEMBERS];
    for (size_t i = 0; i < whole->batch->count; i++)
        demands[i] = &member_at(whole->batch, i)->limit.demand;
    store_bind(push_store(whole->w), whole->segments, whole->group_count, &whole->request_id,
               whole->pg.unsettled, params);
    push_room_bind(demands, whole->batch->count, params);
    push_conditions_bind(whole->groups, whole->group_count, params);
    push_conditions_bind_previous(whole->groups, whole->group_count, params);
}

static void whole_done(struct pg_job *job, const struct pg_outcome *outcome);

/* Members that are bound for the spool go there, now that they were found to fit. */
static void whole_run(struct batch *batch)
{
    for (size_t i = 0; i < batch->count;) {
        struct whole_member *m = member_at(batch, i);
        if (m->push->spools) {
            batch_drop(batch, i);
            member_spool(m);
        } else if (m->limit.demand.group_count == 0) { /* all its items are duplicates */
            batch_drop(batch, i);
        } else {
            i++;
        }
    }
    if (batch->count == 0) {
        batch_end(batch, BATCH_DONE, NULL);
        return;
    }
    struct whole *whole = arena_alloc(&batch->arena, sizeof *whole);
    *whole =
        (struct whole){.w = member_at(batch, 0)->push->w, .batch = batch, .request_id = uuid_v7()};
    whole->copy_count = whole_copy_items(whole);
    whole->groups =
        push_items_group(&batch->arena, whole->copies, whole->copy_count, &whole->group_count);
    whole->segments = push_groups_segments(&batch->arena, whole->groups, whole->group_count);
    batch_call_init(batch, &whole->pg);
    pg_call_run(&whole->pg, &whole_statement, whole_build, whole_done);
}

static void whole_stored(struct whole *whole, const PGresult *r)
{
    struct worker *w = whole->w;
    WORKER_COUNT(w, push_commits, 1);
    WORKER_COUNT(w, push_fused, whole->group_count);
    WORKER_COUNT(w, push_segments, whole->group_count);
    for (int row = 0; row < PQntuples(r); row++) {
        const struct store_segment *s =
            &whole->segments[store_row_segment(r, row, whole->group_count)];
        struct uuid partition_id = pg_get_uuid(r, row, STORE_PARTITION_ID);
        int64_t base = pg_get_int8(r, row, STORE_BASE);
        for (size_t i = 0; i < s->count; i++) {
            struct push_item *item = whole->origins[push_segment_item(s, i) - whole->copies];
            push_item_locate(item, base + (int64_t)i);
            item->stamp = (struct push_stamp){partition_id, pg_get_time_us(r, row, STORE_CREATED)};
        }
        if (store_note_row(push_store(w), s, r, row))
            push_fusion_contested(w);
        wake_pushed(w, s->queue, s->partition, &partition_id, base, s->count);
    }
    whole_settle(whole->batch, PUSH_QUEUED, NULL);
}

/* Marks the row's duplicates. The result settles them when it is read. */
static struct push_originals *whole_mark_duplicates(struct whole *whole, const PGresult *r, int row)
{
    size_t at = store_row_segment(r, row, whole->group_count), count = store_row_duplicates(r, row);
    struct uuid partition_id = pg_get_uuid(r, row, STORE_PARTITION_ID);
    struct push_originals *originals = push_originals_new(whole->w, &partition_id, count);
    (void)store_note_row(push_store(whole->w), &whole->segments[at], r, row);
    for (size_t i = 0; i < count; i++) {
        size_t index = (size_t)pg_array_int(r, row, STORE_DUP_INDEX, i);
        if (index >= whole->groups[at].count)
            die("log_push_limited_v1 names a duplicate that was not sent");
        struct push_item *item = whole->origins[whole->groups[at].items[index] - whole->copies];
        item->status = PUSH_DUPLICATE;
        push_originals_add(originals, item, pg_array_int(r, row, STORE_DUP_OFFSET, i));
    }
    return originals;
}

/* Nothing was stored. The rest runs again at once: in the next batch, it might meet the duplicates
 * of newer requests again and again. */
static void whole_without_duplicates(struct whole *whole, const PGresult *r)
{
    for (int row = 0; row < PQntuples(r); row++)
        if (store_row_duplicates(r, row) > 0)
            push_originals_read(whole_mark_duplicates(whole, r, row));
    for (size_t i = 0; i < whole->batch->count; i++)
        member_regroup(member_at(whole->batch, i));
    whole_run(whole->batch);
}

/* After a repeat, the call tries its other items again. */
static void member_checked(struct push_conflict_check *check, enum push_conflict_verdict verdict)
{
    struct whole_member *m = TABLE_OWNER(check, struct whole_member, check);
    if (verdict == CONFLICT_STANDS) {
        const struct push_conflict *conflict = &check->conflicts[check->at];
        member_refuse(m, &(struct push_refusal){.why = PUSH_CONFLICT, .conflict = conflict});
    } else if (verdict == CONFLICT_UNDECIDED) {
        member_refuse(m, &(struct push_refusal){.why = PUSH_UNCHECKED});
    } else {
        const struct push_group *groups = m->limit.demand.groups;
        for (size_t g = m->limit.demand.group_count; g-- > 0;)
            for (size_t i = groups[g].count; i-- > 0;)
                push_items_settle(&groups[g].items[i], 1,
                                  (struct push_verdict){.status = groups[g].items[i]->status});
    }
}

/* Prepares m->check for the groups whose conditions fail. rows: for each of the member's items, the
 * row of its segment if that has a conflict, and otherwise -1. */
static void member_find_conflicts(struct whole_member *m, const PGresult *r, const int *rows)
{
    const struct push_demand *demand = &m->limit.demand;
    struct push_conflict *conflicts =
        arena_zarray(request_arena(m->push->r), demand->group_count, sizeof *conflicts);
    m->check = (struct push_conflict_check){
        .w = m->push->w, .conflicts = conflicts, .done = member_checked};
    for (size_t g = 0; g < demand->group_count; rows += demand->groups[g++].count) {
        if (*rows < 0)
            continue;
        struct push_conflict conflict = {.group = &demand->groups[g],
                                         .partition_id = pg_get_uuid(r, *rows, STORE_PARTITION_ID),
                                         .next = pg_get_int8(r, *rows, STORE_BASE),
                                         .history_changed = store_row_history_changed(r, *rows)};
        if (push_conflict_item(&conflict) != NULL || push_group_barred_by(conflict.group) != NULL)
            conflicts[m->check.count++] = conflict;
    }
}

/* Nothing was stored. The members that would have failed alone leave, and the rest runs again. If
 * there are none, the batch is split. */
static void whole_without_conflicts(struct whole *whole, const PGresult *r)
{
    struct batch *batch = whole->batch;
    int *rows = arena_zarray(&batch->arena, whole->copy_count, sizeof *rows);
    for (int row = 0; row < PQntuples(r); row++) {
        const struct push_group *g = &whole->groups[store_row_segment(r, row, whole->group_count)];
        for (size_t i = 0; i < g->count; i++)
            rows[g->items[i] - whole->copies] = store_row_is_conflict(r, row) ? row : -1;
    }
    size_t members = batch->count;
    for (size_t i = 0; i < batch->count;) {
        struct whole_member *m = member_at(batch, i);
        member_find_conflicts(m, r, rows);
        rows += push_demand_count(&m->limit.demand);
        if (m->check.count == 0) {
            i++;
            continue;
        }
        batch_drop(batch, i);
        push_conflict_check_start(&m->check, m->push->deadline_ms);
    }
    if (batch->count < members)
        whole_run(batch);
    else
        batch_end(batch, BATCH_SPLIT, NULL);
}

static void whole_verdicts(struct whole *whole, const PGresult *r)
{
    bool duplicates = false, conflicts = false;
    for (int row = 0; row < PQntuples(r); row++) {
        duplicates |= store_row_duplicates(r, row) > 0;
        conflicts |= store_row_is_conflict(r, row);
    }
    if (PQntuples(r) == 0)
        batch_end(whole->batch, BATCH_HELD, NULL);
    else if (duplicates)
        whole_without_duplicates(whole, r);
    else if (conflicts)
        whole_without_conflicts(whole, r);
    else
        whole_stored(whole, r);
}

static void whole_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct whole *whole = TABLE_OWNER(job, struct whole, pg.job);
    if (outcome->status == PG_DONE) {
        whole_verdicts(whole, outcome->result);
    } else if (storage_stopped(whole->w, outcome, whole->pg.unsettled)) {
        whole_settle(whole->batch, PUSH_FAILED, STORAGE_FULL);
    } else if (batch_is_blocked(&whole->pg, outcome)) {
        batch_end(whole->batch, BATCH_BLOCKED, NULL);
    } else if (whole->batch->count > 1 && !whole->pg.unsettled) {
        batch_end(whole->batch, BATCH_SPLIT, NULL);
    } else {
        logger_warn("push", "push with maxSize or expectedOffset failed: %s", outcome->text);
        whole_settle(whole->batch, whole->pg.unsettled ? PUSH_UNKNOWN : PUSH_FAILED, outcome->text);
    }
}

void push_whole_start(struct worker *w)
{
    static const struct push_limit_kind kind = {.run = whole_run,
                                                .bulk = true,
                                                .refuse = whole_refuse,
                                                .give_way = push_dispatch,
                                                .spools = true};
    w->push_limiter = push_limiter_new(w, w->push_lane, &kind);
}

/* Whether an id that two requests push is a duplicate depends on the queue's window, which only SQL
 * knows. So the ids are the marks, and such requests share no statement. */
size_t push_whole_add(const struct push_call *push)
{
    struct worker *w = push->w;
    struct arena *arena = request_arena(push->r);
    struct whole_member *m = arena_zarray(arena, 1, sizeof *m);
    m->push = push;
    m->limit.r = push->r;
    size_t pending = member_regroup(m);
    pg_call_init(&m->call, w->loop, w->push_lane, push->deadline_ms);
    const struct push_demand *demand = &m->limit.demand;
    uint64_t *marks = arena_zarray(arena, push->count + demand->group_count, sizeof *marks);
    size_t mark_count = push_conditions_mark(demand->groups, demand->group_count, marks);
    for (size_t i = 0; i < push->count; i++)
        marks[mark_count++] = push_item_mark(&push->items[i]);
    m->limit.member = (struct batch_member){.call = &m->call,
                                            .marks = marks,
                                            .mark_count = mark_count,
                                            .bytes = request_reserved(push->r),
                                            .held = push->spools};
    push_limit_enter(w->push_limiter, &m->limit);
    return pending;
}
