/* Looks up the queue of a task, and refuses the task's request if it is missing. */
#include "worker/access/task_guard.h"

#include "log/spread.h"

PG_STATEMENT(look_statement, "task_queue",
             "select queen.spread_in_effect_v1(q.spread, q.lease_scope) from queen.queues q"
             " where q.name = $1 and not queen.job_queue_is_bare_v1(q)",
             PG_TEXT);

const struct pg_statement *const task_guard_statement = &look_statement;

/* In the request's arena. */
struct task_look {
    struct pg_call pg; /* not the call's own, which holds the route's statement */
    struct admin_call *call;
    struct slice queue;
    void (*start)(struct admin_call *call);
};

enum task_queue task_guard_read(const PGresult *result)
{
    if (PQntuples(result) == 0)
        return TASK_QUEUE_MISSING;
    return pg_get_int4(result, 0, 0) == SPREAD_JOBS ? TASK_QUEUE_OF_JOBS : TASK_QUEUE_ORDERED;
}

void task_guard_answer(struct request *r)
{
    struct buf body = {0};
    buf_printf(&body, "{\"error\":\"%s\",\"code\":\"%s\"}", TASK_NO_QUEUE_TEXT, TASK_NO_QUEUE_CODE);
    request_answer(r, 404, NULL, (struct slice){0}, &body);
}

void task_guard_answer_mixed(struct request *r)
{
    request_answer_error(r, 400, "a request with the header Queen-Task may write to only 1 queue");
}

static void task_look_build(struct pg_job *job, struct pg_params *params)
{
    pg_param_text(params, TABLE_OWNER(job, struct task_look, pg.job)->queue);
}

static void task_look_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    const struct task_look *look = TABLE_OWNER(job, struct task_look, pg.job);
    struct admin_call *call = look->call;
    if (outcome->status != PG_DONE)
        (call->fail != NULL ? call->fail : admin_call_fail)(call, outcome);
    else if (task_guard_read(outcome->result) == TASK_QUEUE_MISSING)
        task_guard_answer(call->r);
    else
        look->start(call);
}

void task_guard_await(struct admin_call *call, struct slice queue,
                      void (*start)(struct admin_call *call))
{
    if (!request_is_of_task(call->r)) {
        start(call);
        return;
    }
    struct task_look *look = arena_alloc(request_arena(call->r), sizeof *look);
    *look = (struct task_look){.call = call, .queue = queue, .start = start};
    pg_call_init(&look->pg, call->w->loop, call->pg.lane, call->pg.job.deadline_ms);
    look->pg.reads = true;
    pg_call_run(&look->pg, task_guard_statement, task_look_build, task_look_done);
}
