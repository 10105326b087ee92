/* The path of a schedule, and its JSON. */
#include "worker/schedules/schedule_row.h"

#include "wire/json_write.h"
#include "wire/recurrence.h"
#include "worker/core/listing.h"
#include "worker/core/payload.h"
#include "worker/schedules/schedule_condition.h"

enum { TIMES_SHOWN = 3 };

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

/* A tick that is due already is not among the times. */
static void schedule_write_times(const PGresult *r, int row, struct buf *body)
{
    struct recurrence recurrence;
    if (!recurrence_open(&recurrence, pg_get_bytes(r, row, SCHEDULE_CRON),
                         pg_get_bytes(r, row, SCHEDULE_ZONE), pg_get_int4(r, row, SCHEDULE_EVERY),
                         NULL))
        return;
    time_t now = pg_get_time_us(r, row, SCHEDULE_NOW) / SECOND_US;
    time_t at = pg_get_time_us(r, row, SCHEDULE_NEXT_AT) / SECOND_US;
    if (at <= now)
        at = recurrence_next(&recurrence, recurrence_latest(&recurrence, at, now));
    json_write_time(body, at * SECOND_US);
    for (int i = 1; i < TIMES_SHOWN; i++) {
        at = recurrence_next(&recurrence, at);
        buf_putc(body, ',');
        json_write_time(body, at * SECOND_US);
    }
}

void schedule_write(struct worker *w, const PGresult *r, int row, struct buf *body)
{
    BUF_PUT_LITERAL(body, "{\"queue\":");
    json_write_string(body, scope_plain_name(pg_get_bytes(r, row, SCHEDULE_QUEUE)));
    listing_write_text(body, "key", r, row, SCHEDULE_KEY);
    schedule_write_timing(r, row, body);
    listing_write_text(body, "partition", r, row, SCHEDULE_PARTITION);
    schedule_write_message(w, pg_get_bytes(r, row, SCHEDULE_PAYLOAD), body);
    BUF_PUT_LITERAL(body, ",\"next\":[");
    schedule_write_times(r, row, body);
    buf_putc(body, ']');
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
