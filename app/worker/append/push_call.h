/* A push as a typed call. Every protocol that stores messages uses it in the same way:
 *
 *     if (!push_call_begin(&call, w, r, done))
 *         return;
 *     set call.items and call.count to an array of at most PUSH_MAX_ITEMS zeroed items
 *     for each item:
 *         set item->queue and item->partition, then push_item_address()
 *         set item->message.id and .transaction_id, then push_item_fill()
 *         push_item_set_key() and push_item_delay(), if the message has them
 *     push_call_start(&call);
 *
 * The request is only the call's context: its scope, arena, admission, warnings and deadline. The
 * call reads nothing that the client sent, and does not answer. It applies access rules,
 * encryption, the option spread, deduplication, unique keys, delays, conditions and maxSize. It
 * shares commits with other calls, and uses the spool while PostgreSQL is away.
 *
 * All slices are borrowed, and must live as long as the request. Nothing is stored before
 * push_call_start(), so after a fault the caller may answer at once. */
#ifndef WORKER_PUSH_CALL_H
#define WORKER_PUSH_CALL_H

#include "worker/append/push_limit.h"

/* Only after PUSH_CALL_SETTLED do the items have results. */
enum push_outcome {
    PUSH_CALL_SETTLED,       /* single items may still have failed */
    PUSH_CALL_REFUSED,       /* for the reason in `refusal`; nothing is stored */
    PUSH_CALL_MISPLACED,     /* by push_conditions_misplaced(); nothing is stored */
    PUSH_CALL_KEY_MISPLACED, /* by push_keys_claim(); nothing is stored */
    PUSH_CALL_STORAGE_FULL,  /* nothing is stored */
    PUSH_CALL_SPOOL_OFF,     /* it needs the spool, but may not use it; nothing is stored */
    PUSH_CALL_DECLINED,      /* it `may_decline`, and the database is away; nothing is stored */
    PUSH_CALL_UNFIT,    /* by push_items_keyless() or push_items_oversized(); nothing is stored */
    PUSH_CALL_NO_QUEUE, /* it is a task's, and its queue is missing; nothing is stored */
    PUSH_CALL_DELAYS_FAILED, /* see `delays`; items for a queue with maxSize may be stored */
    PUSH_CALL_UNKNOWN,       /* the deadline passed, and some items may be stored */
};

struct push_verdict;

/* It must live as long as the request. */
struct push_call {
    struct worker *w;
    struct request *r;
    struct push_item *items;
    size_t count;
    bool of_task, of_encrypted_task; /* the caller may set these (access/task_guard.h) */
    bool may_decline; /* the caller may set it: it can send the request on (core/decline.h) */

    /* For done(). */
    size_t tally[PUSH_UNKNOWN + 1]; /* how many results have each status */
    char failure[256];     /* why storing failed first; "" if at most timer keys were taken */
    bool maintenance;      /* push maintenance sent the items to the spool */
    bool lacks_spool;      /* items have failed because they may not use the spool */
    const char *spool_bar; /* why they may not; NULL = they may */
    struct push_refusal refusal;
    struct {
        const struct pg_outcome *outcome; /* of their statement; valid until done() returns */
        bool unsettled;                   /* they may be stored */
    } delays;

    /* Private. The steps get a const call, so only push_call.c can change these. */
    uint64_t deadline_ms; /* clock_mono_ms() */
    bool limited;         /* its queue has maxSize, and it tries the fusion first */
    bool spools;          /* its items go to the spool */
    bool may_withhold;    /* it can still be declined, so its items may stay out of the spool */
    struct push_machine *machine;
    bool (*may_spool)(struct push_machine *machine);
    void (*settled)(struct push_machine *machine, size_t count, const struct push_verdict *verdict);
};

/* Prepares a call for an admitted request. done() runs at most once, and may end the request.
 * False: it has run, because the disk is full. */
[[nodiscard]] bool push_call_begin(struct push_call *push, struct worker *w, struct request *r,
                                   void (*done)(struct push_call *push, enum push_outcome outcome));

/* Stores the items, those of one partition in their order. Ends in done(), possibly from within. */
void push_call_start(struct push_call *push);

struct push_result {
    enum push_status status; /* PUSH_QUEUED, PUSH_DUPLICATE, PUSH_BUFFERED or PUSH_FAILED */
    const struct store_message *message; /* its ids; of a duplicate, those of the original */
    const char *failure;                 /* with PUSH_FAILED */
};

/* The result of item `i`. A repeat inside the call reports the message of the first item. */
static inline struct push_result push_call_result(const struct push_call *push, size_t i)
{
    const struct push_item *item = &push->items[i];
    const struct push_item *first = push_item_original(item);
    return (struct push_result){
        .status = first != item && first->status == PUSH_QUEUED ? PUSH_DUPLICATE : first->status,
        .message = &first->message,
        .failure = push->failure};
}

/* For the worker's main(). */

enum { PUSH_LOCK_MS = 1000 }; /* the lock timeout of the push lane */

/* Starts the fusion, the limiter and the spool, once the push lane exists. */
[[nodiscard]] bool push_start(struct worker *w, struct err *err);
/* Call it after the loop has ended. Records that are not written yet were never acknowledged. */
void push_spool_stop(struct worker *w);
/* Callbacks: another worker's turn on a partition has ended; the push lane has a free connection.
 */
void push_dispatch_soon(struct worker *w);
void push_dispatch_lane_idle(void *owner);

#endif
