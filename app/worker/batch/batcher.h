/* Group commit: independent requests that arrive during a commit share the next statement. The
 * batcher decides which do, when the statement starts, and what follows if it stores nothing.
 * Callers say what a request touches, and send the statement.
 *
 * A batch commits as a whole. If it is refused, it is split, so a request is refused only by a
 * statement that ran it alone.
 *
 * Requests without a key all go to the lane when their time comes, which enforces their deadlines.
 * Requests with a key need a lock that the key names, and wait here in a list for each key:
 *
 * - A key has at most one statement under way, and all keys together have two. Keys take turns.
 * - A blocked key is tried with one request at a time, after growing pauses. The blocked keys
 *   together have one statement under way, so they leave a connection to the others. */
#ifndef WORKER_BATCHER_H
#define WORKER_BATCHER_H

#include "base/arena.h"
#include "pg/pacer.h"
#include "worker/core/worker.h"

enum {
    BATCH_MAX_MEMBERS = 128,
    BATCH_MARK_COUNTS = 2048,
};

/* Embedded in a request. */
struct batch_member {
    struct pg_call *call; /* its own, not running: gives the lane, scope and deadline */
    /* Hashes of what it reads or writes. Members of a batch have none in common. */
    const uint64_t *marks;
    size_t mark_count;
    size_t bytes; /* of the request body */
    size_t kv_count;
    uint64_t key; /* 0 for all members of a batcher, or for none */
    bool alone;   /* it shares no statement */
    bool held;    /* it does not start until its owner clears this and calls batcher_wake() */

    /* Private; zero at first. */
    struct fair_entry entry;
    struct batch *single; /* the batch that runs it alone, or NULL */
    bool split;           /* a batch with it was refused */
};

/* The members with one key. */
struct batch_list {
    struct fair_list list;
    bool busy;           /* a statement is under way for it */
    uint64_t blocked_ms; /* every try since then was blocked; 0 = the last one was not */
    uint64_t resume_ms;  /* nothing starts earlier */
    unsigned tries;      /* pg_retry_ms() */
    /* Meanwhile its members are likely to be refused. Each is held when it enters the list, and
     * shares no statement with other keys. */
    uint64_t apart_since_ms, apart_until_ms;
};

/* Members of one scope. */
struct batch {
    struct arena arena; /* freed with the batch */
    struct batch_member *members[BATCH_MAX_MEMBERS];
    size_t count;

    /* Private. */
    struct batcher *owner;
    struct pg_call *call;
    struct batch_list *lists[BATCH_MAX_MEMBERS];
    size_t list_count;
};

/* Gathers one kind of request. The callbacks may end a batch from within. */
struct batcher {
    /* Runs a batch, and ends with batch_end(). */
    void (*run)(struct batch *batch);
    /* If set, it gets a batch of one member instead, and ends with batch_member_end(). */
    void (*run_alone)(struct batch_member *member);
    size_t max_kv_count; /* of one statement */
    /* Large requests share statements too. Otherwise they run alone, where they delay no other. */
    bool bulk;
    /* For members with a key. The first is called before anything starts, and may forbid that.
     * The second is called for each list every few milliseconds, and may remove members. */
    bool (*prepare)(struct batcher *batcher);
    void (*expire)(struct batcher *batcher, struct batch_list *list);

    /* Private; zero at first. */
    struct fair_queue queue; /* of struct batch_list */
    struct pacer pacer;
    const struct batch *latest; /* the one that started last, until it ends */
    const struct batch *retry;  /* of a blocked key, until it ends */
    unsigned running;
    uint16_t mark_counts[BATCH_MARK_COUNTS], most_marked; /* of those waiting, by hash */
    struct loop_task task;
    struct loop_timer tick;
};

/* A member with a key never starts from within. */
void batcher_add(struct batcher *batcher, struct worker *w, struct batch_member *member);
void batcher_wake(struct batcher *batcher);

/* Whether it has members, and a statement may start for them. */
bool batch_list_is_ready(const struct batch_list *list, uint64_t now_ms);
/* Records whether a statement for the list was blocked. */
void batch_list_tried(struct batch_list *list, bool blocked, uint64_t now_ms);

/* Prepares the call that runs the statement of a batch. */
void batch_call_init(struct batch *batch, struct pg_call *call);
/* Takes a member out of the batch, and keeps the order of the others. */
void batch_drop(struct batch *batch, size_t index);
/* The member that sent the batch's key/value operation number `index`, or NULL. */
const struct batch_member *batch_member_of_kv(const struct batch *batch, size_t index);

/* After any but the first, the statement has certainly stored nothing, and its members wait again.
 * The last two are for members with a key. */
enum batch_end {
    BATCH_DONE,    /* the members belong to their owners again, and may be gone */
    BATCH_SPLIT,   /* see batch_end() */
    BATCH_BLOCKED, /* see batch_is_blocked() */
    BATCH_HELD,    /* all members of its keys become held */
};

/* Whether a call has stored nothing, for a reason that is worth waiting for. */
bool batch_is_blocked(const struct pg_call *call, const struct pg_outcome *outcome);

/* Frees the batch, and calls nothing back. With BATCH_SPLIT, the culprit runs alone and the others
 * get one more chance in a batch. If the culprit is NULL (unknown), all run alone. A batch that was
 * withdrawn forms again without the members whose clients left. */
void batch_end(struct batch *batch, enum batch_end end, const struct batch_member *culprit);
/* The same for a member that runs alone. False: it is in no batch, and nothing was done. */
bool batch_member_end(struct batch_member *member, enum batch_end end);

#endif
