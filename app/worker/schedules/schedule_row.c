/* The path of a schedule, and its JSON. */
#include "worker/schedules/schedule_row.h"

#include "base/clock.h"
#include "pg/sqlstate.h"
#include "wire/json_write.h"
#include "worker/core/listing.h"
#include "worker/core/payload.h"
#include "worker/core/refusal.h"
#include "worker/schedules/schedule_condition.h"
#include "worker/timers/timer_ops.h"

enum { TIMES_SHOWN = 3 };

PG_STATEMENT(look_statement, "schedule_look",
             "select " SCHEDULE_COLUMNS ", queen.schedule_meets_v1(updated_at, $3, $4),"
             " exists (select from queen.queues where queues.name = $1)"
             " from queen.await_standby_v1() left join queen.schedule_get_v1($1, $2) on true",
             PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT);
const struct pg_statement *const schedule_look = &look_statement;

bool schedule_read_path(struct admin_call *call, const struct route_call *c)
{
    struct err err;
    call->text[0] = c->names[0];
    call->text[1] = c->names[1];
    int status = scope_queue(scope_of(c->r), "queue", &call->text[0], &err);
    if (status == 0)
        status = name_check("key", call->text[1], &err);
    if (status != 0)
        request_answer_error(c->r, status, "%s", err.text);
    return status == 0;
}

void schedule_bind_path(struct pg_job *job, struct pg_params *params)
{
    const struct admin_call *call = TABLE_OWNER(job, struct admin_call, pg.job);
    pg_param_text(params, call->text[0]);
    pg_param_text(params, call->text[1]);
}

void schedule_bind_write(struct pg_job *job, struct pg_params *params)
{
    schedule_bind_path(job, params);
    schedule_condition_bind(TABLE_OWNER(job, struct admin_call, pg.job), params);
}

static void schedule_write_timing(const PGresult *r, int row, struct buf *body)
{
    int32_t every_s = pg_get_int4(r, row, SCHEDULE_EVERY);
    if (every_s > 0) {
        buf_printf(body, ",\"cron\":null,\"timezone\":null,\"everySeconds\":%d", (int)every_s);
        return;
    }
    listing_write_text(body, "cron", r, row, SCHEDULE_CRON);
    listing_write_text(body, "timezone", r, row, SCHEDULE_ZONE);
    BUF_PUT_LITERAL(body, ",\"everySeconds\":null");
}

static void schedule_write_message(struct worker *w, struct slice stored, struct buf *body)
{
    struct payload payload;
    struct err err;
    payload_open(&(struct frame){.payload = stored}, &payload);
    BUF_PUT_LITERAL(body, ",\"payload\":");
    if (!payload_write_json(w, &payload, body, &err)) {
        BUF_PUT_LITERAL(body, ",\"decryptionError\":");
        json_write_string(body, slice_of(err.text));
    }
    payload_write_attributes(&payload, SHOW_PRODUCER | SHOW_HEADERS, SHOW_ALL, body);
    BUF_PUT_LITERAL(body, ",\"encrypted\":");
    json_write_bool(body, payload.encrypted);
}

bool schedule_find_next(const PGresult *r, int row, struct recurrence *recurrence, time_t *at,
                        struct err *err)
{
    if (!recurrence_open(recurrence, pg_get_bytes(r, row, SCHEDULE_CRON),
                         pg_get_bytes(r, row, SCHEDULE_ZONE), pg_get_int4(r, row, SCHEDULE_EVERY),
                         err))
        return false;
    time_t now = pg_get_time_us(r, row, SCHEDULE_NOW) / SECOND_US;
    *at = pg_get_time_us(r, row, SCHEDULE_NEXT_AT) / SECOND_US;
    if (*at <= now)
        *at = recurrence_next(recurrence, recurrence_latest(recurrence, *at, now));
    return true;
}

