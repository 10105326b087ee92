/* Routes that configure and delete a queue. */
#ifndef WORKER_QUEUE_ADMIN_H
#define WORKER_QUEUE_ADMIN_H

#include "wire/json.h"
#include "worker/call/admin.h"
#include "worker/core/route_call.h"

void configure_handle(const struct route_call *c);
void queue_handle_delete(const struct route_call *c);

/* Checks the names in a body that has these fields, and in its object of options. */
[[nodiscard]] bool configure_screen(struct json_value body, struct json_value options,
                                    const struct json_field *fields, size_t count, struct err *err);

/* The fields as a JSON object for SQL, which knows their names in one letter case only. */
struct slice configure_body(struct request *r, const struct json_field *fields, size_t count);

/* What configure_report() reads from the results of configure_v2. $1 is the queue. */
#define CONFIGURE_COLUMNS                                                                          \
    "answer::text, warnings::text, cardinality(changed)"                                           \
    ", array_to_string(changed, ','), array_to_string(weakened, '; ')"                             \
    ", case when 'paused' = any (changed)"                                                         \
    " then coalesce(answer -> 'options' ->> 'paused', 'false') else '' end"                        \
    ", coalesce(queen.queue_changes_pending_v1(array[$1])::text, '')"

/* For the render() of a call that has configured the queue in text[0]. It wakes pops, warns and
 * ends the audit record. Returns the changes for confirm_changes(). */
[[nodiscard]] struct slice configure_report(struct admin_call *call, const PGresult *r,
                                            struct buf *body);

/* The render() for the answer and the warnings of configure_try_v1. */
int configure_render_dry_run(struct admin_call *call, const PGresult *r, struct buf *body);

/* The audited call that deletes a queue (a stored name), for admin_call_start(). */
struct admin_call *queue_delete_call(struct worker *w, struct request *r, struct slice queue);

#endif
