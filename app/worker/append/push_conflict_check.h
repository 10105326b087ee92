/* Tells a conflict from the repeat of a request that has won. Deduplication does that only within
 * its window, so this compares the items with the messages at their expected offsets. */
#ifndef WORKER_PUSH_CONFLICT_CHECK_H
#define WORKER_PUSH_CONFLICT_CHECK_H

#include "worker/append/push_condition.h"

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