void schedule_tell_keeper(struct worker *w, const PGresult *r)
{
    int64_t wait_us = pg_get_time_us(r, 0, SCHEDULE_NEXT_AT) - pg_get_time_us(r, 0, SCHEDULE_NOW);
    timer_tell_keeper(w, clock_mono_ms() + (uint64_t)(wait_us > 0 ? wait_us / 1000 : 0));
}

void schedule_write_fail(struct admin_call *call, const struct pg_outcome *outcome)
{
    struct refusal refusal;
    if (outcome->status != PG_REFUSED || strcmp(outcome->sqlstate, SQLSTATE_SWITCHED_OFF) != 0) {
        admin_call_fail(call, outcome);
        return;
    }
    refusal_from_outcome(&refusal, "timers", outcome, call->pg.unsettled);
    refusal_answer(call->r, &refusal);
}

int schedule_render_absent(struct buf *body)
{
    BUF_PUT_LITERAL(body, "{\"error\":\"Schedule not found\"}");
    return 404;
}

void schedule_write_names(const PGresult *r, int row, struct buf *body)
{
    BUF_PUT_LITERAL(body, "{\"queue\":");
    json_write_string(body, scope_plain_name(pg_get_bytes(r, row, SCHEDULE_QUEUE)));
    listing_write_text(body, "key", r, row, SCHEDULE_KEY);
}

/* A tick that is due already is not among the times. */
void schedule_write_next(const PGresult *r, int row, bool paused, struct buf *body)
{
    struct recurrence recurrence;
    time_t at;
    BUF_PUT_LITERAL(body, ",\"next\":[");
    if (!paused && schedule_find_next(r, row, &recurrence, &at, NULL)) {
        json_write_time(body, at * SECOND_US);
        for (int i = 1; i < TIMES_SHOWN; i++) {
            at = recurrence_next(&recurrence, at);
            buf_putc(body, ',');
            json_write_time(body, at * SECOND_US);
        }
    }
    buf_putc(body, ']');
}

void schedule_write(struct worker *w, const PGresult *r, int row, struct buf *body)
{
    bool paused = pg_get_bool(r, row, SCHEDULE_PAUSED);
    schedule_write_names(r, row, body);
    schedule_write_timing(r, row, body);
    listing_write_text(body, "partition", r, row, SCHEDULE_PARTITION);
    schedule_write_message(w, pg_get_bytes(r, row, SCHEDULE_PAYLOAD), body);
    if (paused)
        BUF_PUT_LITERAL(body, ",\"paused\":true");
    if (pg_get_bool(r, row, SCHEDULE_SKIPS_OVERLAP)) {
        buf_printf(body, ",\"overlap\":\"skip\",\"skipped\":%lld",
                   (long long)pg_get_int8(r, row, SCHEDULE_SKIPPED));
        listing_write_time(body, "lastSkippedAt", r, row, SCHEDULE_SKIPPED_AT);
        listing_write_text(body, "lastSkipReason", r, row, SCHEDULE_SKIP_REASON);
    }
    if (!pg_is_null(r, row, SCHEDULE_BLOCKED_BY)) {
        BUF_PUT_LITERAL(body, ",\"blockedBy\":");
        buf_put_slice(body, pg_get_bytes(r, row, SCHEDULE_BLOCKED_BY));
    }
    schedule_write_next(r, row, paused, body);
    listing_write_time(body, "lastFiredAt", r, row, SCHEDULE_LAST_TICK_AT);
    if (pg_get_bool(r, row, SCHEDULE_OVERDUE))
        listing_write_time(body, "overdueSince", r, row, SCHEDULE_NEXT_AT);
    else
        BUF_PUT_LITERAL(body, ",\"overdueSince\":null");
    buf_printf(body, ",\"attempts\":%d", (int)pg_get_int4(r, row, SCHEDULE_ATTEMPTS));
    listing_write_text(body, "lastError", r, row, SCHEDULE_LAST_ERROR);
    listing_write_time(body, "createdAt", r, row, SCHEDULE_CREATED_AT);
    listing_write_time(body, "updatedAt", r, row, SCHEDULE_UPDATED_AT);
}
