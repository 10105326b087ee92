/* Finds the hidden queues of a call's filtered groups, and holds the call back until the keeper has
 * judged the messages that were pushed before it. The call has no database connection between its
 * looks. sql/functions/readers/README.md has the rules. */
#ifndef WORKER_FILTER_WAIT_H
#define WORKER_FILTER_WAIT_H

#include "worker/call/admin.h"

enum { FILTER_PATIENCE_MS = 2000 };

/* What a pop asks for, in case it is the group's first. */
struct filter_start {
    struct slice condition; /* in the text form; empty takes everything */
    struct slice mode, from;
    bool conflates;
};

/* A queue and a group that a call names. */
struct filter_entry {
    struct slice queue, group; /* the queue is a stored name, or empty in a pop by labels */
    int32_t want;              /* the wait ends once so many messages are ready; 0 = never */

    bool is_filtered;    /* at the last look */
    struct slice hidden; /* with is_filtered: the stored name of the hidden queue */
};

/* Lives as long as the request. The owner zeroes it and sets the first part. */
struct filter_wait {
    struct worker *w;
    struct request *r;
    struct filter_entry *entries;
    size_t count;
    struct slice namespace, task;     /* of a pop by labels */
    const struct filter_start *start; /* NULL: no condition is compared, and no group is created */
    struct slice partition;           /* in which the wanted messages count; empty = any */
    bool only_finds;                  /* there is no wait */
    /* failure is NULL unless a statement has failed. */
    void (*done)(struct filter_wait *wait, const struct pg_outcome *failure);

    bool is_behind; /* the keeper has yet to judge some of those messages */

    /* Private. */
    struct pg_call look;
    struct loop_timer timer;
    uint64_t began_ms, until_ms;
    int64_t upto_us;
};

/* Looks at once, and ends in done(). owner: an idle call of admission_call_init(), whose lane and
 * scope the looks take. */
void filter_wait_run(struct filter_wait *wait, struct pg_call *owner);

/* After done(): goes on waiting, and ends in done() again. False, and nothing happens, if the
 * keeper has caught up or the time is over. */
[[nodiscard]] bool filter_wait_resume(struct filter_wait *wait);

/* Starts a call that counts a group's messages. For a filtered group it first waits. */
void filter_wait_start_call(struct admin_call *call, struct slice queue, struct slice group);

#endif
