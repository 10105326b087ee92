/* PUT of a schedule. It reads the schedule first, for two reasons. Applications send their
 * schedules at every start, and one that is unchanged is then neither written nor locked. And the
 * first time of a cron expression must follow the database's clock, not this host's. */
#include "worker/schedules/schedules.h"

#include "base/clock.h"
#include "fcgi/request_input.h"
#include "log/cipher.h"
#include "log/spread.h"
#include "wire/input.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "wire/time_zone.h"
#include "worker/access/audit.h"
#include "worker/access/key_guard.h"
#include "worker/access/size_guard.h"
#include "worker/access/task_guard.h"
#include "worker/admission/message_rate.h"
#include "worker/core/payload.h"
#include "worker/core/queue_list.h"
#include "worker/schedules/schedule_condition.h"
#include "worker/schedules/schedule_definition.h"

PG_STATEMENT(write_statement, "schedule_put",
             "select " SCHEDULE_COLUMNS " from queen.schedule_put_v1($1, $2, nullif($3, ''),"
             " nullif($4, ''), nullif($5, 0), $6, $7, $8, $9, $10, $11, $12)",
             PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT, PG_INT4, PG_TEXT, PG_BYTEA, PG_TIMESTAMPTZ,
             PG_TEXT, PG_TEXT, PG_BOOL, PG_TIMESTAMPTZ);

struct put_call {
    struct admin_call admin;
    struct schedule_definition def;
    struct slice stored; /* its payload and attributes, sealed */
    int64_t same_us;     /* updated_at of a stored schedule with this definition; 0 = none */
    bool created, creates_queue;
};

static struct put_call *put_of(struct admin_call *call)
{
    return TABLE_OWNER(call, struct put_call, admin);
}

/* Two envelopes of one text differ, so the old one is opened. One of an older key is a change. */
static bool put_keeps_message(const struct put_call *put, struct slice stored)
{
    struct worker *w = put->admin.w;
    if (!cipher_is_envelope(put->stored))
        return slice_equal(stored, put->stored);
    struct payload old;
    struct err err;
    struct buf json = {0};
    payload_open(&(struct frame){.payload = stored}, &old);
    bool same = cipher_is_current(w->cipher, stored) && payload_write_json(w, &old, &json, &err) &&
                slice_equal(buf_slice(&json), put->def.json) &&
                slice_equal(old.attributes.headers, put->def.attributes.headers) &&
                slice_equal(old.attributes.producer, put->def.attributes.producer);
    buf_free(&json);
    return same;
}

static bool put_changes_nothing(const struct put_call *put, const PGresult *r)
{
    return slice_equal(pg_get_bytes(r, 0, SCHEDULE_CRON), put->def.cron) &&
           slice_equal(pg_get_bytes(r, 0, SCHEDULE_ZONE), put->def.zone) &&
           pg_get_int4(r, 0, SCHEDULE_EVERY) == put->def.every_s &&
           pg_get_bool(r, 0, SCHEDULE_SKIPS_OVERLAP) == put->def.skips_overlap &&
           slice_equal(pg_get_bytes(r, 0, SCHEDULE_PARTITION), put->def.partition) &&
           put_keeps_message(put, pg_get_bytes(r, 0, SCHEDULE_PAYLOAD));
}

static int put_answer(struct put_call *put, const PGresult *r, bool changed, struct buf *body)
{
    schedule_send_etag(&put->admin, r);
    schedule_write(put->admin.w, r, 0, body);
    time_zone_release();
    BUF_PUT_LITERAL(body, ",\"created\":");
    json_write_bool(body, put->created);
    BUF_PUT_LITERAL(body, ",\"changed\":");
    json_write_bool(body, changed);
    buf_putc(body, '}');
    return 200;
}

static void write_build(struct pg_job *job, struct pg_params *params)
{
    const struct put_call *put = TABLE_OWNER(job, struct put_call, admin.pg.job);
    schedule_bind_path(job, params);
    pg_param_text(params, put->def.cron);
    pg_param_text(params, put->def.zone);
    pg_param_int4(params, (int32_t)put->def.every_s);
    pg_param_text(params, put->def.partition);
    pg_param_bytea(params, put->stored);
    pg_param_int8(params, put->def.first * SECOND_US - CLOCK_PG_EPOCH_US);
    /* After a lost answer, the schedule may have been created by this very call. */
    if (put->admin.pg.unsettled)
        schedule_condition_bind(&put->admin, params);
    else
        schedule_condition_bind_as_seen(&put->admin, !put->created, params);
    pg_param_bool(params, put->def.skips_overlap);
    pg_param_int8(params, put->same_us - CLOCK_PG_EPOCH_US);
}

