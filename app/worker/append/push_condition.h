/* Conditional appends: items with expectedOffset. README.md has the rules. */
#ifndef WORKER_PUSH_CONDITION_H
#define WORKER_PUSH_CONDITION_H

#include "worker/append/push_item.h"

/* Returns the first item that has a condition although its queue has chosen its partition, or a
 * previousTs behind another item of its partition, and sets err. The conditions must be derived.
 * NULL: there is none. */
const struct push_item *push_conditions_misplaced(const struct push_item *items, size_t count,
                                                  struct err *err);

/* Derives the conditions of one request's items from those that they state. Call it again after
 * finding duplicates. Returns whether a pending item has a condition. */
bool push_conditions_derive(struct arena *arena, struct push_item *items, size_t count);

/* Derives them, and returns whether a duplicate bars a pending item of another partition. */
bool push_conditions_bar(struct arena *arena, struct push_item *items, size_t count);

/* The duplicate for which the group's pending items cannot be stored, or NULL. */
const struct push_item *push_group_barred_by(const struct push_group *group);

/* Writes a mark for each group with a condition, so that rivals share no statement. Returns how
 * many it wrote. */
size_t push_conditions_mark(const struct push_group *groups, size_t count, uint64_t *marks);

/* The parameters p_expected and p_expected_ids, for the segments of these groups. */
void push_conditions_bind(const struct push_group *groups, size_t count, struct pg_params *params);

/* The same for p_previous_offsets and p_previous_ts. */
void push_conditions_bind_previous(const struct push_group *groups, size_t count,
                                   struct pg_params *params);

/* A group that cannot be stored at the end of its partition. */
struct push_conflict {
    const struct push_group *group;
    struct uuid partition_id; /* never shown: the refusal may have undone its creation */
    int64_t next;             /* the partition's next offset */
    bool history_changed;     /* the previousTs of its segment does not hold */
    /* Set by push_conflict_check_start() if the group's own conditions hold: the duplicate that
     * bars it. `next` is then that of the duplicate's partition. */
    const struct push_item *repeat;
};

/* The first item that expects another partition id, or NULL. */
const struct push_item *push_conflict_replaced(const struct push_conflict *conflict);

/* The item whose previousTs does not hold, or NULL. */
const struct push_item *push_conflict_outdated(const struct push_conflict *conflict);

/* The `code` of the refusal. */
const char *push_conflict_code(const struct push_conflict *conflict);

/* The duplicate that bars the group, or one of those two items, or the first whose offset fails, or
 * NULL. */
const struct push_item *push_conflict_item(const struct push_conflict *conflict);

/* Says why that item is refused, without naming its place in the request. */
void push_conflict_text(const struct push_conflict *conflict, struct err *text);

/* Deduplication finds the repeat of a successful append only within its window. The check finds
 * older ones: it compares conflicting items with the messages at their expected offsets. */

enum push_conflict_verdict {
    CONFLICT_STANDS,    /* conflicts[at] is no repeat */
    CONFLICT_REPEATS,   /* each group has items that are now PUSH_DUPLICATE, and not yet settled */
    CONFLICT_UNDECIDED, /* the log could not be read */
};

/* Embedded in its request. */
struct push_conflict_check {
    struct worker *w;
    struct push_conflict *conflicts; /* at least one */
    size_t count, at;
    void (*done)(struct push_conflict_check *check, enum push_conflict_verdict verdict);
    struct pg_call pg; /* private */
};

/* Calls done() once, possibly from within. */
void push_conflict_check_start(struct push_conflict_check *check, uint64_t deadline_ms);

#endif
