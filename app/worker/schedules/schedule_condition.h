/* The ETag of a schedule, and the If-Match and If-None-Match headers of the routes that change or
 * run it. schedule_meets_v1 decides them. */
#ifndef WORKER_SCHEDULE_CONDITION_H
#define WORKER_SCHEDULE_CONDITION_H

#include "worker/call/admin.h"

/* Puts the headers into call->text[2] and text[3], as JSON arrays of tags or empty. False: refused
 * and answered. */
[[nodiscard]] bool schedule_condition_read(struct admin_call *call);

/* Binds those two. */
void schedule_condition_bind(const struct admin_call *call, struct pg_params *params);

/* The same after a look that met them. The write also fails if the schedule has been created or
 * deleted since. */
void schedule_condition_bind_as_seen(const struct admin_call *call, bool existed,
                                     struct pg_params *params);

/* Adds the ETag of the schedule in the result's first row to the answer. */
void schedule_send_etag(struct admin_call *call, const PGresult *r);

/* Renders the 412 for a result that has the schedule, if there is one. */
int schedule_condition_render_failed(struct admin_call *call, const PGresult *r, struct buf *body);

#endif
