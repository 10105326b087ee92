/* What happens to a request's items before they are stored, in this order: links, the gate, unique
 * keys and delays. push_call.h applies the last three itself. A caller with a statement of its
 * own, such as a transaction, calls those that it needs. */
#ifndef WORKER_PUSH_PREPARE_H
#define WORKER_PUSH_PREPARE_H

#include "worker/append/push_item.h"
#include "worker/timers/timer_ops.h"

/* Links are items that copy a stored message, with its ids, payload, trace id and headers. The
 * caller reads their sources first, and then stores them like any other items. */

/* In the request's arena. The item's message is complete only after push_links_read(). */
struct push_link {
    struct push_link *next;
    struct push_item *item;
    size_t index; /* of the operation or sink, for errors */
    /* The source, unless names_holder. Without a queue, partition_id names its partition. */
    struct uuid partition_id;
    struct slice queue, partition;
    int64_t offset;
    struct slice transaction_id; /* that it must have; empty = any */
    /* What the request sets in the source's place. With a payload, the source may be missing. */
    struct attributes attributes;
    struct slice payload; /* JSON; empty = none */
    bool keeps_id;        /* the item has its message id already */
    bool stands_for_push; /* a later push of the request has the same id and partition */

    /* For push_link_id.c. */
    struct slice plain_id; /* the source's transaction id; empty = the item's id is final */
    const struct push_item *first_with_id; /* in the request and the partition; may be `item` */
    bool names_holder;  /* the target has plain_id already, at the place given above */
    struct uuid holder; /* the id of that message; nil = unknown */
};

enum push_links_result {
    LINKS_READ,
    LINKS_SOURCE_REFUSED, /* `reason` and `error` say why */
    LINKS_TOO_LARGE,      /* `error` names the limit */
    LINKS_NO_MEMORY,      /* the worker has none for the copies */
    LINKS_FAILED,         /* the statement did */
};

struct push_links;
typedef void push_links_done(struct push_links *links, enum push_links_result result,
                             const struct pg_outcome *outcome);

/* The links of one request; zero-initialised. */
struct push_links {
    size_t count;
    size_t culprit;     /* after a refusal: the index of the link at fault */
    const char *reason; /* source_gone or source_mismatch */
    struct err error;

    /* Private. */
    struct push_link *first;
    struct push_link **sorted; /* those whose stored messages are being read */
    size_t wanted, read;       /* of `sorted` */
    bool reads_targets;        /* which the caller need not be allowed to consume */
    size_t copied;             /* bytes of the messages that have no payload of their own */
    struct worker *w;
    struct request *r;
    struct pg_call pg;
    /* stored: NULL if the message is gone or damaged. */
    enum push_links_result (*take)(struct push_links *links, struct push_link *link,
                                   const struct frame *stored);
    push_links_done *done, *settled;
};

/* Adds item->link, if the item has one. */
void push_links_add(struct push_links *links, struct push_item *item, size_t index);

/* Completes the items of links that are not empty, with the lane, deadline and scope of `like`.
 * done() runs once. */
void push_links_read(struct push_links *links, struct worker *w, struct request *r,
                     const struct pg_call *like, push_links_done *done);

/* push_items_mark_repeats(), but a link that shares its id with another message gets a new one. */
void push_links_mark_repeats(const struct push_links *links, struct arena *arena,
                             struct push_item *items, size_t count);

/* After links were marked PUSH_DUPLICATE: those of another message than the stored one get a new
 * id, and are pending again. False: no link needs that check. Otherwise done() runs once, with
 * LINKS_READ or LINKS_FAILED, and the caller marks repeats again. */
[[nodiscard]] bool push_links_settle(struct push_links *links, push_links_done *done);

/* The gate holds a request until the spooled messages of its partitions are in the log, and until
 * the worker knows which queues it must refuse or spread (key_guard.h). A request waits only for
 * what was acknowledged before it arrived. It adds nothing to the spool while it waits, so the
 * spool empties under steady load. */

