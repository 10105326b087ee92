/* maxSize: when the requests for limited queues go to PostgreSQL.
 *
 * PostgreSQL decides, in the transaction that stores the messages (queue_room_take_v1). Nothing
 * here admits a request. It keeps a full or blocked queue from taking the connections of the
 * others:
 *
 * - Requests wait in a line for each queue, and run in waves that share a commit.
 * - While a queue is short of room, one statement without locks or payloads first looks at all
 *   waiting requests. It begins after they have arrived, so it sees every earlier ack.
 * - A blocked queue is tried with one request at a time, after growing pauses.
 * - The requests of a full or blocked queue leave their room in admission to other queues. So the
 *   line limits them itself: after a second it limits the memory of those that wait. */
#ifndef WORKER_PUSH_LIMIT_H
#define WORKER_PUSH_LIMIT_H

#include "worker/push/push_room.h"

enum { LIMIT_WAVE_MAX = 256 }; /* requests */

/* A request's place in its line. Embedded in the request. */
struct push_limit {
    struct push_demand demand; /* has at least one group */
    struct request *r;
    uint64_t deadline_ms;
    bool look_first; /* it does not run before a look has found room for it */

    /* Private; zero at first. */
    TAILQ_ENTRY(push_limit) link;
    struct limit_line *line;
    struct limit_wave *wave; /* NULL unless it runs */
    bool cleared;            /* a look has found room for it since its last try */
    bool alone;              /* it shares no wave */
};

/* One kind of request. */
struct push_limit_kind {
    /* Runs the requests with impatient statements, and calls push_limit_ended() for each. The array
     * is valid during the call. */
    void (*run)(struct push_limit *const *members, size_t count);
    /* The request has left its line with nothing stored. */
    void (*refuse)(struct push_limit *limit, const struct push_refusal *refusal);
    /* Lets other work take a free connection of the lane first. May be NULL. */
    void (*give_way)(struct worker *w);
    /* While PostgreSQL is away, PUSH_LATE comes after QUEEN_PUSH_SPOOL_AFTER_MS. */
    bool spools;
};

/* The lines of one kind of request, for the life of the worker. Its looks use the lane. */
struct push_limiter *push_limiter_new(struct worker *w, struct pg_lane *lane,
                                      const struct push_limit_kind *kind);

/* The request is run or refused later, never from within. */
void push_limit_enter(struct push_limiter *limiter, struct push_limit *limit);

/* What a statement came to. After any but the first, it has certainly stored nothing. */
enum push_limit_end {
    LIMIT_SETTLED,   /* the request leaves its line */
    LIMIT_POSTPONED, /* it cannot run together with another member */
    LIMIT_NO_ROOM,   /* for all members together */
    LIMIT_BLOCKED,   /* see push_limit_is_blocked() */
    LIMIT_FAULTY,    /* some member is at fault, so each runs alone */
};

/* Whether a call has stored nothing, for a reason that is worth waiting for. */
bool push_limit_is_blocked(const struct pg_call *call, const struct pg_outcome *outcome);

/* Unless it is settled, the request goes to the head of its line, so end a wave's members from the
 * last to the first. It need not have come from a line. Calls nothing back. */
void push_limit_ended(struct push_limiter *limiter, struct push_limit *limit,
                      enum push_limit_end end);

#endif
