/* Whose timers a caller may replace. A write-only caller replaces only its own.
 *
 * POST /api/v1/timers stores the caller's name as a timer's owner, and log_timers_apply_v1 compares
 * it under the row's lock. Other timers, such as delayed pushes, have only the producer in their
 * message, which SQL cannot read. So after a refusal the worker reads those messages, and calls
 * again with the ids of the caller's own. A replaced timer has another id, so no race gets by. */
#ifndef WORKER_TIMER_OWNER_H
#define WORKER_TIMER_OWNER_H

#include "pg/params.h"
#include "pg/result.h"
#include "worker/core/refusal.h"
#include "worker/core/worker.h"

/* Zeroed, it has no name and may replace any timer. Its memory is the request's. */
struct timer_owner {
    struct slice name; /* "client:SUB:MINTER", "sub:SUB", nginx's "user:USER", or empty */
    bool is_confined;  /* to its own timers */
    bool may_find_ids; /* timer_owner_find_ids() could lift a refusal */
    struct uuid *ids;  /* of its messages in timers without an owner */
    size_t id_count;
};

struct timer_owner timer_owner_of(struct worker *w, struct request *r);

/* These append p_owner and p_own_ids of log_timers_apply_v1. */
void timer_owner_bind_name(const struct timer_owner *owner, struct pg_params *params);
void timer_owner_bind_ids(const struct timer_owner *owner, struct pg_params *params);

/* Adds the caller's messages among the rows of timers_unowned_v1. */
void timer_owner_find_ids(struct timer_owner *owner, struct worker *w, struct request *r,
                          const PGresult *unowned);

/* Answers 403. `operation` is the text of SQLSTATE_TIMER_NOT_OWN. */
void timer_owner_refuse(const struct timer_owner *owner, struct worker *w, struct request *r,
                        const char *operation);

#endif
