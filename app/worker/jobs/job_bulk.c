/* POST /api/v1/jobs/:queue: cancels or runs all jobs in a state. Each step commits by itself, so no
 * cursor is held for long. */
#include "worker/jobs/jobs.h"

#include "wire/json_write.h"
#include "worker/access/audit.h"
#include "worker/access/change_guard.h"
#include "worker/access/key_guard.h"
#include "worker/jobs/job_replay.h"

PG_STATEMENT(plan_statement, "job_plan",
             "select jobs, skipped, queen.job_cutoff_v1($1, $3)"
             " from queen.job_plan_v1($1, $2, $3, $4, $5)",
             PG_UUID, PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT);
enum { PLAN_JOBS, PLAN_SKIPPED, PLAN_CUTOFF };

PG_STATEMENT(step_statement, "job_step",
             "select changed, fired, id, number, p_began"
             " from queen.job_step_v1($3, $1, $2, $4, $5, $6, $7, $8)",
             PG_UUID, PG_TEXT, PG_TEXT, PG_TEXT, PG_UUID, PG_INT8, PG_INT8, PG_TEXT);
enum { STEP_CHANGED, STEP_FIRED, STEP_ID, STEP_NUMBER, STEP_BEGAN };

struct job_bulk {
    struct job_call call;
    struct slice action, state;
    bool dry_run;
    int64_t count, skipped;
    int64_t cutoff; /* job_cutoff_v1; INT64_MAX = none yet */
    bool begun;     /* a step has set the members below */
    struct uuid id;
    int64_t number;
};

static bool bulk_is_of_timers(const struct job_bulk *bulk)
{
    return slice_is(bulk->state, "scheduled") || slice_is(bulk->state, "held");
}

/* A timer belongs to all groups. */
static struct slice bulk_shown_group(const struct job_bulk *bulk)
{
    return bulk_is_of_timers(bulk) ? SLICE_LITERAL("") : bulk->call.group;
}

static int bulk_answer(struct job_call *call, int64_t count, struct buf *body)
{
    const struct job_bulk *bulk = TABLE_OWNER(call, struct job_bulk, call);
    audit_done(call->admin.audit, 0);
    call->group = bulk_shown_group(bulk);
    BUF_PUT_LITERAL(body, "{\"success\":true,");
    job_call_write_names(call, body);
    buf_printf(body,
               ",\"action\":\"%.*s\",\"state\":\"%.*s\",\"dryRun\":", SLICE_ARGS(bulk->action),
               SLICE_ARGS(bulk->state));
    json_write_bool(body, bulk->dry_run);
    if (bulk->dry_run && !slice_is(bulk->state, "dead"))
        buf_printf(body, ",\"cutoff\":%lld", (long long)bulk->cutoff);
    buf_printf(body, ",\"count\":%lld,\"skipped\":%lld}", (long long)count,
               (long long)bulk->skipped);
    return 200;
}

static void step_build(struct pg_job *job, struct pg_params *params)
{
    const struct job_bulk *bulk = TABLE_OWNER(job, struct job_bulk, call.admin.pg.job);
    job_call_bind(&bulk->call, params);
    pg_param_text(params, bulk->action);
    pg_param_text(params, bulk->state);
    if (bulk->begun) {
        pg_param_uuid(params, &bulk->id);
        pg_param_int8(params, bulk->number);
    } else {
        pg_param_null(params);
        pg_param_null(params);
    }
    pg_param_int8(params, bulk->cutoff);
    pg_param_text(params, bulk->call.cause);
}

static int step_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    struct job_bulk *bulk = TABLE_OWNER(admin, struct job_bulk, call.admin);
    if (pg_is_null(r, 0, STEP_CHANGED)) {
        bulk->begun = false;
        job_call_resolve(admin);
        return 0;
    }
    int64_t changed = pg_get_int8(r, 0, STEP_CHANGED);
    bulk->count += changed;
    audit_step(admin->audit, changed);
    if (changed > 0 || admin->pg.unsettled)
        job_call_wake(&bulk->call, bulk_is_of_timers(bulk), pg_get_int8(r, 0, STEP_FIRED));
    if (pg_is_null(r, 0, STEP_ID))
        return bulk_answer(&bulk->call, bulk->count, body);
    bulk->begun = true;
    bulk->id = pg_get_uuid(r, 0, STEP_ID);
    bulk->number = pg_get_int8(r, 0, STEP_NUMBER);
    bulk->cutoff = pg_get_int8(r, 0, STEP_BEGAN);
    admin_call_step(admin);
    return 0;
}

