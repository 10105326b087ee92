/* Decides which parked polls of a wait set check for messages, and when.
 *
 * The rule: a set sleeps only after an attempt that began after its last wake-up has found nothing.
 * That attempt also says when to check again, such as at the end of a lease.
 *
 * A wake-up wakes one poll. If that gets messages, it wakes the next, and each further success
 * wakes two. An empty attempt ends this chain, and so does one that takes the last job. Every
 * attempt covers all queues of the set, so it does not matter which queue a wake-up named. An idle
 * set costs nothing. A set whose only queue is blocked by a pause or a limit ignores pushes. */
#ifndef WORKER_POP_WAKE_H
#define WORKER_POP_WAKE_H

#include "worker/pop/wait/pop_set.h"

void pop_wake_start(struct pop_engine *engine);

/* Members */

/* Makes a long poll a member of its set. Call it before the first claim, because other processes
 * send wake-ups only to a worker that has members. */
void pop_wake_join(struct pop_call *call);
void pop_wake_leave(struct pop_call *call);

/* Whether a new member can be parked without an attempt of its own. */
bool pop_wake_is_known_empty(const struct pop_set *set);

/* Gives the set of a pop by labels its queues. With NULL, it waits for every queue. */
void pop_wake_set_queues(const struct pop_call *call, struct pop_labelled *labelled);

/* For how long minPopWaitTime may hold back a claim that starts now; 0 = not at all. */
int32_t pop_wake_hold_ms(const struct pop_call *call);

/* The watches of all sets on the queue with this hash; NULL after the last. */
struct pop_watch *pop_wake_first_watch(const struct worker *w, uint64_t queue);
struct pop_watch *pop_wake_next_watch(const struct pop_watch *watch);

/* Attempts. Each that has started must end in one of the three ways that follow. */

void pop_wake_attempt_started(struct pop_set *set);

/* It got messages. retry_after_ms is 0, unless it knows that the next claim would be empty. */
void pop_wake_attempt_served(struct pop_set *set, int64_t retry_after_ms);

enum pop_empty_reason {
    POP_NO_WORK, /* nothing is claimable */
    POP_TOO_FEW, /* there is less than the call waits for (minPopWaitTime) */
    POP_NO_ROOM, /* a pause or a limit blocks the group */
};

/* It got nothing. The set checks again in retry_after_ms, or with -1 after a wake-up. */
void pop_wake_attempt_empty(struct pop_set *set, int64_t retry_after_ms,
                            enum pop_empty_reason reason);

/* It ended without a result, so another member takes over. */
void pop_wake_attempt_cancelled(struct pop_set *set);

/* What an attempt learns on its way */

/* It begins to check all the set's queues now, which covers every wake-up so far. */
void pop_wake_checked(struct pop_set *set);

/* There is more work than it takes, so one more member is woken. */
void pop_wake_another(struct pop_set *set);

/* PostgreSQL has refused its statement. The set waits for a second, whatever wakes it. */
void pop_wake_suspend(struct pop_set *set);

/* The ready board was refreshed for a queue and group, so their sets check again. */
void pop_wake_refreshed(struct pop_engine *engine, struct board_key key, bool registered);

#endif
