/* The marks of a member, the merged request, and the way back to a member. */
#include "worker/transaction/transaction_merge.h"

#include "worker/transaction/transaction_mergeable.h"

void transaction_member_init(struct transaction *t)
{
    const struct txn_request *req = &t->request;
    size_t count = req->kv.count + req->timers.count + req->push_count + req->cursor_count;
    if (!transaction_can_merge(t)) {
        t->limit.member = (struct batch_member){.call = &t->pg, .alone = true};
        return;
    }
    uint64_t *marks =
        arena_zarray(request_arena(t->r), count + t->attempt.group_count, sizeof *marks);
    size_t conditions = push_conditions_mark(t->attempt.groups, t->attempt.group_count, marks);
    uint64_t *mark = marks + conditions;
    t->limit.member = (struct batch_member){.call = &t->pg,
                                            .marks = marks,
                                            .mark_count = conditions + count,
                                            .bytes = request_reserved(t->r),
                                            .kv_count = req->kv.count};
    for (size_t i = 0; i < req->kv.count; i++)
        *mark++ = req->kv.marks[i];
    for (size_t i = 0; i < req->timers.count; i++)
        *mark++ = table_hash(req->timers.list[i].queue, req->timers.list[i].key);
    for (size_t i = 0; i < req->push_count; i++)
        *mark++ = push_item_mark(&req->pushes[i]);
    for (size_t i = 0; i < req->cursor_count; i++)
        *mark++ = req->cursors[i]->node.hash;
}

static void merged_add(struct txn_request *all, const struct txn_request *req, struct arena *arena)
{
    for (size_t i = 0; i < req->timers.count; i++)
        all->timers.list[all->timers.count++] = req->timers.list[i];
    for (size_t i = 0; i < req->push_count; i++)
        all->pushes[all->push_count++] = req->pushes[i];
    for (size_t i = 0; i < req->cursor_count; i++) {
        struct txn_cursor *c = arena_alloc(arena, sizeof *c);
        *c = *req->cursors[i];
        c->lease = transaction_cursor_lease(req, c);
        all->cursors[all->cursor_count++] = c;
    }
}

struct transaction *transaction_merge(struct batch *batch)
{
    struct arena *arena = &batch->arena;
    const struct kv_ops *kv[BATCH_MAX_MEMBERS];
    size_t timers = 0, pushes = 0, cursors = 0;
    for (size_t i = 0; i < batch->count; i++) {
        const struct transaction *t = transaction_of_member(batch->members[i]);
        kv[i] = &t->request.kv;
        timers += t->request.timers.count;
        pushes += t->request.push_count;
        cursors += t->request.cursor_count;
    }
    const struct transaction *first = transaction_of_member(batch->members[0]);
    struct transaction *merged = arena_alloc(arena, sizeof *merged);
    *merged = (struct transaction){.w = first->w,
                                   .r = first->r,
                                   .attempt = {.id = uuid_v7(), .limited = first->attempt.limited},
                                   .batch = batch};
    merged->request.kv = kv_ops_merge(kv, batch->count, arena);
    merged->request.timers.list = arena_zarray(arena, timers, sizeof(struct timer_op));
    merged->request.pushes = arena_zarray(arena, pushes, sizeof(struct push_item));
    merged->request.cursors = arena_zarray(arena, cursors, sizeof(struct txn_cursor *));
    for (size_t i = 0; i < batch->count; i++)
        merged_add(&merged->request, &transaction_of_member(batch->members[i])->request, arena);
    merged->attempt.groups =
        push_items_group(arena, merged->request.pushes, pushes, &merged->attempt.group_count);
    batch_call_init(batch, &merged->pg);
    return merged;
}

/* The member that sent the batch's push, or else cursor, number `index`. */
static const struct batch_member *member_of(const struct batch *batch, bool push, size_t index)
{
    for (size_t i = 0; i < batch->count; i++) {
        const struct transaction *t = transaction_of_member(batch->members[i]);
        size_t count = push ? t->request.push_count : t->request.cursor_count;
        if (index < count)
            return batch->members[i];
        index -= count;
    }
    return NULL;
}

const struct batch_member *transaction_culprit(const struct transaction *merged,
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
    if ((size_t)segment >= merged->attempt.segment_count)
        return NULL;
    const struct push_item *item =
        push_segment_item(&merged->attempt.segments[segment], (size_t)at);
    if (item == NULL)
        return NULL;
    return member_of(merged->batch, true, (size_t)(item - merged->request.pushes));
}
