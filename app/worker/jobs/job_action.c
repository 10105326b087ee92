/* Cancelling, running and moving one job. If the job leaves its place between the look-up and the
 * change, as when its timer fires, the call starts again. */
#include "worker/jobs/jobs.h"

#include "base/clock.h"
#include "fcgi/request_input.h"
#include "log/job_id.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "wire/timestamp.h"
#include "wire/uri.h"
#include "worker/access/audit.h"
#include "worker/access/key_guard.h"
#include "worker/jobs/job_find.h"
#include "worker/jobs/job_replay.h"
#include "worker/jobs/job_row.h"

PG_STATEMENT(act_statement, "job_act",
             "select changed, fired, state, ordered"
             " from queen.job_act_v1($3, $1, $2, $4, $5, $6, $7, $8)",
             PG_UUID, PG_TEXT, PG_TEXT, PG_TEXT, PG_UUID, PG_INT8, PG_BOOL, PG_BYTEA);
enum { ACT_CHANGED, ACT_FIRED, ACT_STATE, ACT_ORDERED };

PG_STATEMENT(move_statement, "job_move",
             "select changed, state from queen.job_move_v1($1, $2, $3, $4, $5, $6, $7)", PG_UUID,
             PG_TEXT, PG_TEXT, PG_UUID, PG_INT8, PG_INT8, PG_INT8);
enum { MOVE_CHANGED, MOVE_STATE };

struct job_action {
    struct job_find find;
    bool cancel, move;       /* else run */
    int64_t at_us, delay_us; /* of a move; 0 = not given */
    bool running;            /* cancel it even then */
    /* The job's place. */
    struct slice source;
    struct uuid id;
    int64_t number;
    /* Its address, once it is in the log. */
    struct uuid partition_id;
    int64_t offset;
    bool letter_missed; /* a replay has found no dead letter with a payload */
};

static int action_answer(struct job_action *action, struct slice state, bool changed,
                         struct buf *body)
{
    BUF_PUT_LITERAL(body, "{\"success\":true,");
    job_call_write_names(&action->find.call, body);
    BUF_PUT_LITERAL(body, ",\"transactionId\":");
    json_write_string(body, action->find.transaction_id);
    BUF_PUT_LITERAL(body, ",\"state\":");
    json_write_string(body, state);
    BUF_PUT_LITERAL(body, ",\"changed\":");
    json_write_bool(body, changed);
    buf_putc(body, '}');
    return 200;
}

static int action_refuse(struct slice state, const char *code, const char *why, struct buf *body)
{
    job_call_write_error(body, code, "the job is %.*s%s", SLICE_ARGS(state), why);
    BUF_PUT_LITERAL(body, ",\"state\":");
    json_write_string(body, state);
    buf_putc(body, '}');
    return 409;
}

static int replay_done(struct job_call *call, int64_t replayed, struct buf *body)
{
    struct job_action *action = TABLE_OWNER(call, struct job_action, find.call);
    if (replayed > 0) {
        audit_done(call->admin.audit, 0);
        return action_answer(action, slice_of(job_replay_is_held(call) ? "held" : "ready"), true,
                             body);
    }
    action->letter_missed = true;
    job_call_resolve(&call->admin);
    return 0;
}

static int action_replay(struct job_action *action, struct buf *body)
{
    if (action->letter_missed)
        return action_refuse(SLICE_LITERAL("dead"), "job_unreadable",
                             ", and its dead letter has no payload: it had expired or was damaged",
                             body);
    job_replay_start(&action->find.call, &action->partition_id, action->offset, replay_done);
    return 0;
}

