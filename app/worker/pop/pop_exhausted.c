/* Reads an exhausted message from its segment and files it. */
#include "worker/pop/pop_exhausted.h"

#include "base/logger.h"
#include "worker/core/wake.h"

#include <stdlib.h>

#define EXHAUSTED_REASON "maxDeliveries reached: the lease kept expiring"

PG_STATEMENT(file_statement, "exhausted",
             "select queen.log_dlq_exhausted_v1($1, $2, $3, $4, $5, $6, $7, '" EXHAUSTED_REASON
             "')",
             PG_UUID, PG_TEXT, PG_TEXT, PG_INT8, PG_UUID, PG_BYTEA, PG_BYTEA);

struct exhausted {
    struct pg_job job;
    struct worker *w;
    struct pop_call *call; /* valid only with `then` */
    void (*then)(struct pop_call *call);
    struct arena arena; /* holds the slices below */
    struct slice queue, partition, group, lease;
    struct uuid partition_id;
    int64_t offset;
    bool readable; /* the three fields below are set */
    struct uuid message_id;
    struct slice transaction_id, payload;
};

static void exhausted_build(struct pg_job *job, struct pg_params *params)
{
    const struct exhausted *e = TABLE_OWNER(job, struct exhausted, job);
    pg_param_uuid(params, &e->partition_id);
    pg_param_text(params, e->group);
    pg_param_text(params, e->lease);
    pg_param_int8(params, e->offset);
    if (e->readable) {
        pg_param_uuid(params, &e->message_id);
        pg_param_bytea(params, e->transaction_id);
        pg_param_bytea(params, e->payload);
    } else {
        pg_param_null(params);
        pg_param_null(params);
        pg_param_null(params);
    }
}

static void exhausted_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct exhausted *e = TABLE_OWNER(job, struct exhausted, job);
    if (outcome->status != PG_DONE) {
        logger_warn("pop", "cannot file a dead letter: %s", outcome->text);
    } else if (pg_get_bool(outcome->result, 0, 0)) {
        WORKER_COUNT(e->w, ack_dead_letters, 1);
        LOGGER_EVENT(LOGGER_WARN, "pop", "message dead-lettered",
                     {"queue", scope_plain_name(e->queue)}, {"partition", e->partition},
                     {"group", e->group}, {"transaction_id", e->transaction_id},
                     {"reason", slice_of(EXHAUSTED_REASON)});
    }
    wake_released(e->w, table_hash(e->queue, (struct slice){0}), e->group, &e->partition_id, true);
    if (e->then != NULL)
        e->then(e->call);
    arena_free(&e->arena);
    free(e);
}

static void exhausted_read(struct exhausted *e, struct slice blob, int64_t index)
{
    struct frame frame;
    struct err err;
    e->readable = segment_read_frame(e->w->unpacker, blob, index, &frame, &err);
    if (!e->readable) {
        logger_error("pop", "poison message cannot be read: %s", err.text);
        return;
    }
    e->message_id = frame.message_id;
    e->transaction_id = arena_copy(&e->arena, frame.transaction_id);
    e->payload = arena_copy(&e->arena, frame.payload);
}

void pop_exhausted_file(struct pop_call *call, const PGresult *r, int row,
                        void (*then)(struct pop_call *call))
{
    struct exhausted *e = mem_alloc(sizeof *e);
    *e = (struct exhausted){
        .job = {.statement = &file_statement, .build = exhausted_build, .done = exhausted_done},
        .w = call->w,
        .call = call,
        .then = then,
        .partition_id = pg_get_uuid(r, row, POP_PARTITION_ID),
        .offset = pg_get_int8(r, row, POP_BATCH_END),
    };
    e->queue = arena_copy(&e->arena, pg_get_bytes(r, row, POP_QUEUE));
    e->partition = arena_copy(&e->arena, pg_get_bytes(r, row, POP_PARTITION));
    e->group = arena_copy(&e->arena, call->group);
    e->lease = arena_copy(&e->arena, pop_call_lease(call));
    exhausted_read(e, pg_get_bytes(r, row, POP_BLOB), pg_get_int4(r, row, POP_START));
    pg_lane_submit(e->w->pop_lane, &e->job);
}
