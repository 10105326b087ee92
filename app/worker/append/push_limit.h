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

#include "worker/append/push_condition.h"
#include "worker/batch/batcher.h"

/* What a request needs of queues with maxSize. The arrays are borrowed from the request. */
struct push_demand {
    const struct push_group *groups;
    size_t group_count;
    const struct uuid *acked; /* partitions whose queues are exempt */
    size_t acked_count;
};

/* Returns the first of the groups' queues that this worker knows to have a limit, or NULL. */
const struct slice *push_room_limited(const struct worker *w, const struct push_demand *demand);

/* The parameters of queue_demands_v1 but p_acked. The requests are numbered from 0. */
#define PUSH_ROOM_TYPES PG_TEXT_ARRAY, PG_INT4_ARRAY, PG_INT4_ARRAY, PG_INT4_ARRAY
void push_room_bind(const struct push_demand *const *demands, size_t count,
                    struct pg_params *params);

/* Why a request that must be stored whole was not stored. */
struct push_refusal {
    enum {
        PUSH_NOT_REFUSED,
        PUSH_NO_ROOM,   /* its messages exceed maxSize */
        PUSH_JAMMED,    /* too many wait for a queue that is blocked */
        PUSH_LATE,      /* PostgreSQL has not decided in time */
        PUSH_LEFT,      /* its client has left */
        PUSH_UNCHECKED, /* PostgreSQL could not be asked about its conditions */
        PUSH_CONFLICT,  /* one of them fails */
    } why;
    /* With PUSH_NO_ROOM: */
    struct slice queue; /* its plain name; borrowed */
    int64_t max_size, pending, pushed;
    bool behind; /* it lacks room only if earlier requests are stored */
    /* With PUSH_CONFLICT; borrowed: */
    const struct push_conflict *conflict;
};

void push_refusal_text(const struct push_refusal *refusal, struct err *text);

/* With PUSH_NO_ROOM: whether the request would fit into the empty queue. */
static inline bool push_refusal_can_fit(const struct push_refusal *refusal)
{
    return refusal->pushed <= refusal->max_size;
}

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
