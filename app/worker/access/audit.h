/* The audit log: who deleted or changed what. README.md describes its lines.
 *
 * A handler opens a record once it has accepted the input, and before it starts the statement. A
 * dry run opens none. Its render() calls audit_done() if the change was made. Failures need no
 * call: when the request is answered, a record that is still open is logged as unknown, partial or
 * unchanged. That also happens if the client has left.
 *
 *     call->audit = AUDIT_BEGIN(call, "queue.clear", {"queue", queue});    in the handler
 *     audit_done(call->audit, messages);                                   in render()
 *
 * Subject, tenant, address and request id come from the request. tests/e2e/control/audit.test.mjs
 * fails for a route that is neither audited nor exempt. */
#ifndef WORKER_AUDIT_H
#define WORKER_AUDIT_H

#include "base/logger.h"
#include "worker/call/admin.h"

/* One operation. It lives as long as its request, which may have several. */
struct audit;

/* `action` is a literal. The fields name the target. Their values, and `pg`, must live as long as
 * the request. A field called "queue" takes a stored name. Never pass a payload or a stored value.
 */
struct audit *audit_open(struct request *r, const struct pg_call *pg, const char *action,
                         bool announced, const struct logger_field *fields, size_t field_count);

/* For an administrative operation. It logs "started" at once, so a killed worker leaves a trace. */
#define AUDIT_BEGIN(call, action, ...)                                                             \
    audit_open((call)->r, &(call)->pg, (action), true, AUDIT_FIELDS(__VA_ARGS__))

/* For a call that applications make all the time. It is logged only if audit_done() is called or
 * the outcome is unknown. */
#define AUDIT_WATCH(call, action, ...)                                                             \
    audit_open((call)->r, &(call)->pg, (action), false, AUDIT_FIELDS(__VA_ARGS__))

#define AUDIT_FIELDS(...)                                                                          \
    (const struct logger_field[]){__VA_ARGS__},                                                    \
        sizeof((const struct logger_field[]){__VA_ARGS__}) / sizeof(struct logger_field)

/* The functions that take `audit` do nothing if `audit` is NULL. */

/* Adds a field that only the result tells, such as "changes". The value is copied. A record has
 * room for eight fields in all. */
void audit_field(struct audit *audit, const char *name, struct slice value);
void audit_number(struct audit *audit, const char *name, int64_t value);

/* A step of the operation has committed, and more will follow. */
void audit_step(struct audit *audit, int64_t count);

/* The change has committed. Logs it now, with `count` added to that of the steps. */
void audit_done(struct audit *audit, int64_t count);

/* The change has committed, and a keeper will finish it and log its count. */
void audit_continued(struct audit *audit);

/* Logs the request's open records. The server calls this with the answer. */
void audit_answered(struct request *r, int status);

#endif
