/* POST /api/v1/jobs/:queue/:transactionId/progress. The lease finds the job and its group. */
#include "worker/access/grant_guard.h"
#include "worker/jobs/jobs.h"

#include "fcgi/request_input.h"
#include "wire/json_write.h"
#include "worker/access/key_guard.h"
#include "worker/core/payload.h"
#include "worker/jobs/job_find.h"

enum { PROGRESS_MAX_BYTES = 1024 };

PG_STATEMENT(progress_statement, "job_progress",
             "select queen.job_progress_v1($1, $2, $3, $4, nullif($5, -1), $6)", PG_TEXT, PG_TEXT,
             PG_TEXT, PG_BYTEA, PG_INT8, PG_BYTEA);

struct job_progress {
    struct job_find find;
    struct slice lease, value;
};

static void progress_build(struct pg_job *job, struct pg_params *params)
{
    const struct job_progress *p = TABLE_OWNER(job, struct job_progress, find.call.admin.pg.job);
    struct txn_hash hash = txn_hash_of(p->find.transaction_id);
    pg_param_text(params, p->find.call.queue);
    pg_param_text(params, p->find.call.asked_group);
    pg_param_text(params, p->lease);
    pg_param_bytea(params, (struct slice){(const char *)hash.bytes, TXN_HASH_SIZE});
    pg_param_int8(params, p->find.offset >= 0 ? p->find.offset : -1);
    pg_param_bytea(params, p->value);
}

static int progress_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    struct slice outcome = pg_get_bytes(r, 0, 0);
    int status = 200;
    if (slice_is(outcome, "lost")) {
        job_call_write_error(
            body, "lease_lost",
            "the lease does not hold this job: it has expired, or the job has ended");
        status = 409;
    } else if (slice_is(outcome, "ambiguous")) {
        job_call_write_error(body, "offset_required",
                             "offset is required, because the lease holds several old jobs");
        status = 400;
    } else {
        if (slice_is(outcome, "ordered"))
            request_ignore(admin->r,
                           "progress was ignored: it applies only to jobs without a partition");
        if (!request_input_accept(admin->r))
            return 0;
        BUF_PUT_LITERAL(body, "{\"success\":true,\"stored\":");
        json_write_bool(body, slice_is(outcome, "stored"));
    }
    buf_putc(body, '}');
    return status;
}

static void progress_start(struct admin_call *admin)
{
    struct job_progress *p = TABLE_OWNER(admin, struct job_progress, find.call.admin);
    p->value =
        payload_seal(admin->w, admin->r, p->find.call.queue, p->value, &(struct attributes){0});
    if (!key_guard_refuses(admin->w, admin->r, p->find.call.queue, p->value))
        admin_call_next(admin, &progress_statement, progress_build, progress_render);
}

void job_handle_progress(const struct route_call *c)
{
    if (!grant_guard_admit_consumer(c, NULL))
        return;
    struct job_progress *p = arena_zarray(request_arena(c->r), 1, sizeof *p);
    struct json_value lease, value;
    const struct json_field fields[] = {{"leaseId", &lease}, {"progress", &value}};
    if (!job_find_init(&p->find, c, fields, sizeof fields / sizeof *fields) ||
        !job_call_read_text(&p->find.call, fields[0], &p->lease))
        return;
    p->value = value.raw;
    if (p->lease.n == 0 || p->value.n == 0)
        request_answer_error(c->r, 400, "bad body: %s is required", fields[p->lease.n > 0].name);
    else if (p->value.n > PROGRESS_MAX_BYTES)
        request_answer_error(c->r, 413, "progress has %zu bytes, the limit is %d", p->value.n,
                             PROGRESS_MAX_BYTES);
    else
        key_guard_await(&p->find.call.admin, progress_start);
}
