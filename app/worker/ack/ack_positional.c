/* A recognised whole batch, committed by this worker instead of the flusher. Its function also
 * answers repeats. A part of a batch takes the hash path. */
#include "worker/ack/ack.h"

#include "pg/result.h"

PG_STATEMENT(positional_statement, "ack_at",
             "select ok from queen.log_ack_multi_v1(array[$1], array[$2], array[$4], array[$3],"
             " array[$5], true)",
             PG_UUID, PG_TEXT, PG_TEXT, PG_INT8, PG_INT4);

static void ack_positional_build(struct pg_job *job, struct pg_params *params)
{
    const struct ack_group *g = TABLE_OWNER(job, struct ack_group, pg.job);
    char lease[UUID_TEXT_SIZE];
    uuid_format(&g->lease_id, lease);
    pg_param_uuid(params, &g->partition_id);
    pg_param_text(params, g->call->consumer_group);
    pg_param_text(params, (struct slice){lease, UUID_TEXT_SIZE});
    pg_param_int8(params, g->part.upto);
    pg_param_int4(params, (int32_t)g->part.count);
}

static void ack_positional_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct ack_group *g = TABLE_OWNER(job, struct ack_group, pg.job);
    if (outcome->status != PG_DONE) {
        ack_group_give_up(g, outcome, ACK_FLUSH_FAILED);
        return;
    }
    if (PQntuples(outcome->result) == 1 && pg_get_bool(outcome->result, 0, 0)) {
        WORKER_COUNT(g->call->w, ack_positional, 1);
        ack_group_committed(g, true);
        return;
    }
    WORKER_COUNT(g->call->w, ack_rejected, 1);
    ack_hash_start(g);
}

void ack_positional_start(struct ack_group *g)
{
    if (g->whole)
        pg_call_run(&g->pg, &positional_statement, ack_positional_build, ack_positional_done);
    else
        ack_hash_start(g);
}
