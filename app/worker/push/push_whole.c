/* One transaction for the whole pushes of a wave, and their way into the spool. */
#include "worker/push/push_whole.h"

#include "base/logger.h"
#include "pg/result.h"
#include "worker/push/push_fusion.h"
#include "worker/push/push_originals.h"
#include "worker/push/push_spool.h"
#include "worker/push/push_spool_limit.h"
#include "worker/wait/wake.h"

#include <stdio.h>
#include <stdlib.h>

PG_STATEMENT(whole_statement, "push_limited",
             "select " STORE_COLUMNS " from queen.log_push_limited_v1(" STORE_TELL_ARGS ","
             " p_limit_queues => $18, p_limit_counts => $19, p_limit_requests => $20,"
             " p_limit_acked_by => $21)",
             STORE_TYPES, PUSH_ROOM_TYPES);

/* One statement. */
struct whole {
    struct pg_call pg;
    struct worker *w;
    struct arena arena;
    struct uuid request_id;
    struct push_request *members[LIMIT_WAVE_MAX];
    size_t count;
    struct push_item *copies;   /* of the members' pending items */
    struct push_item **origins; /* aligned with the copies */
    struct push_group *groups;  /* of the copies */
    struct store_segment *segments;
    size_t group_count;
};

static struct push_request *push_of_limit(struct push_limit *limit)
{
    return TABLE_OWNER(limit, struct push_request, limit);
}

static void push_regroup(struct push_request *push)
{
    struct push_demand *demand = &push->limit.demand;
    demand->groups =
        push_items_group(request_arena(push->r), push->items, push->count, &demand->group_count);
}

static size_t push_pending(const struct push_request *push)
{
    size_t count = 0;
    for (size_t i = 0; i < push->limit.demand.group_count; i++)
        count += push->limit.demand.groups[i].count;
    return count;
}

/* Settles its pending items. The request may be gone afterwards. */
static void push_settle_pending(struct push_request *push, enum push_status status, const char *why)
{
    const struct push_group *groups = push->limit.demand.groups;
    if (why != NULL && push->failure[0] == '\0')
        (void)snprintf(push->failure, sizeof push->failure, "%.255s", why);
    for (size_t g = push->limit.demand.group_count; g-- > 0;)
        for (size_t i = groups[g].count; i-- > 0;)
            push_item_settle(groups[g].items[i], status);
}

static void push_refuse(struct push_request *push, const struct push_refusal *refusal)
{
    struct err text;
    push->refusal = *refusal;
    push->refusal.queue = arena_copy(request_arena(push->r), refusal->queue);
    push_refusal_text(refusal, &text);
    push_settle_pending(push, PUSH_FAILED, text.text);
}

static void push_spool_whole(struct push_request *push)
{
    struct push_refusal refusal;
    if (push_spool_limit_take(push->w, &push->limit.demand, &refusal))
        push_spool_pending(push);
    else
        push_refuse(push, &refusal);
}

static void whole_refuse(struct push_limit *limit, const struct push_refusal *refusal)
{
    struct push_request *push = push_of_limit(limit);
    if (refusal->why == PUSH_LATE && (push->spools || !pg_lane_connected(push->w->push_lane)))
        push_spool_whole(push);
    else
        push_refuse(push, refusal);
}

static void whole_end(struct whole *whole, enum push_limit_end end)
{
    for (size_t i = whole->count; i-- > 0;)
        push_limit_ended(whole->w->push_limiter, &whole->members[i]->limit, end);
}

static void whole_settle(struct whole *whole, enum push_status status, const char *why)
{
    whole_end(whole, LIMIT_SETTLED);
    for (size_t i = 0; i < whole->count; i++)
        push_settle_pending(whole->members[i], status, why);
}

/* Returns the number of copies. */
static size_t whole_copy_items(struct whole *whole)
{
    size_t count = 0, at = 0;
    for (size_t m = 0; m < whole->count; m++)
        count += push_pending(whole->members[m]);
    whole->copies = arena_zarray(&whole->arena, count, sizeof *whole->copies);
    whole->origins = arena_zarray(&whole->arena, count, sizeof(struct push_item *));
    for (size_t m = 0; m < whole->count; m++) {
        const struct push_demand *demand = &whole->members[m]->limit.demand;
        for (size_t g = 0; g < demand->group_count; g++)
            for (size_t i = 0; i < demand->groups[g].count; i++, at++) {
                whole->origins[at] = demand->groups[g].items[i];
                whole->copies[at] = *whole->origins[at];
            }
    }
    return count;
}

/* Whether an id that two requests push is a duplicate depends on the queue's window, which only SQL
 * knows. So the later request waits for the next wave. Returns whether any does. */
static bool whole_postpone_repeats(struct whole *whole, size_t copy_count)
{
    size_t count = whole->count;
    push_items_mark_repeats(&whole->arena, whole->copies, copy_count);
    for (size_t m = count; m-- > 0;) {
        bool repeats = false;
        for (size_t n = push_pending(whole->members[m]); n > 0; n--)
            repeats |= whole->copies[--copy_count].leader != NULL;
        if (!repeats)
            continue;
        push_limit_ended(whole->w->push_limiter, &whole->members[m]->limit, LIMIT_POSTPONED);
        whole->count--;
        memmove(&whole->members[m], &whole->members[m + 1],
                (whole->count - m) * sizeof(struct push_request *));
    }
    return whole->count < count;
}