enum push_gate_result {
    GATE_OPEN,        /* nothing that the request must follow is in the spool */
    GATE_MAINTENANCE, /* push maintenance is on, so the spool does not drain */
    GATE_TIMEOUT,
};

#define GATE_TIMEOUT_TEXT "earlier messages of the partition are still in the spool"

/* Embedded in its request, zeroed. */
struct push_gate {
    struct worker *w;
    struct request *r;
    struct loop_timer timer;
    int64_t stamp;       /* that the drain must reach: shm/spool_order.h */
    bool stores;         /* the request has messages for the key guard */
    bool unspread;       /* it began to wait before the worker knew the option spread */
    bool needs_database; /* it cannot go to the spool */
    uint64_t deadline_ms, request_deadline_ms;
    void (*done)(struct push_gate *gate, enum push_gate_result result);
};

/* Names a partition that the request writes to. */
void push_gate_add(struct push_gate *gate, struct worker *w, struct slice queue,
                   struct slice partition);

/* Calls done once, from within when there is nothing to wait for. done may free the gate.
 * The wait for the worker's queue lists outlasts deadline_ms, unless the spool is the way out. */
void push_gate_wait(struct push_gate *gate, struct worker *w, struct request *r,
                    uint64_t deadline_ms,
                    void (*done)(struct push_gate *gate, enum push_gate_result result));

/* Unique keys. sql/functions/job_keys/README.md has the rules. */

struct push_keys {
    struct worker *w;
    struct request *r;
    struct push_item *items; /* spread, and with their repeats marked */
    size_t count;
    uint64_t deadline_ms;
    bool leaves_repeats; /* an item with the id of the waiting job is left to deduplication */
    bool spools;         /* so the keys are checked, but not claimed */
    bool again;          /* the request has claimed before, and must not wait for its own claims */
    const bool *committed; /* of a transaction; NULL = the statuses of the items tell */
    void (*done)(void *owner);
    void *owner;
};

enum push_keys_result {
    KEYS_NONE,      /* no key needs a claim */
    KEYS_MISPLACED, /* an item outside a job queue has one; nothing was claimed */
    KEYS_CLAIMING,  /* done() runs, possibly from within */
};

#define KEYS_MISPLACED_TEXT                                                                        \
    "uniqueKey applies only to a job queue's items without a partition; elsewhere, "               \
    "transactionId prevents duplicates"

/* Claims the keys and sets their holders. After done(), the caller marks repeats again. */
[[nodiscard]] enum push_keys_result push_keys_claim(const struct push_keys *keys);

/* Clears the holders that have this status. True if there were any. */
bool push_keys_release(struct push_item *items, size_t count, enum push_status status);

/* Whether the item is a duplicate of a stored job. */
static inline bool push_key_is_held(const struct push_item *item)
{
    return item->key != NULL && item->key->holder != NULL && item->key->digest.n > 0;
}

/* A delayed item becomes a timer whose key is its transaction id, or else its message id. It is
 * never spooled. The timer keeps the partition as it was sent, so the option spread applies when it
 * fires. Duplicates are looked for in the item's own partition. */

/* Whether the item has a timer to store. */
static inline bool push_item_is_delayed(const struct push_item *item)
{
    return item->status == PUSH_DELAYED && item->leader == NULL;
}

/* Appends the timers of such items, in their order, and counts them in ops->pushed. */
void push_delays_collect(struct arena *arena, const struct push_item *items, size_t count,
                         struct timer_ops *ops);

/* The items of a request that repeat a delivered message, and were stored as its postponement. */
struct push_postponed {
    const struct timer_op *first;
    size_t count;
};

static inline void push_postponed_add(struct push_postponed *postponed, const struct timer_op *op)
{
    if (postponed->count++ == 0)
        postponed->first = op;
}

/* Adds one warning for all of them, if there are any. */
void push_postponed_warn(const struct push_postponed *postponed, struct request *r);

#endif
