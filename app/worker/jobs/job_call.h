/* What all job routes begin with: reading their input, and finding the queue and the group. */
#ifndef WORKER_JOB_CALL_H
#define WORKER_JOB_CALL_H

#include "wire/json.h"
#include "worker/call/admin.h"
#include "worker/core/route_call.h"
#include "worker/timers/outbox_wait.h"

/* Embedded in a zeroed object of the request's arena. Its slices live as long as the request. */
struct job_call {
    struct admin_call admin;
    struct slice queue;       /* the stored name */
    struct slice asked_group; /* empty = the queue's only one */
    struct slice cause;       /* of the dead or retrying jobs to change; empty = any */
    /* Goes on once the members below are set. It returns what render() does. */
    int (*resolved)(struct job_call *call, struct buf *body);
    /* Takes over if the job may be in the outbox. NULL = the call gets 503 and a warning. */
    void (*pending)(struct job_call *call);
    struct uuid queue_id;
    struct slice group;        /* empty if the queue has none, or several */
    bool ambiguous;            /* it has several, which only a scheduled job can do without */
    struct slice groups;       /* their names, as a JSON array */
    struct slice named;        /* the same for a message */
    struct job_replay *replay; /* of job_replay.c */
    struct job_scan *scan;     /* of job_scan.c */
    struct outbox_wait outbox;
};

/* Reads the queue, consumerGroup and the route's other fields. A GET has them in the query. A POST
 * may have them in its body too, and any other input is an error, because it might have been meant
 * to narrow the change. False: refused and answered. */
[[nodiscard]] bool job_call_init(struct job_call *call, const struct route_call *c,
                                 const struct json_field *fields, size_t count);

/* These read a field of job_call_init() from the body or the query. An empty text counts as absent.
 * False: refused and answered. */
[[nodiscard]] bool job_call_read_text(struct job_call *call, struct json_field field,
                                      struct slice *out);
[[nodiscard]] bool job_call_read_int(struct job_call *call, struct json_field field, int64_t *out);
[[nodiscard]] bool job_call_read_bool(struct job_call *call, struct json_field field, bool *out);

/* Waits for the outbox, finds the queue and the group, and calls resolved() unless it refuses the
 * request. It may be called again if what was found has changed. */
void job_call_resolve(struct admin_call *admin);

/* Binds the queue's id and the group. */
void job_call_bind(const struct job_call *call, struct pg_params *params);

/* Writes "queue":...,"consumerGroup":... */
void job_call_write_names(const struct job_call *call, struct buf *body);

/* Writes {"error":...,"code":... and leaves the object open. */
void job_call_write_error(struct buf *body, const char *code, const char *fmt, ...)
    PRINTF_LIKE(3, 4);

/* Writes the refusal of an ambiguous call, and returns its status. */
int job_call_refuse_ambiguous(const struct job_call *call, struct buf *body);

/* In place of a 404, if the outbox is not drained. It returns what render() does. */
int job_call_answer_pending(struct job_call *call, struct buf *body);

/* After jobs were made due. `fired` timers are stored already, and the keeper fires the others. */
void job_call_wake(const struct job_call *call, bool timers, int64_t fired);

#endif