static void plan_build(struct pg_job *job, struct pg_params *params)
{
    const struct job_bulk *bulk = TABLE_OWNER(job, struct job_bulk, call.admin.pg.job);
    job_call_bind(&bulk->call, params);
    pg_param_text(params, bulk->state);
    pg_param_text(params, bulk->action);
    pg_param_text(params, bulk->call.cause);
}

static int plan_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    struct job_bulk *bulk = TABLE_OWNER(admin, struct job_bulk, call.admin);
    bulk->skipped = pg_get_int8(r, 0, PLAN_SKIPPED);
    if (bulk->dry_run) {
        bulk->cutoff = pg_get_int8(r, 0, PLAN_CUTOFF);
        return bulk_answer(&bulk->call, pg_get_int8(r, 0, PLAN_JOBS), body);
    }
    if (admin->audit == NULL)
        admin->audit = AUDIT_BEGIN(admin, slice_is(bulk->action, "run") ? "job.run" : "job.cancel",
                                   {"queue", bulk->call.queue}, {"group", bulk_shown_group(bulk)},
                                   {"state", bulk->state}, {"cause", bulk->call.cause});
    if (slice_is(bulk->state, "dead"))
        job_replay_start(&bulk->call, NULL, 0, bulk_answer);
    else
        admin_call_next(admin, &step_statement, step_build, step_render);
    return 0;
}

static int bulk_resolved(struct job_call *call, struct buf *body)
{
    const struct job_bulk *bulk = TABLE_OWNER(call, struct job_bulk, call);
    if (call->ambiguous && !bulk_is_of_timers(bulk))
        return job_call_refuse_ambiguous(call, body);
    admin_call_next(&call->admin, &plan_statement, plan_build, plan_render);
    return 0;
}

static bool bulk_check(const struct job_bulk *bulk, struct err *err)
{
    bool run = slice_is(bulk->action, "run");
    const char *third = run ? "dead" : "ready";
    if (!run && !slice_is(bulk->action, "cancel"))
        return err_set(err, "action must be run or cancel");
    if (bulk->call.cause.n > 0 && !slice_is(bulk->state, "dead") &&
        !slice_is(bulk->state, "retrying"))
        return err_set(err, "cause needs the state dead or retrying");
    if (bulk->cutoff < -1)
        return err_set(err, "cutoff must be the number that a dry run has answered");
    if (bulk->cutoff != INT64_MAX && (bulk->dry_run || slice_is(bulk->state, "dead")))
        return err_set(err, "cutoff cannot be used in a dry run, or with the state dead");
    return bulk_is_of_timers(bulk) || slice_is(bulk->state, "retrying") ||
           slice_is(bulk->state, third) ||
           err_set(err, "state must be scheduled, retrying or %s for the action %.*s, or held",
                   third, SLICE_ARGS(bulk->action));
}

void jobs_handle_bulk(const struct route_call *c)
{
    struct job_bulk *bulk = arena_zarray(request_arena(c->r), 1, sizeof *bulk);
    struct err err;
    struct json_value action, state, dry_run, cutoff, cause;
    const struct json_field fields[] = {{"action", &action},
                                        {"state", &state},
                                        {"dryRun", &dry_run},
                                        {"cutoff", &cutoff},
                                        {"cause", &cause}};
    bulk->cutoff = INT64_MAX;
    bulk->call.resolved = bulk_resolved;
    if (!job_call_init(&bulk->call, c, fields, sizeof fields / sizeof *fields) ||
        !job_call_read_text(&bulk->call, fields[0], &bulk->action) ||
        !job_call_read_text(&bulk->call, fields[1], &bulk->state) ||
        !job_call_read_int(&bulk->call, fields[3], &bulk->cutoff) ||
        !job_call_read_text(&bulk->call, fields[4], &bulk->call.cause))
        return;
    if (!change_guard_read_dry_run(dry_run, &bulk->dry_run, &err) || !bulk_check(bulk, &err))
        request_answer_error(c->r, 400, "%s", err.text);
    else if (slice_is(bulk->state, "dead"))
        key_guard_await(&bulk->call.admin, job_call_resolve);
    else
        job_call_resolve(&bulk->call.admin);
}
