/* A push as a typed call. Every protocol that stores messages uses it in the same way:
 *
 *     if (!push_call_begin(&call, w, r, done))
 *         return;
 *     for each message:
 *         item = push_call_add(&call);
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

#include "log/attributes.h"
#include "worker/append/push_types.h"

/* Only after the first do the items have results. */
enum push_outcome {
    PUSH_CALL_SETTLED,      /* single items may still have failed */
    PUSH_CALL_REFUSED,      /* for the reason in `refusal`; nothing is stored */
    PUSH_CALL_MISPLACED,    /* by push_conditions_misplaced(); nothing is stored */
    PUSH_CALL_STORAGE_FULL, /* nothing is stored */
    PUSH_CALL_SPOOL_OFF,    /* it needs the spool, but may not use it; nothing is stored */
    PUSH_CALL_DECLINED,     /* it `may_decline`, and the database is away; nothing is stored */
    PUSH_CALL_KEY_MISSING,  /* `keyless` is encrypted and this host has no key; nothing is stored */
    PUSH_CALL_OVERSIZED,    /* by push_items_oversized(); nothing is stored */
    PUSH_CALL_NO_QUEUE,     /* it is a task's, and its queue is missing; nothing is stored */
    PUSH_CALL_DELAYS_FAILED, /* see `delays`; items for a queue with maxSize may be stored */
    PUSH_CALL_UNKNOWN,       /* the deadline passed, and some items may be stored */
};

/* The opening comment of push_call.c describes them. */
enum push_state {
    PUSH_NEW,
    PUSH_AT_GATE,
    PUSH_CHECKING_TASK,
    PUSH_CLAIMING_KEYS,
    PUSH_STORING_DELAYS,
    PUSH_STORING_WHOLE,
    PUSH_STORING_REST,
};

/* It must live as long as the request. */
struct push_call {
    struct worker *w;
    struct request *r;
    struct push_item *items;
    size_t count;
    bool of_task, of_encrypted_task; /* the caller may set these; see push_task.h */
    bool may_decline; /* the caller may set it: it can send the request on (core/decline.h) */

    /* For done(). */
    size_t tally[PUSH_UNKNOWN + 1]; /* how many results have each status */
    char failure[256];     /* why storing failed first; "" if at most timer keys were taken */
    bool maintenance;      /* push maintenance sent the items to the spool */
    bool lacks_spool;      /* items have failed because they may not use the spool */
    const char *spool_bar; /* why they may not; NULL = they may. Of push_spool_admits() */
    struct push_refusal refusal;
    struct slice keyless; /* the stored name of a queue */
    struct {
        const struct pg_outcome *outcome; /* of their statement; valid until done() returns */
        bool unsettled;                   /* they may be stored */
    } delays;

    /* Private. */
    void (*done)(struct push_call *push, enum push_outcome outcome);
    enum push_state state;
    void (*resume)(struct push_call *push); /* the state machine, for a step that has ended */
    struct push_group *groups;
    size_t group_count;
    struct push_gate gate;
    bool limited;     /* its queue has maxSize, and it tries the fusion first */
    bool conditional; /* an item that it is storing has a condition */
    bool turned_back; /* the fusion, or a repeat of a conditional append, has left items pending */
    bool withholds;   /* an item is withheld from the spool */
    bool knows_bar;   /* spool_bar is decided */
    bool has_claimed; /* the keys of the items that it is storing were claimed */
    unsigned key_claims;  /* how often its keys were claimed */
    unsigned task_looks;  /* how many look-ups of its task's queue got no answer */
    bool spools;          /* its items go to the spool */
    size_t unsettled;     /* items in a segment that is not settled yet */
    uint64_t deadline_ms; /* clock_mono_ms() */
};

/* Prepares a call for an admitted request. done() runs at most once, and may end the request.
 * False: it has run, because the disk is full. */
[[nodiscard]] bool push_call_begin(struct push_call *push, struct worker *w, struct request *r,
                                   void (*done)(struct push_call *push, enum push_outcome outcome));

/* Appends a zeroed item, which moves at the next call. The caller keeps to PUSH_MAX_ITEMS.
 * A caller that knows their number may instead set `items` and `count` to an array of its own. */
struct push_item *push_call_add(struct push_call *push);

/* Stores the items, those of one partition in their order. Ends in done(), possibly from within. */
void push_call_start(struct push_call *push);

/* The steps that make an item. Transactions and stream cycles use them too. After a fault, err
 * names the field and its limit, but not the item. */
enum push_fault {
    PUSH_VALID,
    PUSH_INVALID,
    PUSH_FORBIDDEN, /* the caller's token does not cover the queue */
    PUSH_TOO_LARGE,
};

/* The fault for a result of name_check() or scope_queue(). */
static inline enum push_fault push_name_fault(int checked)
{
    if (checked == 0)
        return PUSH_VALID;
    if (checked == NAME_FORBIDDEN)
        return PUSH_FORBIDDEN;
    return checked == NAME_TOO_LONG ? PUSH_TOO_LARGE : PUSH_INVALID;
}

/* Checks the item's queue and partition, and replaces the queue by its stored name. The partition
 * of a message that names none is "Default". */
[[nodiscard]] enum push_fault push_item_address(struct request *r, struct push_item *item,
                                                struct err *err);

/* Checks and hashes the transaction id. An empty one becomes the text of the message id, which is
 * normally uuid_v7_ordered(). */
[[nodiscard]] enum push_fault push_item_identify(struct arena *arena, struct push_item *item,
                                                 struct err *err);

/* Seals the payload, which must be valid JSON, and does push_item_identify(). The attributes are
 * from payload_read_attributes(), which adds the producer. */
[[nodiscard]] enum push_fault push_item_fill(struct worker *w, struct request *r,
                                             struct slice payload,
                                             const struct attributes *attributes,
                                             struct push_item *item, struct err *err);

/* Gives a job a uniqueKey, which must not be empty. */
void push_item_set_key(struct arena *arena, struct slice key, struct push_item *item);

/* Without a positive time, the item is not delayed. */
struct push_delay {
    double seconds;
    int64_t deliver_us;   /* since 1970; not together with seconds */
    size_t payload_bytes; /* before sealing */
    struct slice flow;    /* from flow_parse(); with one, the item is a timer even without a time */
};

/* Delays a filled item. */
[[nodiscard]] enum push_fault push_item_delay(const struct worker *w, struct arena *arena,
                                              struct push_delay delay, struct push_item *item,
                                              struct err *err);

struct push_result {
    enum push_status status; /* PUSH_QUEUED, PUSH_DUPLICATE, PUSH_BUFFERED or PUSH_FAILED */
    const struct store_message *message; /* its ids; of a duplicate, those of the original */
    const char *failure;                 /* with PUSH_FAILED */
};

#define PUSH_KEY_TAKEN                                                                             \
    "transactionId is the key of a waiting timer for another partition or message"

/* The result of item `i`. A repeat inside the call reports the message of the first item. */
static inline struct push_result push_call_result(const struct push_call *push, size_t i)
{
    const struct push_item *item = &push->items[i];
    const struct push_item *first = push_item_original(item);
    return (struct push_result){
        .status = first != item && first->status == PUSH_QUEUED ? PUSH_DUPLICATE : first->status,
        .message = &first->message,
        .failure = first->timer != NULL ? PUSH_KEY_TAKEN : push->failure};
}

#endif
