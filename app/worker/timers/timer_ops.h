/* Timer operations as a request brings them, for POST /api/v1/timers and for the rider of a
 * transaction. A schedule becomes a stored message at once: id, hash, segment of one frame. */
#ifndef WORKER_TIMER_OPS_H
#define WORKER_TIMER_OPS_H

#include "log/segment.h"
#include "log/txn_hash.h"
#include "pg/params.h"
#include "wire/json.h"
#include "worker/core/refusal.h"
#include "worker/core/worker.h"

struct timer_op {
    bool cancel;       /* else schedule */
    struct slice name; /* "schedule", "reschedule", "cancel", or "push" for a delayed item */
    struct slice queue, key;
    struct slice partition, txn; /* txn of a cancel: what was sent, p = NULL when nothing was */
    int64_t delay_us;            /* not negative; with deliver_us, by the clock of this host */
    int64_t deliver_us;          /* deliverAt, since 1970; not positive: the delay decides */
    struct uuid message_id;
    struct txn_hash hash;
    struct slice payload; /* from payload_seal(); in the arena or the request */
    struct slice flow;    /* of a push, from flow_parse(); empty = none */
    struct audit *audit;  /* of a cancel; NULL until timer_ops_audit_open() */
    struct slice granted; /* from timer_granted_partitions() */
};

/* Its element of p_delays_us. */
static inline int64_t timer_op_delay(const struct timer_op *op)
{
    return op->deliver_us > 0 ? -op->deliver_us : op->delay_us;
}

struct timer_ops {
    size_t count;
    size_t pushed; /* so many at the end are delayed items, which have no result of their own */
    struct timer_op *list; /* in the arena */
    uint64_t bound_ms; /* clock_mono_ms() when they went to PostgreSQL: delays count from there */
};

enum { TIMER_MAX_OPS = 256, TIMER_PARAMS = 9 };
/* The types of the parameters that timer_ops_bind() appends, for a struct pg_statement. */
#define TIMER_PARAM_TYPES                                                                          \
    PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_INT8_ARRAY, PG_BYTEA_ARRAY,     \
        PG_UUID_ARRAY, PG_BYTEA_ARRAY, PG_BYTEA_ARRAY

/* array: of operations, from a validated text. rider: `key` is understood too, and a string in
 * `payload` that is not base64 of JSON is taken as it is. */
[[nodiscard]] bool timer_ops_parse(struct worker *w, struct json_value array, bool rider,
                                   struct request *r, struct timer_ops *out,
                                   struct refusal *refusal);

size_t timer_ops_messages(const struct timer_ops *ops);

/* A key does not tell its timer's partition, so SQL gets the partitions in which the caller may do
 * `op` with that key or prefix. Empty = all. queue is the stored name. */
struct slice timer_granted_partitions(const struct scope *scope, enum grant_op op,
                                      struct slice queue, struct grant_pattern key);

/* Whether any of them is a schedule: cancels store nothing. */
static inline bool timer_ops_schedule(const struct timer_ops *ops)
{
    return timer_ops_messages(ops) > 0;
}

/* key_guard_refuses() and size_guard_refuses() for each schedule. True: r was answered. */
[[nodiscard]] bool timer_ops_refuse(struct worker *w, struct request *r,
                                    const struct timer_ops *ops);

/* Opens an audit record for each cancel. `pg` is the call that will run them. */
void timer_ops_audit_open(struct timer_ops *ops, struct request *r, const struct pg_call *pg);
/* After the commit: logs a cancel that removed a timer. status is from log_timers_apply_v1. */
void timer_op_audit_result(const struct timer_op *op, struct slice status);

/* Appends the array parameters of log_timers_apply_v1, all but p_now. */
void timer_ops_bind(struct worker *w, struct timer_ops *ops, struct pg_params *params);
/* Appends its p_flows, as text. */
void timer_ops_bind_flows(const struct timer_ops *ops, struct pg_params *params);

/* Appends its p_granted. */
void timer_ops_bind_granted(const struct timer_ops *ops, struct pg_params *params);

/* Writes the members of an operation's result, without braces. status and deliver_at as from
 * log_timers_apply_v1; txn is that of the timer, p = NULL when there is none. */
void timer_op_write(const struct timer_op *op, struct slice status, int64_t deliver_us,
                    struct slice txn, struct buf *out);

/* After the commit: tells the keeper when the earliest of these is due. A hint that gets lost costs
 * one fallback interval. */
void timer_ops_tell_keeper(struct worker *w, const struct timer_ops *ops);
/* The same for anything that is due at this clock_mono_ms() time. */
void timer_tell_keeper(struct worker *w, uint64_t due_ms);
/* Asks the keeper to read the outbox, of which it may have had no notification. */
void timer_ask_for_outbox(struct worker *w);

#endif
