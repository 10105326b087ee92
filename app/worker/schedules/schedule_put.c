/* PUT of a schedule. It reads the schedule first, for two reasons. Applications send their
 * schedules at every start, and one that is unchanged is then neither written nor locked. And the
 * first time of a cron expression must follow the database's clock, not this host's. */
#include "worker/schedules/schedules.h"

#include "base/clock.h"
#include "log/cipher.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "wire/recurrence.h"
#include "wire/time_zone.h"
#include "wire/utf8.h"
#include "worker/access/audit.h"
#include "worker/access/key_guard.h"
#include "worker/core/payload.h"
#include "worker/core/refusal.h"
#include "worker/schedules/schedule_condition.h"
#include "worker/schedules/schedule_row.h"

enum { EVERY_MAX_S = 3650 * DAY_SECONDS };

PG_STATEMENT(write_statement, "schedule_put",
             "select " SCHEDULE_COLUMNS " from queen.schedule_put_v1($1, $2, nullif($3, ''),"
             " nullif($4, ''), nullif($5, 0), $6, $7, $8, $9, $10, $11)",
             PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT, PG_INT4, PG_TEXT, PG_BYTEA, PG_TIMESTAMPTZ,
             PG_TEXT, PG_TEXT, PG_INT4);

struct put_call {
    struct admin_call admin;
    struct slice cron, zone; /* empty with every_s */
    int64_t every_s;         /* 0 with cron */
    int syntax;              /* of cron */
    struct slice partition, json;
    struct attributes attributes;
    struct slice stored; /* json and attributes, sealed */
    time_t first;        /* the first tick, if the timing is new */
    bool created;
};

static struct put_call *put_of(struct admin_call *call)
{
    return TABLE_OWNER(call, struct put_call, admin);
}

/* Also checks the expression and the zone. */
static bool put_find_first(struct put_call *put, time_t after, struct err *err)
{
    struct recurrence recurrence;
    bool valid = recurrence_open(&recurrence, put->cron, put->zone, put->every_s, err);
    if (valid) {
        put->first = recurrence_next(&recurrence, after);
        put->syntax = put->every_s > 0 ? CRON_SYNTAX_PLAIN : recurrence.cron.syntax;
    }
    time_zone_release();
    return valid;
}

static bool put_read_timing(struct put_call *put, struct json_value cron, struct json_value zone,
                            struct json_value every, struct err *err)
{
    struct arena *arena = request_arena(put->admin.r);
    if (json_present(cron) == json_present(every))
        return err_set(err, "cron or everySeconds is required, but not both");
    if (json_present(every)) {
        if (json_present(zone))
            input_warn("timezone applies only to cron and was ignored");
        put->cron = put->zone = SLICE_LITERAL("");
        return json_field_range(every, "everySeconds", 1, EVERY_MAX_S, &put->every_s, err);
    }
    put->zone = SLICE_LITERAL("UTC");
    if (!json_field_text(cron, "cron", arena, &put->cron, err) ||
        !json_field_text(zone, "timezone", arena, &put->zone, err))
        return false;
    put->cron = utf8_plain_spaces(put->cron, arena_alloc(arena, put->cron.n + 1));
    put->zone = slice_trim(utf8_plain_spaces(put->zone, arena_alloc(arena, put->zone.n + 1)));
    time_t now = clock_wall_us() / SECOND_US;
    if (!put_find_first(put, now, err))
        return false;
    time_zone_warn_all_year("timezone", put->zone, now);
    return true;
}

/* Returns 0, or the HTTP status with err. */
static int put_read_body(struct put_call *put, struct err *err)
{
    struct request *r = put->admin.r;
    struct json_value cron, zone, every, payload, partition, headers;
    const struct json_field fields[] = {{"cron", &cron},           {"timezone", &zone},
                                        {"everySeconds", &every},  {"payload", &payload},
                                        {"partition", &partition}, {"headers", &headers}};
    size_t limit = (size_t)put->admin.w->settings.timers_max_payload_bytes;
    put->partition = SLICE_LITERAL("Default");
    if (!json_field_body(request_body(r), JSON_FIELDS(fields), err) ||
        !put_read_timing(put, cron, zone, every, err) ||
        !json_field_text(partition, "partition", request_arena(r), &put->partition, err))
        return 400;
    if (payload.type == JSON_ABSENT) {
        (void)err_set(err, "payload is required");
        return 400;
    }
    if (payload.raw.n > limit) {
        (void)err_set(err, "payload has %zu bytes, the limit is %zu", payload.raw.n, limit);
        return 413;
    }
    put->json = payload.raw;
    put->attributes = payload_read_attributes(r, (struct json_value){.type = JSON_ABSENT}, headers);
    return name_check("partition", put->partition, err);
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
                slice_equal(buf_slice(&json), put->json) &&
                slice_equal(old.attributes.headers, put->attributes.headers) &&
                slice_equal(old.attributes.producer, put->attributes.producer);
    buf_free(&json);
    return same;
}

