/* Filing a dead letter: SQL kept the lease and named the poison's offset; only the worker can open
 * the segment. Reads the frame, then log_dlq_head_v1 files it, moves the cursor past it and
 * releases the lease. A worker that dies in between leaves the lease: the ack is sent again. */
#include "worker/ack/ack.h"

#include "pg/result.h"

PG_STATEMENT(read_statement, "poison",
             "select base_offset, blob"
             " from queen.job_segments_v1(array[$1], array[$2], array[$3])",
             PG_UUID, PG_TEXT, PG_INT8);

PG_STATEMENT(file_statement, "dead_letter",
             "select coalesce((r->>'ok')::boolean, false), coalesce((r->>'filed')::boolean, false)"
             " from queen.log_dlq_head_v1($1, $2, $8, $3, $4, $5, $6, $7) as r",
             DEAD_LETTER_TYPES, PG_TEXT);

/* The nack of the poison itself wins, then the first reason given (contract 1, section 3). */
static struct slice ack_dead_letter_reason(struct ack_item *const *items, size_t count)
{
    struct slice reason = SLICE_LITERAL("Retries exhausted");
    bool have = false;
    for (size_t i = 0; i < count; i++) {
        const struct ack_item *item = items[i];
        if (item->status == ACK_COMPLETED || item->reason.n == 0)
            continue;
        if (item->dlq || !have)
            reason = item->reason;
        have = true;
        if (item->dlq)
            break;
    }
    return reason;
}

static void dead_letter_file_build(struct pg_job *job, struct pg_params *params)
{
    const struct ack_group *g = TABLE_OWNER(job, struct ack_group, pg.job);
    dead_letter_bind(&g->poison, params);
    pg_param_text(params, g->lease_text);
}

static void dead_letter_file_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct ack_group *g = TABLE_OWNER(job, struct ack_group, pg.job);
    if (outcome->status != PG_DONE) {
        ack_group_give_up(g, outcome, ACK_DLQ_REJECTED);
        return;
    }
    /* Not ok, but filed: by an earlier try whose answer was lost, or by the same ack sent twice. */
    bool ok = pg_get_bool(outcome->result, 0, 0), filed = pg_get_bool(outcome->result, 0, 1);
    if (!ok && !filed) {
        ack_group_fail(g, ACK_DLQ_REJECTED);
        return;
    }
    if (ok || g->pg.unsettled)
        dead_letter_filed(&g->poison, 1, g->call->w, g->call->r);
    ack_group_released(g, true);
    ack_group_done(g);
}

static void dead_letter_read_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct ack_group *g = TABLE_OWNER(job, struct ack_group, pg.job);
    if (outcome->status != PG_DONE) {
        ack_group_give_up(g, outcome, ACK_DLQ_REJECTED);
        return;
    }
    const PGresult *r = outcome->result;
    if (PQntuples(r) > 0) /* otherwise retention took it */
        dead_letter_read(&g->poison, g->call->w, request_arena(g->call->r), pg_get_bytes(r, 0, 1),
                         pg_get_int8(r, 0, 0));
    g->pg.unsettled = false; /* reading changes nothing; from here on only the filing counts */
    pg_call_run(&g->pg, &file_statement, dead_letter_file_build, dead_letter_file_done);
}

static void dead_letter_read_build(struct pg_job *job, struct pg_params *params)
{
    const struct ack_group *g = TABLE_OWNER(job, struct ack_group, pg.job);
    pg_param_uuid(params, &g->partition_id);
    pg_param_text(params, g->poison.group);
    pg_param_int8(params, g->poison.offset);
}

struct dead_letter ack_dead_letter_of(const struct uuid *partition_id, struct slice group,
                                      int64_t offset, struct ack_item *const *items, size_t count)
{
    struct dead_letter letter = {.partition_id = *partition_id,
                                 .group = group,
                                 .offset = offset,
                                 .reason = ack_dead_letter_reason(items, count)};
    for (size_t i = 0; i < count; i++)
        if (items[i]->dlq)
            letter.transaction_id = items[i]->transaction_id;
    return letter;
}

void ack_dead_letters_filed(struct worker *w, struct request *r, const struct uuid *partition_id,
                            struct slice group, struct ack_item *const *items, size_t count)
{
    uint64_t filed = 0;
    for (size_t i = 0; i < count; i++)
        filed += items[i]->dlq;
    if (filed == 0)
        return;
    struct dead_letter letter = ack_dead_letter_of(partition_id, group, -1, items, count);
    dead_letter_filed(&letter, filed, w, r);
}

void ack_dead_letter_start(struct ack_group *g, int64_t offset)
{
    g->poison =
        ack_dead_letter_of(&g->partition_id, g->call->consumer_group, offset, g->items, g->count);
    g->pg.once = false; /* reading and filing can be repeated */
    pg_call_run(&g->pg, &read_statement, dead_letter_read_build, dead_letter_read_done);
}
