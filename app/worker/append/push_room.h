/* What requests need of queues with maxSize, as SQL is told it, and the refusal of a request. */
#ifndef WORKER_PUSH_ROOM_H
#define WORKER_PUSH_ROOM_H

#include "worker/core/worker.h"

struct push_conflict;
struct push_group;

/* The arrays are borrowed from the request. */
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

/* The statement that says which of many requests do not fit now. It takes no lock. */
extern const struct pg_statement push_room_look;
void push_room_look_bind(const struct push_demand *const *demands, size_t count,
                         struct pg_params *params);

/* Reads a row of its result, and returns the number of the request. The rows ascend by it. */
size_t push_room_look_read(const PGresult *r, int row, struct push_refusal *refusal);

void push_refusal_text(const struct push_refusal *refusal, struct err *text);

/* With PUSH_NO_ROOM: whether the request would fit into the empty queue. */
static inline bool push_refusal_can_fit(const struct push_refusal *refusal)
{
    return refusal->pushed <= refusal->max_size;
}

#endif
