/* Derives, binds and explains the conditions of items. */
#include "worker/append/push_condition.h"

#include "base/clock.h"
#include "log/spread.h"

#include <inttypes.h>

const struct push_item *push_conditions_misplaced(const struct push_item *items, size_t count,
                                                  struct err *err)
{
    for (const struct push_item *item = items; item < items + count; item++) {
        if (!item->stated.applies)
            continue;
        if (item->stated.previous_us != NULL &&
            push_item_original(item)->condition.previous_us == NULL) {
            (void)err_set(err, "previousTs belongs in the first item of its partition, because the "
                               "others follow new messages");
            return item;
        }
        bool is_job = slice_is(item->partition, JOB_PARTITION);
        if (is_job || item->spread) {
            (void)err_set(err, "expectedOffset needs a partition other than Default, because %s",
                          is_job ? "the queue would make this item a job"
                                 : "the queue has the option spread");
            return item;
        }
    }
    return NULL;
}

/* A duplicate uses up the offset that it is expected at only if its original is there. */
static bool group_derive(const struct push_group *group)
{
    struct push_condition next = {0};
    bool any = false;
    for (size_t i = 0; i < group->count; i++) {
        struct push_item *item = group->items[i];
        bool pending = item->status == PUSH_PENDING;
        if (item->stated.applies) {
            next.applies = true;
            next.offset = item->stated.offset;
        }
        if (item->stated.partition_id != NULL)
            next.partition_id = item->stated.partition_id;
        next.previous_us = i == 0 ? item->stated.previous_us : NULL;
        item->condition = next;
        any |= pending && next.applies;
        if (pending || (item->logged && item->offset == next.offset))
            next.offset++;
    }
    return any;
}

/* Returns the first duplicate that has a condition, or NULL. */
static const struct push_item *group_repeat(const struct push_group *group)
{
    for (size_t i = 0; i < group->count; i++)
        if (group->items[i]->status == PUSH_DUPLICATE && group->items[i]->condition.applies)
            return group->items[i];
    return NULL;
}

/* If one conditional partition is a repeat, the others must turn out to be repeats too. */
static void groups_bar(const struct push_group *groups, size_t count)
{
    const struct push_item *repeat = NULL;
    for (size_t g = 0; g < count && repeat == NULL; g++)
        repeat = group_repeat(&groups[g]);
    for (size_t g = 0; g < count && repeat != NULL; g++) {
        if (group_repeat(&groups[g]) != NULL)
            continue;
        for (size_t i = 0; i < groups[g].count; i++)
            if (groups[g].items[i]->condition.applies)
                groups[g].items[i]->condition.barred_by = repeat;
    }
}

bool push_conditions_derive(struct arena *arena, struct push_item *items, size_t count)
{
    bool stated = false, any = false;
    for (const struct push_item *item = items; item < items + count; item++) {
        stated |= item->stated.applies;
        if (!item->stated.applies || item->leader == NULL)
            continue;
        struct push_condition *first = &item->leader->stated;
        if (!first->applies)
            *first = item->stated;
        if (first->partition_id == NULL)
            first->partition_id = item->stated.partition_id;
        if (first->previous_us == NULL && first->offset == item->stated.offset)
            first->previous_us = item->stated.previous_us;
    }
    if (!stated)
        return false;
    size_t group_count;
    const struct push_group *groups =
        push_items_group_with_duplicates(arena, items, count, &group_count);
    for (size_t i = 0; i < group_count; i++)
        any |= group_derive(&groups[i]);
    groups_bar(groups, group_count);
    return any;
}

bool push_conditions_bar(struct arena *arena, struct push_item *items, size_t count)
{
    if (!push_conditions_derive(arena, items, count))
        return false;
    for (const struct push_item *item = items; item < items + count; item++)
        if (item->status == PUSH_PENDING && item->leader == NULL &&
            item->condition.barred_by != NULL)
            return true;
    return false;
}

const struct push_item *push_group_barred_by(const struct push_group *group)
{
    for (size_t i = 0; i < group->count; i++)
        if (group->items[i]->condition.barred_by != NULL)
            return group->items[i]->condition.barred_by;
    return NULL;
}

/* Sets the offset at which the group must begin, which is negative if there is none that meets all
 * its conditions. False: it has no condition. */
static bool group_base(const struct push_group *group, int64_t *base)
{
    bool found = false;
    for (size_t i = 0; i < group->count; i++) {
        const struct push_condition *condition = &group->items[i]->condition;
        if (!condition->applies)
            continue;
        int64_t own = condition->offset - (int64_t)i;
        *base = (!found || own == *base) && condition->barred_by == NULL ? own : -1;
        found = true;
    }
    return found;
}

