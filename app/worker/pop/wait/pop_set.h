/* Wait sets. The long polls of a worker that wait for the same thing share a set: the same queues
 * and groups in any order, the same partition, or the same labels. So one wake-up causes one claim,
 * however many polls wait. pop_wake.h has the rules by which a set wakes its members. */
#ifndef WORKER_POP_SET_H
#define WORKER_POP_SET_H

#include "fcgi/kept_memory.h"
#include "worker/pop/pop.h"

/* The queues that had some labels at one time. Only queue, key and rank of the entries are set. */
struct pop_labelled {
    size_t users; /* a set, and the attempts of its members */
    struct kept_memory kept;
    size_t count;
    struct pop_entry entries[];
};

/* Subscribes a set to one queue's wake-ups. */
struct pop_watch {
    struct waiter waiter;
    struct pop_set *set;
    struct board_key key; /* queue 0: every queue */
};

/* The memory of a watch on a queue that nobody else watches. */
enum { POP_WATCH_BYTES = sizeof(struct pop_watch) + sizeof(struct fair_list) };

struct pop_set {
    struct pop_engine *engine;
    struct table_node node; /* in pop_engine.sets */
    struct slice key;       /* owned */

    /* What it waits for. */
    struct pop_watch *watches;
    size_t watch_count;
    bool by_partition;
    uint64_t partition_hash;
    uint64_t jobs_hash; /* for Default, that of the job partition; otherwise partition_hash */
    bool by_labels;
    struct pop_labelled *labelled; /* NULL: its queues are not known, or are too many */
    bool labels_stale;             /* its queues must be found again before the next claim */
    struct fair_entry entry;       /* in the list of pop_label_watch.c */

    /* Its calls. */
    size_t members;              /* parked or not */
    LIST_HEAD(, pop_call) calls; /* all members */
    struct fair_list parked;     /* the next to be woken is first */
    unsigned attempts;           /* of members, that have started and not ended */

    /* The state of its wake-ups. */
    bool work_pending;           /* a wake-up has come since the last check began */
    bool room_pending;           /* the same, not counting pushes */
    struct loop_timer timer;     /* for when SQL expects something to become claimable */
    uint64_t suspended_until_ms; /* no wake-up causes a claim before */

    /* The result of its last attempt. */
    bool known_empty;       /* it found nothing, and no wake-up has come since */
    bool flowing;           /* it got messages */
    bool limited;           /* a pause or a limit blocked some queue; counted in pop_limited */
    bool blocked;           /* the same of its only queue, so pushes do not wake it */
    enum pop_policy policy; /* of the last claim that covered all its queues */
};

/* The set for such a request. A new one has no members and no watches. */
struct pop_set *pop_set_open(struct pop_engine *engine, const struct pop_request *request);
void pop_set_free(struct pop_set *set);

/* About the memory of such a pop's set. Any member may be the last, so each counts all of it. */
size_t pop_set_bytes(const struct pop_params *p);

/* Replaces the set's watches by one for each entry. Their wake-ups go to wake(). */
void pop_set_watch(struct pop_set *set, const struct pop_entry *entries, size_t count,
                   void (*wake)(struct waiter *, uint64_t queue, uint64_t partition,
                                uint64_t group));

/* Drops a reference. `labelled` may be NULL. */
void pop_labelled_drop(struct pop_labelled *labelled);

/* Whether it waits for one queue, and always the same. */
static inline bool pop_set_is_single(const struct pop_set *set)
{
    return set->watch_count == 1 && !set->by_labels;
}

#endif
