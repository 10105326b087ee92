/* Renews a lease with log_renew_lease_v2. The lease index saves it the search for the partitions.
 */
#include "worker/ack/renew_call.h"

#include "base/logger.h"
#include "pg/result.h"
#include "shm/lease_index.h"
#include "worker/admission/admission.h"

PG_STATEMENT(renew_statement, "renew",
             "select renewed, expires_at, consumer_group, partition_ids, job_ids"
             " from queen.log_renew_lease_v2($1, $2, $3)",
             PG_TEXT, PG_INT4, PG_UUID_ARRAY);
enum { COLUMN_RENEWED, COLUMN_EXPIRES, COLUMN_GROUP, COLUMN_PARTITIONS, COLUMN_JOBS };

static uint64_t renew_key(const struct renew_call *call)
{
    return lease_index_key(call->lease_id, call->pg.job.scope);
}

static void renew_build(struct pg_job *job, struct pg_params *params)
{
    const struct renew_call *call = TABLE_OWNER(job, struct renew_call, pg.job);
    pg_param_text(params, call->lease_id);
    pg_param_int4(params, call->seconds);
    if (call->partitions.n == 0) {
        pg_param_null(params);
        return;
    }
    pg_array_begin(params, PG_UUID);
    for (size_t at = 0; at < call->partitions.n; at += sizeof(struct uuid))
        pg_array_bytes(params, (struct slice){call->partitions.p + at, sizeof(struct uuid)});
    pg_array_end(params);
}

static enum renew_outcome renew_read(struct renew_call *call, const PGresult *r)
{
    call->renewed = PQntuples(r) == 0 ? 0 : pg_get_int4(r, 0, COLUMN_RENEWED);
    if (call->renewed == 0)
        return RENEW_LEASE_GONE;
    call->expires_us = pg_get_time_us(r, 0, COLUMN_EXPIRES);
    call->job_ids = pg_get_bytes_or_empty(r, 0, COLUMN_JOBS);
    if (call->partitions.n == 0)
        lease_index_put(call->w->shm, renew_key(call), pg_get_bytes(r, 0, COLUMN_GROUP),
                        pg_get_bytes(r, 0, COLUMN_PARTITIONS));
    return RENEW_DONE;
}

static enum renew_outcome renew_failure(struct renew_call *call, const struct pg_outcome *outcome)
{
    if (storage_stopped(call->w, outcome, call->pg.unsettled))
        return RENEW_DISK_FULL;
    if (call->pg.unsettled)
        return RENEW_UNKNOWN;
    if (outcome->status != PG_REFUSED)
        return RENEW_DATABASE_AWAY;
    logger_error("ack", "%s failed: %s %s", renew_statement.name, outcome->sqlstate, outcome->text);
    call->sqlstate = slice_of(outcome->sqlstate);
    return RENEW_FAILED;
}

static void renew_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct renew_call *call = TABLE_OWNER(job, struct renew_call, pg.job);
    call->outcome = outcome->status == PG_DONE ? renew_read(call, outcome->result)
                                               : renew_failure(call, outcome);
    call->done(call);
}

void renew_call_start(struct renew_call *call)
{
    struct uuid id;
    if (!uuid_read(call->lease_id, &id)) {
        call->outcome = RENEW_LEASE_GONE;
        call->done(call);
        return;
    }
    /* Unlike the renewal of a lock, it has no other lane to go to when it is blocked. */
    pg_call_init(&call->pg, call->w->loop, call->w->ack_lane, admission_deadline_ms(call->r));
    call->pg.job.line = PG_LINE_RENEWALS;
    call->pg.job.scope = scope_text(scope_of(call->r));
    struct buf partitions = {0};
    if (lease_index_find(call->w->shm, renew_key(call), &partitions))
        call->partitions = arena_copy(request_arena(call->r), buf_slice(&partitions));
    buf_free(&partitions);
    pg_call_run(&call->pg, &renew_statement, renew_build, renew_done);
}
