/* Filing a dead letter: SQL kept the lease and named the poison's offset; only the worker can open
 * the segment. Reads the frame, then log_dlq_head_v1 files it, moves the cursor past it and
 * releases the lease. A worker that dies in between leaves the lease: the ack is sent again. */
#include "worker/ack/ack.h"

#include "base/logger.h"
#include "pg/result.h"
#include "worker/core/observe.h"

PG_STATEMENT(read_statement, "poison",
             "select base_offset, blob"
             " from queen.log_segments_at_v1(array[$1], array[$2])",
             PG_UUID, PG_INT8);

PG_STATEMENT(file_statement, "dead_letter",
             "select coalesce((r->>'ok')::boolean, false), coalesce((r->>'filed')::boolean, false)"
             " from queen.log_dlq_head_v1($1, $2, $3, $4, $5, $6, $7, $8) as r",
             PG_UUID, PG_TEXT, PG_TEXT, PG_INT8, PG_UUID, PG_BYTEA, PG_BYTEA, PG_TEXT);

/* The nack of the poison itself wins, then the first reason given (contract 1, section 3). */
struct slice ack_dead_letter_reason(struct ack_item *const *items, size_t count)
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

/* What the client called the poison, when its frame cannot be read any more. */
static void dead_letter_put_name(const struct ack_group *g, struct pg_params *params)
{
    for (size_t i = 0; i < g->count; i++) {
        if (g->items[i]->dlq) {
            pg_param_bytea(params, g->items[i]->transaction_id);
            return;
        }
    }
    pg_param_null(params);
}

static void dead_letter_file_build(struct pg_job *job, struct pg_params *params)
{
    const struct ack_group *g = TABLE_OWNER(job, struct ack_group, pg.job);
    pg_param_uuid(params, &g->partition_id);
    pg_param_text(params, g->request->consumer_group);
    pg_param_text(params, g->lease_text);
    pg_param_int8(params, g->poison.offset);
    if (g->poison.readable) {
        pg_param_uuid(params, &g->poison.message_id);
        pg_param_bytea(params, g->poison.transaction_id);
        pg_param_bytea(params, g->poison.payload);
    } else {
        pg_param_null(params);
        dead_letter_put_name(g, params);
        pg_param_null(params);
    }
    pg_param_text(params, ack_dead_letter_reason(g->items, g->count));
}

static void dead_letter_file_start(struct ack_group *g);

static void dead_letter_file_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct ack_group *g = TABLE_OWNER(job, struct ack_group, pg.job);
    if (outcome->status != PG_DONE) {
        ack_group_give_up(g, outcome, SLICE_LITERAL("dlq rejected"));
        return;
    }
    /* Not ok, but filed: by an earlier try whose answer was lost, or by the same ack sent twice. */
    bool ok = pg_get_bool(outcome->result, 0, 0), filed = pg_get_bool(outcome->result, 0, 1);
    if (!ok && !filed) {
        ack_group_fail(g, SLICE_LITERAL("dlq rejected"));
        return;
    }
    if (ok || g->pg.unsettled)
        observe_dead_letter(g->request->w, g->request->r,
                            (struct observed_message){&g->partition_id, g->request->consumer_group,
                                                      g->poison.transaction_id,
                                                      ack_dead_letter_reason(g->items, g->count)});
    ack_group_released(g, true);
    ack_group_done(g);
}

static void dead_letter_file_start(struct ack_group *g)
{
    pg_call_run(&g->pg, &file_statement, dead_letter_file_build, dead_letter_file_done);
}

static void dead_letter_read_frame(struct ack_group *g, const PGresult *r)
{
    struct worker *w = g->request->w;
    struct arena *arena = request_arena(g->request->r);
    struct err err;
    struct frame frame;
    if (PQntuples(r) == 0)
        return; /* retention took it: filed without payload, so that it does not redeliver for ever
                 */
    if (!segment_read_frame(w->unpacker, pg_get_bytes(r, 0, 1),
                            g->poison.offset - pg_get_int8(r, 0, 0), &frame, &err)) {
        logger_error("ack", "poison message cannot be read: %s", err.text);
        return;
    }
    g->poison.readable = true;
    g->poison.message_id = frame.message_id;
    g->poison.transaction_id = arena_copy(arena, frame.transaction_id);
    g->poison.payload = arena_copy(arena, frame.payload);
}

static void dead_letter_read_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct ack_group *g = TABLE_OWNER(job, struct ack_group, pg.job);
    if (outcome->status != PG_DONE) {
        ack_group_give_up(g, outcome, SLICE_LITERAL("dlq rejected"));
        return;
    }
    dead_letter_read_frame(g, outcome->result);
    g->pg.unsettled = false; /* reading changes nothing; from here on only the filing counts */
    dead_letter_file_start(g);
}

static void dead_letter_read_build(struct pg_job *job, struct pg_params *params)
{
    const struct ack_group *g = TABLE_OWNER(job, struct ack_group, pg.job);
    pg_param_uuid(params, &g->partition_id);
    pg_param_int8(params, g->poison.offset);
}

void ack_dead_letter_start(struct ack_group *g)
{
    pg_call_run(&g->pg, &read_statement, dead_letter_read_build, dead_letter_read_done);
}
