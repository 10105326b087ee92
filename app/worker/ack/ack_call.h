/* The typed call that acknowledges messages of one consumer group. It knows nothing of HTTP.
 *
 * The items may belong to any partitions and leases. Each gets its own result, and one that fails
 * does not affect those of other partitions or other jobs. The call runs to its end even if the
 * client leaves. It counts the acks, logs a refusal, and wakes the polls that can now get a
 * message.
 *
 * To complete messages, put the call and zeroed items into the request's arena. Give each item its
 * three ids and a delay_ms of -1, and start the call. In done(), check the outcome and then each
 * item's error. */
#ifndef WORKER_ACK_CALL_H
#define WORKER_ACK_CALL_H

#include "worker/ack/ack_item.h"

struct pop_call;

enum { ACK_MAX_ITEMS = 100000 }; /* bounds the memory of one call */

enum ack_outcome {
    ACK_CALL_DECIDED, /* every item has its result */
    ACK_CALL_UNKNOWN, /* some items may or may not be applied, and no result is valid. A repeat of
                         the whole call is safe. */
};

/* Zero at first. The call, its items and all slices must live until done() runs. */
struct ack_call {
    /* Set by the caller. */
    struct worker *w;
    struct request *r;           /* gives the scope and the arena; admitted as WORK_ACK */
    struct slice consumer_group; /* has passed name_check(); QUEUE_MODE_GROUP by default */
    struct ack_item *items;
    size_t count; /* 0 to ACK_MAX_ITEMS */
    /* An idle pop that may get its lease from the ack's write (pop_piggyback.h), or NULL. If it is
     * still idle when ack_call_start() returns, the ack has not taken it and never will. */
    struct pop_call *next_pop;
    bool observes_later; /* the caller may settle refused items itself: ack_call_observe() */
    /* Runs once, possibly before ack_call_start() returns. It may end the request. */
    void (*done)(struct ack_call *call);

    /* Set by the call. */
    enum ack_outcome outcome;
    struct slice needs_key; /* a queue that has refused a result (key_guard.h); p NULL = none */
    bool freed;             /* a partition, or a place under maxConcurrency, is free now */

    /* Private. */
    struct ack_group *groups;
    struct ack_group *next; /* to be started; NULL = all are */
    size_t open;            /* groups not decided yet */
    size_t running;         /* those of them that are started */
    bool starting;
    void (*group_done)(struct ack_call *call);
};

void ack_call_start(struct ack_call *call);

/* Counts the items of a decided call, and logs a refusal. Only for observes_later. */
void ack_call_observe(const struct ack_call *call);

#endif