static int look_render(struct admin_call *call, const PGresult *r, struct buf *body);

static int write_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    if (PQntuples(r) == 0) { /* the first tick has passed, or the schedule has changed */
        admin_call_next(call, schedule_look, schedule_bind_write, look_render);
        return 0;
    }
    schedule_tell_keeper(call->w, r);
    audit_done(call->audit, 1);
    if (put_of(call)->creates_queue)
        request_warn(call->r,
                     INPUT_NOTE "the queue \"%.*s\" did not exist, so this schedule created it; "
                                "if the name is misspelt, delete that queue",
                     INPUT_QUOTE(scope_plain_name(call->text[0])));
    return put_answer(put_of(call), r, true, body);
}

static int look_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    struct put_call *put = put_of(call);
    struct err err;
    if (!pg_get_bool(r, 0, SCHEDULE_MEETS_CONDITIONS))
        return schedule_condition_render_failed(call, r, body);
    put->created = pg_is_null(r, 0, SCHEDULE_KEY);
    put->creates_queue = !pg_get_bool(r, 0, SCHEDULE_HAS_QUEUE);
    if (!put->created && put_changes_nothing(put, r))
        return put_answer(put, r, false, body);
    if (!put->created && schedule_definition_is_stored(&put->def, call, r, 0))
        put->same_us = pg_get_time_us(r, 0, SCHEDULE_UPDATED_AT);
    bool valid = schedule_definition_start(&put->def, schedule_definition_earliest(r, 0), &err);
    time_zone_release();
    if (!valid)
        request_answer_error(call->r, 400, "%s", err.text);
    else if (!message_rate_refuses_schedule(call->r) && !storage_refuses(call->w, call->r))
        admin_call_next(call, &write_statement, write_build, write_render);
    return 0;
}

static void put_start(struct admin_call *call)
{
    struct put_call *put = put_of(call);
    put->stored =
        payload_seal(call->w, call->r, call->text[0], put->def.json, &put->def.attributes);
    if (key_guard_refuses(call->w, call->r, call->text[0], put->stored) ||
        size_guard_refuses(call->w, call->r, call->text[0],
                           &(struct store_message){.payload = put->stored}))
        return;
    if (put->def.skips_overlap && !slice_is(put->def.partition, "Default")) {
        request_input_refuse(call->r, "overlap applies only to jobs without a partition");
        return;
    }
    /* The queue may be configured after its schedule. */
    if (put->def.skips_overlap &&
        queue_list_spread(call->w->spread_queues, call->text[0]) != SPREAD_JOBS)
        request_ignore(call->r, "overlap has no effect until the queue is a job queue");
    call->audit =
        AUDIT_WATCH(call, "schedule.put", {"queue", call->text[0]}, {"key", call->text[1]});
    admin_call_start(call);
}

static void put_await_lists(struct admin_call *call)
{
    key_guard_await(call, put_start);
}

void schedules_handle_put(const struct route_call *c)
{
    struct err err;
    struct put_call *put = arena_zarray(request_arena(c->r), 1, sizeof *put);
    admin_call_init(&put->admin, c->w, c->r, schedule_look, schedule_bind_write);
    put->admin.render = look_render;
    put->admin.fail = schedule_write_fail;
    if (!schedule_read_path(&put->admin, c) || !schedule_condition_read(&put->admin))
        return;
    struct json_value body;
    int status = json_field_document(request_body(c->r), &body, &err)
                     ? schedule_definition_read(&put->def, &put->admin, body, &err)
                     : 400;
    time_zone_release();
    if (status != 0) {
        request_answer_error(c->r, status, "%s", err.text);
        return;
    }
    schedule_definition_warn(&put->def);
    task_guard_await(&put->admin, put->admin.text[0], put_await_lists);
}
