/* POST /api/v1/lease/:leaseId/extend (contract 1, section 4; seed "Ack internals", lease renewal).
 */
#include "worker/ack/lease.h"

#include "worker/call/admin.h"

#include "base/clock.h"
#include "shm/lease_index.h"
#include "wire/json_field.h"
#include "wire/json_write.h"

enum { EXTEND_DEFAULT_S = 60, EXTEND_MAX_S = 30 * 86400 };

PG_STATEMENT(renew_statement, "renew",
             "select renewed, expires_at, consumer_group, partition_ids, job_ids"
             " from queen.log_renew_lease_v2($1, $2, $3)",
             PG_TEXT, PG_INT4, PG_UUID_ARRAY);

/* Of a call's texts. The partitions are those in the lease index; empty = unknown. */
enum { TEXT_LEASE, TEXT_PARTITIONS };

static uint64_t lease_key(const struct admin_call *call)
{
    return lease_index_key(call->text[TEXT_LEASE], call->pg.job.scope);
}

static void lease_build(struct pg_job *job, struct pg_params *params)
{
    const struct admin_call *call = TABLE_OWNER(job, struct admin_call, pg.job);
    pg_param_text(params, call->text[TEXT_LEASE]);
    pg_param_int4(params, (int32_t)call->number[0]);
    struct slice ids = call->text[TEXT_PARTITIONS];
    if (ids.n == 0) {
        pg_param_null(params);
        return;
    }
    pg_array_begin(params, PG_UUID);
    for (size_t at = 0; at < ids.n; at += sizeof(struct uuid))
        pg_array_bytes(params, (struct slice){ids.p + at, sizeof(struct uuid)});
    pg_array_end(params);
}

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

static void lease_write(struct buf *body, struct slice lease_id, int32_t renewed,
                        const char *expires /* NULL = none */, struct slice job_ids)
{
    static const char *const keys[] = {"newExpiresAt", "expiresAt", "lease_expires_at"};
    BUF_PUT_LITERAL(body, "{\"leaseId\":");
    json_write_string(body, lease_id);
    BUF_PUT_LITERAL(body, ",\"success\":");
    json_write_bool(body, renewed > 0);
    BUF_PUT_LITERAL(body, ",\"renewed\":");
    buf_put_int(body, renewed);
    for (size_t i = 0; i < sizeof keys / sizeof *keys; i++) {
        if (expires == NULL)
            buf_printf(body, ",\"%s\":null", keys[i]);
        else
            buf_printf(body, ",\"%s\":\"%s\"", keys[i], expires);
    }
    if (job_ids.n > 0)
        lease_write_jobs(body, job_ids);
    buf_putc(body, '}');
}

static int lease_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    char expires[CLOCK_ISO_SIZE];
    int32_t renewed = PQntuples(r) == 0 ? 0 : pg_get_int4(r, 0, 0);
    if (renewed > 0)
        clock_iso_utc(pg_get_time_us(r, 0, 1), expires);
    if (renewed > 0 && call->text[TEXT_PARTITIONS].n == 0)
        lease_index_put(call->w->shm, lease_key(call), pg_get_bytes(r, 0, 2),
                        pg_get_bytes(r, 0, 3));
    lease_write(body, call->text[TEXT_LEASE], renewed, renewed > 0 ? expires : NULL,
                renewed > 0 ? pg_get_bytes_or_empty(r, 0, 4) : (struct slice){0});
    return 200;
}

static int64_t lease_round_up(double seconds)
{
    if (seconds > INT32_MAX || seconds < INT32_MIN)
        return seconds > 0 ? INT32_MAX : INT32_MIN;
    int64_t whole = (int64_t)seconds;
    return whole + ((double)whole < seconds);
}

/* A broken body gives the default: after a refusal the lease would expire, and the work would run
 * twice. Only a body in another encoding is an error, as on every route. */
static bool lease_seconds(struct request *r, int64_t *out, struct err *err)
{
    struct json_value seconds;
    const struct json_field fields[] = {{"seconds", &seconds}};
    double wanted = EXTEND_DEFAULT_S;
    if (!json_field_optional_body(request_body(r), JSON_FIELDS(fields), err) ||
        !json_field_number(seconds, "seconds", request_arena(r), &wanted, err)) {
        if (json_field_foreign_encoding(request_body(r)) != NULL)
            return false;
        input_warn("the body was ignored, and seconds is %d: %s", EXTEND_DEFAULT_S, err->text);
    }
    *out = input_clamp("seconds", lease_round_up(wanted), 1, EXTEND_MAX_S);
    return true;
}

void lease_handle_extend(const struct route_call *c)
{
    struct slice lease_id = c->names[0];
    struct uuid id;
    struct err err;
    int64_t seconds;
    if (!lease_seconds(c->r, &seconds, &err)) {
        request_answer_error(c->r, 400, "bad body: %s", err.text);
        return;
    }
    if (!uuid_read(lease_id, &id)) {
        /* Not one of ours, so unknown; the answer is the same as for an expired one. */
        struct buf body = {0};
        lease_write(&body, lease_id, 0, NULL, (struct slice){0});
        request_answer(c->r, 200, NULL, (struct slice){0}, &body);
        return;
    }
    struct admin_call *call = admin_call_new(c->w, c->r, &renew_statement, lease_build);
    call->text[TEXT_LEASE] = lease_id;
    struct buf partitions = {0};
    if (lease_index_find(c->w->shm, lease_key(call), &partitions))
        call->text[TEXT_PARTITIONS] = arena_copy(request_arena(c->r), buf_slice(&partitions));
    buf_free(&partitions);
    call->number[0] = seconds;
    call->render = lease_render;
    admin_call_start(call);
}
