/* Plans a claim from what the ready board knows: first the queue, then the partition.
 *
 * The board is in shared memory, so this costs PostgreSQL nothing. Where it is not sure which queue
 * goes first, it only leaves out those without work, and SQL decides among the rest.
 *
 *   The board shows                             The call
 *   no work                                     is empty if it trusts the board, else SQL searches
 *   work in a queue, and none in those that     goes on as a pop of that queue
 *     may go before it
 *   work in several labelled queues, for a      the same, in the queue of the highest priority
 *     pop of one partition                        whose partition has waited longest
 *   anything else                               lets SQL search the queues that have work or
 *                                                 are not known
 *
 * SQL also searches for a group's first pop, a pop by partition, most pops of several partitions,
 * jobs, a conflating group, a group at its limit, and a paused or delayed queue. So it does for a
 * list, labels or autopilot without wait, and for autopilot under a backlog.
 *
 * A pop of several queues leaves out one that only SQL can search, while the board remembers that
 * its last search was empty (shm/board_closed.c). */
#ifndef WORKER_POP_PLAN_H
#define WORKER_POP_PLAN_H

#include "worker/pop/pop.h"

enum { POP_BOARD_WIDEST = 250 }; /* the most partitions that a call takes from the board */

enum pop_plan_action {
    PLAN_CLAIM, /* claim attempt.partition of attempt.target, which the board has handed out */
    PLAN_STEP,  /* queue for another step */
    PLAN_EMPTY, /* there is nothing to claim, as with CLAIM_EMPTY */
};

struct pop_plan {
    enum pop_plan_action action;
    enum pop_step step; /* for PLAN_STEP */
};

/* Does the step POP_ASK_BOARD. It changes the attempt, but not the call's state. */
[[nodiscard]] struct pop_plan pop_plan_make(struct pop_call *call);

/* After PLAN_CLAIM, takes a further partition of the target, if the board has one. */
[[nodiscard]] bool pop_plan_take_more(const struct pop_call *call, struct uuid *partition);

#endif