static int act_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    struct job_action *action = TABLE_OWNER(admin, struct job_action, find.call.admin);
    struct slice state = pg_get_bytes_or_empty(r, 0, ACT_STATE);
    bool stale = pg_is_null(r, 0, ACT_CHANGED) || state.n == 0;
    bool changed = !stale && pg_get_int8(r, 0, ACT_CHANGED) > 0;
    bool ready = slice_is(state, "ready");
    if (changed || (!stale && slice_is(state, action->cancel ? "cancelled" : "ready"))) {
        changed |= admin->pg.unsettled;
        if (changed)
            job_call_wake(&action->find.call, !action->cancel && slice_is(action->source, "timer"),
                          pg_get_int8(r, 0, ACT_FIRED));
        audit_done(admin->audit, changed);
        return action_answer(action, state, changed, body);
    }
    if (action->running && pg_get_bool(r, 0, ACT_ORDERED))
        request_warn(admin->r, "running was ignored: it applies only to jobs without a partition");
    bool delayed = slice_is(state, "scheduled") && slice_is(action->source, "log");
    if (!stale && delayed && !action->cancel) {
        request_warn(admin->r, "the job was not run: the queue's delayedProcessing holds it");
        audit_done(admin->audit, 0);
        return action_answer(action, state, false, body);
    }
    if (!stale && (ready || delayed) && pg_get_bool(r, 0, ACT_ORDERED))
        return action_refuse(state, "job_is_ordered",
                             ", but the group reads its partition in order and cannot skip it. "
                             "Seek past it, or move it to the dead letters when it is next",
                             body);
    if (stale || ready || delayed || slice_is(state, "retrying")) {
        job_call_resolve(admin);
        return 0;
    }
    if (!action->cancel && slice_is(state, "dead"))
        return action_replay(action, body);
    return action_refuse(state, "job_state",
                         action->cancel
                             ? "; only a scheduled, ready or retrying job can be cancelled"
                             : "; only a scheduled, retrying or dead job can be run",
                         body);
}

static void act_build(struct pg_job *job, struct pg_params *params)
{
    const struct job_action *action = TABLE_OWNER(job, struct job_action, find.call.admin.pg.job);
    struct txn_hash hash = txn_hash_of(action->find.transaction_id);
    job_call_bind(&action->find.call, params);
    pg_param_text(params, slice_of(action->cancel ? "cancel" : "run"));
    pg_param_text(params, action->source);
    pg_param_uuid(params, &action->id);
    pg_param_int8(params, action->number);
    pg_param_bool(params, action->running);
    pg_param_bytea(params, (struct slice){(const char *)hash.bytes, TXN_HASH_SIZE});
}

static int move_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    struct job_action *action = TABLE_OWNER(admin, struct job_action, find.call.admin);
    struct slice state = pg_get_bytes_or_empty(r, 0, MOVE_STATE);
    if (pg_get_bool(r, 0, MOVE_CHANGED)) {
        job_call_wake(&action->find.call, slice_is(action->source, "timer"), 0);
        audit_done(admin->audit, 1);
        return action_answer(action, state, true, body);
    }
    if (state.n == 0 || slice_is(state, "retrying")) {
        job_call_resolve(admin);
        return 0;
    }
    return action_refuse(state, "job_state",
                         slice_is(state, "scheduled")
                             ? " by the queue's delayedProcessing, so it cannot be moved"
                             : "; only a scheduled, held or retrying job can be moved",
                         body);
}

static void move_build(struct pg_job *job, struct pg_params *params)
{
    const struct job_action *action = TABLE_OWNER(job, struct job_action, find.call.admin.pg.job);
    job_call_bind(&action->find.call, params);
    pg_param_text(params, action->source);
    pg_param_uuid(params, &action->id);
    pg_param_int8(params, action->number);
    pg_param_int8(params, action->at_us);
    pg_param_int8(params, action->delay_us);
}

/* The text of a field of any type, from the body or the query. */
static bool move_read_field(struct json_field field, struct slice *out, struct err *err)
{
    const struct input *input = input_current();
    *out = json_present(*field.out) ? json_prose(*field.out, input->arena) : SLICE_LITERAL("");
    return uri_param_text(input->query, field.name, input->arena, out, err);
}

