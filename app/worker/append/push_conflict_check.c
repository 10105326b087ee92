/* Reads the expected offsets of one conflict after another, until one turns out to be no repeat. */
#include "worker/append/push_condition.h"

#include "base/logger.h"
#include "pg/result.h"
#include "worker/append/push_prepare.h"
#include "worker/core/observe.h"

PG_STATEMENT(expected_statement, "push_expected",
             "select base_offset, blob, created_at"
             " from queen.log_segments_between_v1($1, array[$2], array[$3])",
             PG_UUID, PG_INT8, PG_INT8);
enum { EXPECTED_BASE, EXPECTED_BLOB, EXPECTED_CREATED };

PG_STATEMENT(next_statement, "push_next_offset", "select queen.log_next_offset_v1($1, $2)", PG_TEXT,
             PG_TEXT);

/* Where the group's first item is, if the group repeats a winner. It may be negative. */
static int64_t expected_base(const struct push_group *group)
{
    size_t i = 0;
    while (!group->items[i]->condition.applies)
        i++;
    return group->items[i]->condition.offset - (int64_t)i;
}

static void expected_build(struct pg_job *job, struct pg_params *params)
{
    const struct push_conflict_check *check = TABLE_OWNER(job, struct push_conflict_check, pg.job);
    const struct push_conflict *conflict = &check->conflicts[check->at];
    int64_t first = expected_base(conflict->group);
    pg_param_uuid(params, &conflict->partition_id);
    pg_param_int8(params, first);
    pg_param_int8(params, first + (int64_t)conflict->group->count - 1);
}

/* Marks the items that the segment holds, and returns whether there are any. */
static bool segment_mark_repeats(struct worker *w, const struct push_conflict *conflict,
                                 int64_t base, struct slice blob, int64_t created_us)
{
    const struct push_group *group = conflict->group;
    int64_t first = expected_base(group), end = first + (int64_t)group->count;
    struct segment_iter it;
    struct frame frame;
    struct err err;
    bool any = false;
    if (!segment_open(w->unpacker, blob, &it, &err)) {
        observe_damage(w, (struct observed_segment){&conflict->partition_id, .offset = base},
                       err.text);
        return false;
    }
    for (int64_t offset = base; offset < end && segment_next(&it, &frame); offset++) {
        struct push_item *item = offset >= first ? group->items[offset - first] : NULL;
        if (item == NULL || !slice_equal(frame.transaction_id, item->message.transaction_id))
            continue;
        item->status = PUSH_DUPLICATE;
        if (item->link == NULL || item->link->plain_id.n == 0) /* push_links_settle() compares it */
            item->message.id = frame.message_id;
        push_item_locate(item, offset);
        item->stamp = (struct push_stamp){conflict->partition_id, created_us};
        any = true;
    }
    return any;
}

static void check_next(struct push_conflict_check *check);

static void expected_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct push_conflict_check *check = TABLE_OWNER(job, struct push_conflict_check, pg.job);
    const PGresult *r = outcome->result;
    if (outcome->status != PG_DONE) {
        logger_warn("push", "cannot read the message at an expectedOffset: %s", outcome->text);
        check->done(check, CONFLICT_UNDECIDED);
        return;
    }
    bool repeats = false;
    for (int row = 0; row < PQntuples(r); row++)
        repeats |= segment_mark_repeats(
            check->w, &check->conflicts[check->at], pg_get_int8(r, row, EXPECTED_BASE),
            pg_get_bytes(r, row, EXPECTED_BLOB), pg_get_time_us(r, row, EXPECTED_CREATED));
    if (!repeats)
        check->done(check, CONFLICT_STANDS);
    else if (++check->at == check->count)
        check->done(check, CONFLICT_REPEATS);
    else
        check_next(check);
}

static void next_build(struct pg_job *job, struct pg_params *params)
{
    const struct push_conflict_check *check = TABLE_OWNER(job, struct push_conflict_check, pg.job);
    const struct push_item *repeat = check->conflicts[check->at].repeat;
    pg_param_text(params, repeat->queue);
    pg_param_text(params, repeat->partition);
}

static void next_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct push_conflict_check *check = TABLE_OWNER(job, struct push_conflict_check, pg.job);
    if (outcome->status != PG_DONE) {
        logger_warn("push", "cannot read the next offset of a partition: %s", outcome->text);
        check->done(check, CONFLICT_UNDECIDED);
        return;
    }
    check->conflicts[check->at].next = pg_get_int8(outcome->result, 0, 0);
    check->done(check, CONFLICT_STANDS);
}

/* A group that is only barred is new. Its request has lost in the duplicate's partition, so the
 * refusal names that one. */
static void check_next(struct push_conflict_check *check)
{
    struct push_conflict *conflict = &check->conflicts[check->at];
    if (push_conflict_item(conflict) == NULL) {
        conflict->repeat = push_group_barred_by(conflict->group);
        pg_call_run(&check->pg, &next_statement, next_build, next_done);
    } else if (push_conflict_replaced(conflict) != NULL ||
               push_conflict_outdated(conflict) != NULL ||
               expected_base(conflict->group) >= conflict->next) {
        check->done(check, CONFLICT_STANDS);
    } else {
        pg_call_run(&check->pg, &expected_statement, expected_build, expected_done);
    }
}

void push_conflict_check_start(struct push_conflict_check *check, uint64_t deadline_ms)
{
    pg_call_init(&check->pg, check->w->loop, check->w->streams_lane, deadline_ms);
    check->pg.reads = true;
    check->at = 0;
    check_next(check);
}