static void whole_build(struct pg_job *job, struct pg_params *params)
{
    struct whole *whole = TABLE_OWNER(job, struct whole, pg.job);
    const struct push_demand *demands[LIMIT_WAVE_MAX];
    for (size_t i = 0; i < whole->count; i++)
        demands[i] = &whole->members[i]->limit.demand;
    store_bind(push_store(whole->w), whole->segments, whole->group_count, &whole->request_id,
               whole->pg.unsettled, params);
    push_room_bind(demands, whole->count, params);
}

static void whole_done(struct pg_job *job, const struct pg_outcome *outcome);

/* Takes a whole that has only its worker and members set. */
static void whole_submit(struct whole *whole)
{
    size_t count = whole_copy_items(whole);
    if (whole->count > 1 && whole_postpone_repeats(whole, count))
        count = whole_copy_items(whole);
    whole->groups = push_items_group(&whole->arena, whole->copies, count, &whole->group_count);
    whole->segments = push_groups_segments(&whole->arena, whole->groups, whole->group_count);
    whole->request_id = uuid_v7();
    uint64_t deadline_ms = UINT64_MAX;
    for (size_t i = 0; i < whole->count; i++)
        if (whole->members[i]->deadline_ms < deadline_ms)
            deadline_ms = whole->members[i]->deadline_ms;
    pg_call_init(&whole->pg, whole->w->loop, whole->w->push_lane, deadline_ms);
    whole->pg.job.impatient = true;
    pg_call_run(&whole->pg, &whole_statement, whole_build, whole_done);
}

static void whole_run(struct push_limit *const *members, size_t count)
{
    struct whole *whole = NULL;
    for (size_t i = 0; i < count; i++) {
        struct push_request *push = push_of_limit(members[i]);
        if (push->spools) {
            push_limit_ended(push->w->push_limiter, &push->limit, LIMIT_SETTLED);
            push_spool_whole(push);
            continue;
        }
        if (whole == NULL)
            whole = mem_zalloc(sizeof *whole);
        whole->w = push->w;
        whole->members[whole->count++] = push;
    }
    if (whole != NULL)
        whole_submit(whole);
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
        (void)store_note_row(push_store(w), s, r, row);
        wake_pushed(w, s->queue, s->partition, &partition_id,
                    pg_get_int8(r, row, STORE_BASE) + (int64_t)s->count - 1);
    }
    whole_settle(whole, PUSH_QUEUED, NULL);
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

/* Nothing was stored. The rest runs again at once: in the next wave, it might meet the duplicates
 * of newer requests again and again. */
static void whole_without_duplicates(struct whole *whole, const PGresult *r)
{
    struct push_originals **originals =
        arena_zarray(&whole->arena, (size_t)PQntuples(r), sizeof(struct push_originals *));
    size_t count = 0;
    for (int row = 0; row < PQntuples(r); row++)
        if (store_row_duplicates(r, row) > 0)
            originals[count++] = whole_mark_duplicates(whole, r, row);
    struct whole *rest = mem_zalloc(sizeof *rest);
    rest->w = whole->w;
    for (size_t i = 0; i < whole->count; i++) {
        struct push_request *push = whole->members[i];
        push_regroup(push);
        if (push->limit.demand.group_count > 0)
            rest->members[rest->count++] = push;
        else
            push_limit_ended(whole->w->push_limiter, &push->limit, LIMIT_SETTLED);
    }
    if (rest->count > 0)
        whole_submit(rest);
    else
        free(rest);
    for (size_t i = 0; i < count; i++)
        push_originals_read(originals[i]);
}

static void whole_verdicts(struct whole *whole, const PGresult *r)
{
    bool duplicates = false;
    for (int row = 0; row < PQntuples(r); row++)
        duplicates |= store_row_duplicates(r, row) > 0;
    if (PQntuples(r) == 0)
        whole_end(whole, LIMIT_NO_ROOM);
    else if (duplicates)
        whole_without_duplicates(whole, r);
    else
        whole_stored(whole, r);
}

static void whole_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct whole *whole = TABLE_OWNER(job, struct whole, pg.job);
    if (outcome->status == PG_DONE) {
        whole_verdicts(whole, outcome->result);
    } else if (storage_stopped(whole->w, outcome, whole->pg.unsettled)) {
        whole_settle(whole, PUSH_FAILED, STORAGE_FULL);
    } else if (push_limit_is_blocked(&whole->pg, outcome)) {
        whole_end(whole, LIMIT_BLOCKED);
    } else if (whole->count > 1 && !whole->pg.unsettled) {
        whole_end(whole, LIMIT_FAULTY);
    } else {
        logger_warn("push", "push to a queue with maxSize failed: %s", outcome->text);
        whole_settle(whole, whole->pg.unsettled ? PUSH_UNKNOWN : PUSH_FAILED, outcome->text);
    }
    arena_free(&whole->arena);
    free(whole);
}

void push_whole_start(struct worker *w)
{
    static const struct push_limit_kind kind = {
        .run = whole_run, .refuse = whole_refuse, .give_way = push_fusion_fire, .spools = true};
    w->push_limiter = push_limiter_new(w, w->push_lane, &kind);
}

void push_whole_add(struct push_request *push)
{
    push->limit = (struct push_limit){
        .r = push->r, .deadline_ms = push->deadline_ms, .look_first = push->spools};
    push_regroup(push);
    push->unsettled = push_pending(push);
    push_limit_enter(push->w->push_limiter, &push->limit);
}
