/* POST /api/v1/lease/:leaseId/extend: parses, calls and renders. */
#include "worker/ack/renew_route.h"

#include "base/clock.h"
#include "fcgi/request_input.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "worker/ack/renew_call.h"
#include "worker/call/admin.h"

enum { EXTEND_DEFAULT_S = 60 };

static void lease_write_jobs(struct buf *body, struct slice ids)
{
    BUF_PUT_LITERAL(body, ",\"jobs\":");
    for (size_t at = 0; at < ids.n; at += sizeof(struct uuid)) {
        struct uuid id;
        memcpy(&id, ids.p + at, sizeof id);
        buf_putc(body, at == 0 ? '[' : ',');
        json_write_uuid(body, &id);
    }
    buf_putc(body, ']');
}

static void lease_answer_renewed(const struct renew_call *call)
{
    static const char *const keys[] = {"newExpiresAt", "expiresAt", "lease_expires_at"};
    char expires[CLOCK_ISO_SIZE];
    struct buf body = {0};
    bool renewed = call->outcome == RENEW_DONE;
    if (renewed)
        clock_iso_utc(call->expires_us, expires);
    BUF_PUT_LITERAL(&body, "{\"leaseId\":");
    json_write_string(&body, call->lease_id);
    BUF_PUT_LITERAL(&body, ",\"success\":");
    json_write_bool(&body, renewed);
    BUF_PUT_LITERAL(&body, ",\"renewed\":");
    buf_put_int(&body, call->renewed);
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        if (renewed)
            buf_printf(&body, ",\"%s\":\"%s\"", keys[i], expires);
        else
            buf_printf(&body, ",\"%s\":null", keys[i]);
    }
    if (call->job_ids.n > 0)
        lease_write_jobs(&body, call->job_ids);
    buf_putc(&body, '}');
    request_answer(call->r, 200, NULL, (struct slice){0}, &body);
}

static void lease_answer(struct renew_call *call)
{
    switch (call->outcome) {
    case RENEW_DONE:
    case RENEW_LEASE_GONE:
        lease_answer_renewed(call);
        break;
    case RENEW_UNKNOWN:
        admin_answer_unknown(call->r);
        break;
    case RENEW_DATABASE_AWAY:
        admin_answer_away(call->r);
        break;
    case RENEW_DISK_FULL:
        storage_answer_full(call->r);
        break;
    case RENEW_FAILED:
        request_answer_error(call->r, 500, "database error %.*s", SLICE_WHOLE(call->sqlstate));
        break;
    }
}

static int64_t lease_round_up(double seconds)
{
    if (seconds > INT32_MAX || seconds < INT32_MIN)
        return seconds > 0 ? INT32_MAX : INT32_MIN;
    int64_t whole = (int64_t)seconds;
    return whole + ((double)whole < seconds);
}

/* A body that is no JSON object gives the default, as in Queen MQ, unless it has another encoding.
 */
static bool lease_seconds(struct request *r, int64_t *out, struct err *err)
{
    struct json_value seconds;
    const struct json_field fields[] = {{"seconds", &seconds}};
    double wanted = EXTEND_DEFAULT_S;
    if (!json_field_optional_body(request_body(r), JSON_FIELDS(fields), err)) {
        if (json_field_foreign_encoding(request_body(r)) != NULL)
            return false;
        input_ignore("the body was ignored, and seconds is %d: %s", EXTEND_DEFAULT_S, err->text);
    } else if (!json_field_number(seconds, "seconds", request_arena(r), &wanted, err)) {
        return false;
    }
    *out = input_cap("seconds", lease_round_up(wanted), 1, RENEW_MAX_SECONDS);
    return true;
}

void lease_handle_extend(const struct route_call *c)
{
    struct err err;
    int64_t seconds;
    if (!lease_seconds(c->r, &seconds, &err)) {
        request_answer_error(c->r, 400, "bad body: %s", err.text);
        return;
    }
    if (!request_input_accept(c->r))
        return;
    struct renew_call *call = arena_alloc(request_arena(c->r), sizeof *call);
    *call = (struct renew_call){.w = c->w,
                                .r = c->r,
                                .lease_id = c->names[0],
                                .seconds = (int32_t)seconds,
                                .done = lease_answer};
    renew_call_start(call);
}
