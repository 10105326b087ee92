/* maxSize: the requests for limited queues, and conditional pushes, before they go to PostgreSQL.
 *
 * PostgreSQL decides, in the transaction that stores the messages (queue_room_take_v1). Nothing
 * here admits a request. The requests wait in a batcher, with their first limited queue as the key.
 * A conditional push without such a queue has its first partition, which is all that it locks.
 * This module keeps a full or blocked queue from taking the connections and memory of the others:
 *
 * - While a queue is nearly full, its requests are held until one statement without locks or
 *   payloads has checked them all. It begins after they have arrived, so it sees every earlier ack.
 * - The requests of a full or blocked queue leave their place in admission to other queues. After a
 *   second, the memory of those that wait is limited here. */
#ifndef WORKER_PUSH_LIMIT_H
#define WORKER_PUSH_LIMIT_H

#include "worker/append/push_room.h"
#include "worker/batch/batcher.h"

/* Embedded in the request. */
struct push_limit {
    struct batch_member member; /* if it is held at first, it does not run before a check */
    struct push_demand demand;  /* has at least one group */
    struct request *r;
    bool conditional;
    bool checking; /* private */
};

static inline struct push_limit *push_limit_of(struct batch_member *member)
{
    return TABLE_OWNER(member, struct push_limit, member);
}

/* One kind of request. */
struct push_limit_kind {
    /* As in struct batcher, with impatient statements. A batch that does not fit ends with
     * BATCH_HELD. */
    void (*run)(struct batch *batch);
    void (*run_alone)(struct batch_member *member);
    size_t max_kv_count;
    bool bulk;
    /* The request has left the batcher with nothing stored. */
    void (*refuse)(struct push_limit *limit, const struct push_refusal *refusal);
    /* Lets other work take a free connection of the lane first. May be NULL. */
    void (*give_way)(struct worker *w);
    /* While PostgreSQL is away, PUSH_LATE comes after QUEEN_PUSH_SPOOL_AFTER_MS. */
    bool spools;
};

/* For one kind of request and the life of the worker. Its checks use the lane. */
struct push_limiter *push_limiter_new(struct worker *w, struct pg_lane *lane,
                                      const struct push_limit_kind *kind);

/* Whether requests for the queue wait here, or it was nearly full or blocked a moment ago. */
bool push_limit_is_busy(const struct push_limiter *limiter, struct slice queue);

/* The request is run or refused later, never from within. */
void push_limit_enter(struct push_limiter *limiter, struct push_limit *limit);

#endif
