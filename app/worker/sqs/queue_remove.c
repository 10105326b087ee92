/* PurgeQueue and DeleteQueue. Each is its native call, with steps of its own before it. */
#include "worker/sqs/queue_actions.h"

#include "worker/access/audit.h"
#include "worker/control/queue_admin.h"
#include "worker/control/resources.h"
#include "worker/sqs/address.h"
#include "worker/sqs/answer.h"
#include "worker/sqs/queue.h"
#include "worker/sqs/queue_call.h"

PG_STATEMENT(purge_statement, "sqs_queue_purge",
             "select deleted, next, began from queen.sqs_queue_purge_v1($1, $2, $3)", PG_TEXT,
             PG_TEXT, PG_TEXT);
PG_STATEMENT(close_statement, "sqs_queue_close", "select queen.sqs_queue_close_v1($1)", PG_TEXT);

/* The request's state. The first steps run on the native call, so they share its audit record. */
struct removal {
    struct admin_call native;  /* as it was before them */
    struct slice after, began; /* of a purge */
};

static void removal_build(struct pg_job *job, struct pg_params *params)
{
    const struct admin_call *admin = TABLE_OWNER(job, struct admin_call, pg.job);
    const struct removal *removal = request_state(admin->r);
    pg_param_text(params, admin->text[0]);
    if (job->statement == &purge_statement) {
        pg_param_text(params, removal->after);
        pg_param_text(params, removal->began);
    }
}

static void removal_answer(struct admin_call *admin, int status, struct buf *)
{
    if (status == 200)
        sqs_answer(sqs_call_of(admin->r), NULL);
    else
        sqs_refuse_missing_queue(sqs_call_of(admin->r));
}

static void removal_start(struct admin_call *admin, const struct pg_statement *first,
                          int (*render)(struct admin_call *, const PGresult *, struct buf *))
{
    struct removal *removal = arena_alloc(request_arena(admin->r), sizeof *removal);
    *removal = (struct removal){*admin, SLICE_LITERAL(""), SLICE_LITERAL("")};
    request_set_state(admin->r, removal);
    admin->answer = removal_answer;
    admin_call_next(admin, first, removal_build, render);
}

static void removal_go_native(struct admin_call *admin)
{
    const struct removal *removal = request_state(admin->r);
    admin->pg.job.statement = removal->native.pg.job.statement;
    admin->pg.job.build = removal->native.pg.job.build;
    admin->render = removal->native.render;
    admin_call_step(admin);
}

static int purge_render(struct admin_call *admin, const PGresult *r, struct buf *)
{
    if (pg_is_null(r, 0, 0))
        return 404;
    audit_step(admin->audit, pg_get_int8(r, 0, 0));
    if (pg_is_null(r, 0, 1)) {
        removal_go_native(admin);
        return 0;
    }
    struct removal *removal = request_state(admin->r);
    removal->after = arena_copy(request_arena(admin->r), pg_get_bytes(r, 0, 1));
    removal->began = arena_copy(request_arena(admin->r), pg_get_bytes(r, 0, 2));
    admin_call_step(admin);
    return 0;
}

void sqs_purge_queue(struct sqs_call *call)
{
    if (sqs_queue_pick(call, &(struct json_field){"QueueUrl", NULL}, 1))
        removal_start(queue_clear_call(call->w, call->r, call->queue->stored), &purge_statement,
                      purge_render);
}

/* A send or a receive would create the queue again, so no worker may still believe in it. */
static int close_render(struct admin_call *admin, const PGresult *r, struct buf *)
{
    if (pg_is_null(r, 0, 0))
        return 404;
    sqs_queue_forget(admin->text[0]);
    sqs_queue_await_workers(admin, removal_go_native);
    return 0;
}

/* It does not use sqs_queue_find(), because a repeat must find a queue that is only closed. */
void sqs_delete_queue(struct sqs_call *call)
{
    struct sqs_fault fault;
    struct slice stored = {0};
    if (!sqs_read_queue(call, &stored, &fault))
        sqs_refuse(call, &fault);
    else if (sqs_queue_pick(call, &(struct json_field){"QueueUrl", NULL}, 1))
        removal_start(queue_delete_call(call->w, call->r, stored), &close_statement, close_render);
}
