/* Acks of jobs that the flusher does not take: job_ack_v1 decides each item by itself. */
#include "worker/ack/ack.h"

#include "fcgi/request_input.h"
#include "pg/result.h"
#include "worker/ack/ack_hash_params.h"
#include "worker/ack/ack_letters.h"

PG_STATEMENT(job_statement, "ack_jobs",
             "select ordinal, outcome, queue, case when outcome in ('unknown', 'invalid') then"
             " (select queen.ack_group_warning_v1(queen.job_id_v1($1, $4[1]), $2, array[$3]))"
             " when outcome = 'stale' then (select queen.nack_loss_warning_v1($1, $2, $4, $6)) end"
             " from queen.job_ack_v1($1, $2, $3, $4, $5, $6, $7, $8, $9, $10)",
             PG_UUID, PG_TEXT, PG_TEXT, PG_INT8_ARRAY, PG_BYTEA_ARRAY, PG_TEXT_ARRAY, PG_TEXT_ARRAY,
             PG_INT8_ARRAY, PG_BYTEA_ARRAY, PG_BOOL_ARRAY);
enum { JOB_ORDINAL, JOB_OUTCOME, JOB_QUEUE, JOB_WARNING };

static void job_build(struct pg_job *job, struct pg_params *params)
{
    const struct ack_group *g = TABLE_OWNER(job, struct ack_group, pg.job);
    struct ack_item *const *items = g->items;
    pg_param_uuid(params, &g->partition_id);
    pg_param_text(params, g->call->consumer_group);
    pg_param_text(params, g->lease_text);
    PG_ARRAY(params, PG_INT8, g->count, items[i]->offset);
    PG_ARRAY(params, PG_BYTEA, g->count,
             (struct slice){(const char *)items[i]->hash.bytes, TXN_HASH_SIZE});
    PG_ARRAY(params, PG_TEXT, g->count, ack_status_word(items[i]->status));
    PG_ARRAY_IF(params, PG_TEXT, g->count, items[i]->reason.n > 0, ack_error_cut(items[i]->reason));
    PG_ARRAY_IF(params, PG_INT8, g->count, items[i]->delay_ms >= 0, items[i]->delay_ms);
    PG_ARRAY_IF(params, PG_BYTEA, g->count, items[i]->result.p != NULL, items[i]->result);
    PG_ARRAY(params, PG_BOOL, g->count, items[i]->unstarted);
}

static void job_verdict(struct ack_item *item, struct slice outcome)
{
    if (slice_is(outcome, "invalid")) {
        item->error = ACK_INVALID_LEASE;
        /* An earlier try may have ended the lease, and others had the job since. */
        if (item->group->pg.unsettled)
            item->group->call->outcome = ACK_CALL_UNKNOWN;
    } else if (slice_is(outcome, "unresolved")) {
        item->error = ACK_UNRESOLVABLE;
    } else if (slice_is(outcome, "stale")) {
        item->error = ACK_STALE;
    } else if (slice_is(outcome, "unknown")) {
        item->error = ACK_NO_CONSUMER;
    } else {
        item->noop = slice_is(outcome, "noop");
        item->dlq = slice_is(outcome, "dead");
        item->lease_released = !slice_is(outcome, "ignored");
    }
}

static void job_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct ack_group *g = TABLE_OWNER(job, struct ack_group, pg.job);
    const PGresult *r = outcome->result;
    if (outcome->status != PG_DONE) {
        ack_group_give_up(g, outcome, ACK_DATABASE_FAILED);
        return;
    }
    struct ack_item **letters =
        (struct ack_item **)arena_zarray(request_arena(g->call->r), g->count, sizeof *letters);
    size_t count = 0;
    for (int row = 0; row < PQntuples(r); row++) {
        struct ack_item *item = g->items[pg_get_int4(r, row, JOB_ORDINAL) - 1];
        job_verdict(item, pg_get_bytes(r, row, JOB_OUTCOME));
        if (slice_is(pg_get_bytes(r, row, JOB_OUTCOME), "dying"))
            letters[count++] = item;
        if (!pg_is_null(r, row, JOB_WARNING))
            request_warn(g->call->r, "%.*s", SLICE_WHOLE(pg_get_bytes(r, row, JOB_WARNING)));
    }
    if (!pg_is_null(r, 0, JOB_QUEUE))
        g->queue = table_hash(pg_get_bytes(r, 0, JOB_QUEUE), (struct slice){0});
    ack_group_released(g, true);
    if (count > 0)
        ack_letters_start(g, letters, count);
    else
        ack_group_done(g);
}

void ack_job_start(struct ack_group *g)
{
    WORKER_COUNT(g->call->w, ack_hash, 1);
    pg_call_run(&g->pg, &job_statement, job_build, job_done);
}
