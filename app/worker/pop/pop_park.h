/* Long polls between two claims. Each is a member of a set (struct pop_set). A wake-up hands a
 * member to pop_gather.h, and the set must then be told how that attempt ended. */
#ifndef WORKER_POP_PARK_H
#define WORKER_POP_PARK_H

#include "worker/pop/pop.h"

/* Why a claim brought nothing. */
enum pop_lack {
    POP_LACKS_WORK,  /* nothing is claimable */
    POP_LACKS_BATCH, /* there is less than the call waits for (minPopWaitTime) */
    POP_LACKS_ROOM,  /* a pause or a limit blocks the group */
};

void pop_sets_init(struct pop_engine *engine);

/* Makes the call a member of its set, before its first claim. */
void pop_park_join(struct pop_call *call);
void pop_park_leave(struct pop_call *call);

/* Gives the set of a call by labels its queues, or with NULL makes it wait for every queue. */
void pop_park_relist(struct pop_call *call, struct pop_labelled *labelled);

/* Whether a new member can be parked without a claim of its own. */
bool pop_park_known_empty(const struct pop_call *call);

/* How long a claim that starts now may be held for more messages to come; 0 = not at all. */
int32_t pop_park_hold_ms(const struct pop_call *call);

/* The ready board was refreshed for a queue and group, so their polls try again. */
void pop_park_looked(struct pop_engine *engine, struct board_key key, bool registered);

/* Lets one more member claim, in the same statement as those that are queued. */
void pop_park_wake_next(struct pop_set *set);

/* Takes out a parked call that waits for the partition's next message. Its claim counts as in
 * flight from now on. NULL if there is no such call, or if more than that message is claimable.
 * polls: how many a list must have parked, because the push may also store in a queue that goes
 * first. */
struct pop_call *pop_park_offer(struct pop_engine *engine, struct slice queue,
                                const struct uuid *partition, size_t polls);
/* The same for one more call of that call's set. */
struct pop_call *pop_park_offer_next(const struct pop_call *offered);

/* The oldest parked call that takes any partition of just this queue for the group, or NULL. */
struct pop_call *pop_park_first(struct pop_engine *engine, struct board_key key);

/* PostgreSQL refused a member's claim. The set tries again in a second, whatever wakes it. */
void pop_park_refused(struct pop_set *set);

/* The ways in which a member's attempt ends: */

/* It got messages. retry_after_ms: 0, unless it knows what the next claim would be told. */
void pop_park_served(struct pop_set *set, int64_t retry_after_ms);

/* It got nothing. The set tries again in retry_after_ms, or with -1 when it is woken. */
void pop_park_probed(struct pop_set *set, int64_t retry_after_ms, enum pop_lack lack);

/* It left before its claim was sent. */
void pop_park_unprobed(struct pop_set *set);

/* It has had a claim before, and has now waited for a connection until its deadline is near. If so,
 * this parks it, lets another member try, and returns true. */
MUST_CHECK bool pop_park_too_late(struct pop_call *call);

#endif