static bool put_changes_nothing(const struct put_call *put, const PGresult *r)
{
    return slice_equal(pg_get_bytes(r, 0, SCHEDULE_CRON), put->cron) &&
           slice_equal(pg_get_bytes(r, 0, SCHEDULE_ZONE), put->zone) &&
           pg_get_int4(r, 0, SCHEDULE_EVERY) == put->every_s &&
           slice_equal(pg_get_bytes(r, 0, SCHEDULE_PARTITION), put->partition) &&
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
    pg_param_text(params, put->cron);
    pg_param_text(params, put->zone);
    pg_param_int4(params, (int32_t)put->every_s);
    pg_param_text(params, put->partition);
    pg_param_bytea(params, put->stored);
    pg_param_int8(params, put->first * SECOND_US - CLOCK_PG_EPOCH_US);
    /* After a lost answer, the schedule may have been created by this very call. */
    if (put->admin.pg.unsettled)
        schedule_condition_bind(&put->admin, params);
    else
        schedule_condition_bind_as_seen(&put->admin, !put->created, params);
    pg_param_int4(params, put->syntax);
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
    return put_answer(put_of(call), r, true, body);
}

static int look_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    struct put_call *put = put_of(call);
    struct err err;
    if (!pg_get_bool(r, 0, SCHEDULE_MEETS_CONDITIONS))
        return schedule_condition_render_failed(call, r, body);
    put->created = pg_is_null(r, 0, SCHEDULE_KEY);
    if (!put->created && put_changes_nothing(put, r))
        return put_answer(put, r, false, body);
    int64_t after_us = pg_get_time_us(r, 0, SCHEDULE_NOW);
    if (!pg_is_null(r, 0, SCHEDULE_LAST_TICK_AT) &&
        pg_get_time_us(r, 0, SCHEDULE_LAST_TICK_AT) > after_us)
        after_us = pg_get_time_us(r, 0, SCHEDULE_LAST_TICK_AT); /* the clock was set back */
    if (!put_find_first(put, after_us / SECOND_US, &err))
        request_answer_error(call->r, 400, "%s", err.text);
    else if (!storage_refuses(call->w, call->r))
        admin_call_next(call, &write_statement, write_build, write_render);
    return 0;
}

static void put_fail(struct admin_call *call, const struct pg_outcome *outcome)
{
    struct refusal refusal;
    if (outcome->status != PG_REFUSED || strcmp(outcome->sqlstate, "QS001") != 0) {
        admin_call_fail(call, outcome);
        return;
    }
    refusal_from_outcome(&refusal, "timers", outcome, call->pg.unsettled);
    refusal_answer(call->r, &refusal);
}

static void put_start(struct admin_call *call)
{
    struct put_call *put = put_of(call);
    put->stored =
        payload_seal(call->w, request_arena(call->r), call->text[0], put->json, &put->attributes);
    if (key_guard_refuses(call->w, call->r, call->text[0], put->stored))
        return;
    call->audit =
        AUDIT_WATCH(call, "schedule.put", {"queue", call->text[0]}, {"key", call->text[1]});
    admin_call_start(call);
}

void schedules_handle_put(const struct route_call *c)
{
    struct err err;
    struct put_call *put = arena_zarray(request_arena(c->r), 1, sizeof *put);
    admin_call_init(&put->admin, c->w, c->r, schedule_look, schedule_bind_write);
    put->admin.render = look_render;
    put->admin.fail = put_fail;
    if (!schedule_read_path(&put->admin, c) || !schedule_condition_read(&put->admin))
        return;
    int status = put_read_body(put, &err);
    if (status != 0)
        request_answer_error(c->r, status, "%s", err.text);
    else
        key_guard_await(&put->admin, put_start);
}