size_t push_conditions_mark(const struct push_group *groups, size_t count, uint64_t *marks)
{
    size_t written = 0;
    int64_t base = 0;
    for (size_t i = 0; i < count; i++)
        if (group_base(&groups[i], &base))
            marks[written++] = table_hash(groups[i].queue, groups[i].partition);
    return written;
}

/* The id that the group's partition must have, or NULL. If its items disagree, it is one that no
 * partition has. */
static const struct uuid *group_partition_id(const struct push_group *group)
{
    static const struct uuid impossible;
    const struct uuid *id = NULL;
    for (size_t i = 0; i < group->count; i++) {
        const struct uuid *own = group->items[i]->condition.partition_id;
        if (id == NULL)
            id = own;
        else if (own != NULL && !uuid_equal(own, id))
            return &impossible;
    }
    return id;
}

void push_conditions_bind(const struct push_group *groups, size_t count, struct pg_params *params)
{
    int64_t base = 0;
    PG_ARRAY_IF(params, PG_INT8, count, group_base(&groups[i], &base), base);
    const struct uuid *id = NULL;
    PG_ARRAY_IF(params, PG_UUID, count, (id = group_partition_id(&groups[i])) != NULL, id);
}

/* The item that has a previousTs, or NULL. Requests that share a segment have at most one. */
static const struct push_item *group_marked(const struct push_group *group)
{
    for (size_t i = 0; i < group->count; i++)
        if (group->items[i]->condition.previous_us != NULL)
            return group->items[i];
    return NULL;
}

void push_conditions_bind_previous(const struct push_group *groups, size_t count,
                                   struct pg_params *params)
{
    const struct push_item *item = NULL;
    PG_ARRAY_IF(params, PG_INT8, count, (item = group_marked(&groups[i])) != NULL,
                item->condition.offset - 1);
    PG_ARRAY_IF(params, PG_TIMESTAMPTZ, count, (item = group_marked(&groups[i])) != NULL,
                *item->condition.previous_us - CLOCK_PG_EPOCH_US);
}

const struct push_item *push_conflict_outdated(const struct push_conflict *conflict)
{
    return conflict->history_changed ? group_marked(conflict->group) : NULL;
}

const struct push_item *push_conflict_replaced(const struct push_conflict *conflict)
{
    for (size_t i = 0; i < conflict->group->count; i++) {
        const struct uuid *id = conflict->group->items[i]->condition.partition_id;
        if (id != NULL && !uuid_equal(id, &conflict->partition_id))
            return conflict->group->items[i];
    }
    return NULL;
}

const char *push_conflict_code(const struct push_conflict *conflict)
{
    if (push_conflict_replaced(conflict) != NULL)
        return "partition_replaced";
    return push_conflict_outdated(conflict) != NULL ? "history_changed" : "offset_conflict";
}

/* Returns the group's count if no condition fails. */
static size_t conflict_place(const struct push_conflict *conflict)
{
    size_t i = 0;
    for (; i < conflict->group->count; i++) {
        const struct push_condition *condition = &conflict->group->items[i]->condition;
        if (condition->applies && condition->offset != conflict->next + (int64_t)i)
            break;
    }
    return i;
}

const struct push_item *push_conflict_item(const struct push_conflict *conflict)
{
    if (conflict->repeat != NULL)
        return conflict->repeat;
    const struct push_item *replaced = push_conflict_replaced(conflict);
    if (replaced != NULL)
        return replaced;
    const struct push_item *outdated = push_conflict_outdated(conflict);
    if (outdated != NULL)
        return outdated;
    size_t place = conflict_place(conflict);
    return place < conflict->group->count ? conflict->group->items[place] : NULL;
}

void push_conflict_text(const struct push_conflict *conflict, struct err *text)
{
    if (push_conflict_replaced(conflict) != NULL) {
        (void)err_set(text, "the partition does not have the expected id, so it was "
                            "deleted or replaced; nothing was stored");
        return;
    }
    if (push_conflict_outdated(conflict) != NULL) {
        (void)err_set(
            text,
            "the record before expectedOffset does not have this previousTs, as after a restore; "
            "nothing was stored; discard what you have read, and read the partition again");
        return;
    }
    if (conflict->repeat != NULL) {
        (void)err_set(text, "this item is a duplicate, but those with an expectedOffset for "
                            "another partition are new, so this is no repeat of a request; "
                            "nothing was stored");
        return;
    }
    (void)err_set(text,
                  "expectedOffset is %" PRId64 ", but the item would get %" PRId64
                  "; nothing was stored",
                  push_conflict_item(conflict)->condition.offset,
                  conflict->next + (int64_t)conflict_place(conflict));
}
