/* What the routes of schedules share: the names in the path, and a row of queen.schedules as JSON.
 */
#ifndef WORKER_SCHEDULE_ROW_H
#define WORKER_SCHEDULE_ROW_H

#include "wire/recurrence.h"
#include "worker/call/admin.h"
#include "worker/core/route_call.h"

/* The columns that a statement selects from a function that returns rows of queen.schedules. */
#define SCHEDULE_COLUMNS                                                                           \
    "queue, key, coalesce(cron, ''), coalesce(timezone, ''), coalesce(every_seconds, 0),"          \
    " partition, payload, next_at, last_tick_at, "                                                 \
    " not paused and queen.schedule_is_overdue_v1(next_at), attempts,"                             \
    " last_error, created_at, updated_at, paused, skips_overlap, skipped, skipped_at, "            \
    "skip_reason,"                                                                                 \
    " case when skipped_at > last_tick_at and not paused"                                          \
    " then queen.schedule_blocker_v1(key, last_job_id) end,"                                       \
    " clock_timestamp()"
enum {
    SCHEDULE_QUEUE,
    SCHEDULE_KEY,
    SCHEDULE_CRON,
    SCHEDULE_ZONE,
    SCHEDULE_EVERY,
    SCHEDULE_PARTITION,
    SCHEDULE_PAYLOAD,
    SCHEDULE_NEXT_AT,
    SCHEDULE_LAST_TICK_AT,
    SCHEDULE_OVERDUE,
    SCHEDULE_ATTEMPTS,
    SCHEDULE_LAST_ERROR,
    SCHEDULE_CREATED_AT,
    SCHEDULE_UPDATED_AT,
    SCHEDULE_PAUSED,
    SCHEDULE_SKIPS_OVERLAP,
    SCHEDULE_SKIPPED,
    SCHEDULE_SKIPPED_AT,
    SCHEDULE_SKIP_REASON,
    SCHEDULE_BLOCKED_BY, /* JSON */
    SCHEDULE_NOW,
    SCHEDULE_MEETS_CONDITIONS, /* only from schedule_look, like the next */
    SCHEDULE_HAS_QUEUE,
};

/* The read before a change, for schedule_bind_write(). It returns one row, whose key is NULL if
 * there is no such schedule. */
extern const struct pg_statement *const schedule_look;

/* Puts the path's queue, as a stored name, into call->text[0] and its key into text[1]. False:
 * refused and answered. */
[[nodiscard]] bool schedule_read_path(struct admin_call *call, const struct route_call *c);

/* A build() that binds those two. */
void schedule_bind_path(struct pg_job *job, struct pg_params *params);

/* A build() that binds them and the conditions (schedule_condition.h). */
void schedule_bind_write(struct pg_job *job, struct pg_params *params);

/* Finds the row's first time after now, whether or not it is paused. It opens the recurrence. */
[[nodiscard]] bool schedule_find_next(const PGresult *r, int row, struct recurrence *recurrence,
                                      time_t *at, struct err *err);

/* After a commit: tells the keeper when the schedule in the first row is due. */
void schedule_tell_keeper(struct worker *w, const PGresult *r);

/* A fail() for a statement that calls schedule_put_v1. */
void schedule_write_fail(struct admin_call *call, const struct pg_outcome *outcome);

/* Renders the 404. */
int schedule_render_absent(struct buf *body);

/* Appends {"queue":...,"key":... */
void schedule_write_names(const PGresult *r, int row, struct buf *body);

/* Appends ,"next":[...], which is empty if `paused`. Call time_zone_release() afterwards. */
void schedule_write_next(const PGresult *r, int row, bool paused, struct buf *body);

/* Appends the object without its closing brace. Call time_zone_release() after the last row. */
void schedule_write(struct worker *w, const PGresult *r, int row, struct buf *body);

#endif