static bool move_read_time(struct job_action *action, const struct json_field *fields,
                           struct err *err)
{
    const struct admin_call *admin = &action->find.call.admin;
    long long limit = admin->w->settings.timers_max_horizon_s;
    struct json_value number;
    double seconds = 0;
    struct slice delay, at;
    if (!move_read_field(fields[0], &delay, err) || !move_read_field(fields[1], &at, err))
        return false;
    if ((delay.n > 0) == (at.n > 0))
        return err_set(err, "give either delaySeconds or deliverAt");
    if (at.n > 0)
        return timestamp_parse(at, "deliverAt", &action->at_us, err) &&
               ((action->at_us - clock_wall_us()) / 1000000 <= limit ||
                err_set(err, "deliverAt: the limit is %lld s from now", limit));
    if (!json_field_document(delay, &number, NULL) || number.type != JSON_NUMBER ||
        !json_field_number(number, "delaySeconds", request_arena(admin->r), &seconds, err) ||
        seconds > (double)limit)
        return err_set(err, "delaySeconds must be a number up to %lld", limit);
    action->delay_us = seconds > 0 ? (int64_t)(seconds * 1e6) : 0;
    return true;
}

static int action_found(struct job_find *find, const PGresult *r, struct buf *)
{
    struct job_action *action = TABLE_OWNER(find, struct job_action, find);
    struct admin_call *admin = &find->call.admin;
    struct arena *arena = request_arena(admin->r);
    action->source = arena_copy(arena, pg_get_bytes(r, 0, JOB_SOURCE));
    struct slice partition = arena_copy(arena, pg_get_bytes(r, 0, JOB_PARTITION));
    action->id = pg_get_uuid(r, 0, JOB_ID);
    action->number = pg_get_int8(r, 0, JOB_NUMBER);
    if (pg_is_null(r, 0, JOB_PARTITION_ID)) {
        find->call.group = SLICE_LITERAL(""); /* a timer belongs to all groups */
    } else {
        struct uuid id = pg_get_uuid(r, 0, JOB_PARTITION_ID);
        action->partition_id = job_id_partition(&id);
        action->offset = pg_get_int8(r, 0, JOB_OFFSET);
    }
    const char *event = action->move ? "job.move" : "job.run";
    if (admin->audit == NULL)
        admin->audit =
            AUDIT_BEGIN(admin, action->cancel ? "job.cancel" : event, {"queue", find->call.queue},
                        {"group", find->call.group}, {"partition", partition},
                        {"transaction_id", find->transaction_id});
    if (action->move)
        admin_call_next(admin, &move_statement, move_build, move_render);
    else
        admin_call_next(admin, &act_statement, act_build, act_render);
    return 0;
}

static void action_start(const struct route_call *c, bool cancel)
{
    struct job_action *action = arena_zarray(request_arena(c->r), 1, sizeof *action);
    action->cancel = cancel;
    action->find.found = action_found;
    struct json_value running;
    const struct json_field field = {"running", &running};
    if (!job_find_init(&action->find, c, &field, cancel) ||
        (cancel && !job_call_read_bool(&action->find.call, field, &action->running)))
        return;
    if (cancel)
        job_call_resolve(&action->find.call.admin);
    else
        key_guard_await(&action->find.call.admin, job_call_resolve);
}

void job_handle_cancel(const struct route_call *c)
{
    action_start(c, true);
}

void job_handle_move(const struct route_call *c)
{
    struct job_action *action = arena_zarray(request_arena(c->r), 1, sizeof *action);
    action->move = true;
    action->find.found = action_found;
    struct err err;
    struct json_value values[2];
    const struct json_field fields[] = {{"delaySeconds", &values[0]}, {"deliverAt", &values[1]}};
    if (!job_find_init(&action->find, c, fields, 2))
        return;
    if (move_read_time(action, fields, &err))
        job_call_resolve(&action->find.call.admin);
    else
        request_answer_error(c->r, 400, "%s", err.text);
}

void job_handle_run(const struct route_call *c)
{
    action_start(c, false);
}
