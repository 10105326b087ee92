/* Runs one more statement between a pop's claim and its answer. */
#include "worker/pop/pop_settle.h"

#include "base/logger.h"
#include "wire/json_write.h"
#include "worker/wait/wake.h"

/* Parameters: partitions, group, lease, and each batch's last offset and size. */
PG_STATEMENT(return_statement, "settle_return", "select queen.log_pop_return_v1($1, $2, $3)",
             PG_UUID_ARRAY, PG_TEXT, PG_TEXT, PG_INT8_ARRAY, PG_INT4_ARRAY);

PG_STATEMENT(commit_statement, "settle_commit",
             "select ok from queen.log_ack_multi_v1($1, array_fill($2, array[cardinality($1)]), $4,"
             " array_fill($3, array[cardinality($1)]), $5)",
             PG_UUID_ARRAY, PG_TEXT, PG_TEXT, PG_INT8_ARRAY, PG_INT4_ARRAY);

bool pop_settle_needs_lease(const struct pg_outcome *outcome)
{
    return outcome->status == PG_REFUSED && memcmp(outcome->sqlstate, "QE001", 5) == 0;
}

/* A collision only makes another queue commit late too. */
static bool *settle_queue_flag(const struct pop_call *call)
{
    struct pop_engine *engine = call->w->pop;
    size_t count = sizeof engine->met_encrypted / sizeof *engine->met_encrypted;
    return &engine->met_encrypted[table_hash(call->queue, (struct slice){0}) % count];
}

void pop_settle_remember(const struct pop_call *call)
{
    *settle_queue_flag(call) = true;
}

void pop_settle_choose(struct pop_call *call)
{
    if (call->auto_ack && *settle_queue_flag(call)) {
        call->auto_ack = false;
        call->commits_late = true;
    }
}

struct settled_batch {
    struct uuid partition;
    uint64_t queue; /* hash */
    int64_t last;
    int32_t size;
};

/* In the request's arena. */
struct pop_settle {
    struct pg_call pg;
    struct worker *w;
    struct request *r;
    struct slice group, lease;
    struct settled_batch *batches;
    size_t count;
    int status;
    struct buf body;
};

static void settle_build(struct pg_job *job, struct pg_params *params)
{
    const struct pop_settle *settle = TABLE_OWNER(job, struct pop_settle, pg.job);
    PG_ARRAY(params, PG_UUID, settle->count, &settle->batches[i].partition);
    pg_param_text(params, settle->group);
    pg_param_text(params, settle->lease);
    PG_ARRAY(params, PG_INT8, settle->count, settle->batches[i].last);
    PG_ARRAY(params, PG_INT4, settle->count, settle->batches[i].size);
}

static void settle_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct pop_settle *settle = TABLE_OWNER(job, struct pop_settle, pg.job);
    if (outcome->status != PG_DONE)
        logger_error("pop", "%s failed for group %.*s: %s", job->statement->name,
                     SLICE_ARGS(settle->group), outcome->text);
    for (size_t i = 0; i < settle->count; i++) {
        const struct settled_batch *batch = &settle->batches[i];
        wake_released(settle->w, batch->queue, settle->group, &batch->partition, true);
    }
    request_answer(settle->r, settle->status, NULL, (struct slice){0}, &settle->body);
}

/* The rows of one partition follow each other. */
static void settle_add_row(struct pop_settle *settle, const PGresult *r, int row)
{
    struct uuid partition = pg_get_uuid(r, row, POP_PARTITION_ID);
    if (settle->count == 0 ||
        !uuid_equal(&partition, &settle->batches[settle->count - 1].partition))
        settle->batches[settle->count++] = (struct settled_batch){
            .partition = partition,
            .queue = table_hash(pg_get_bytes(r, row, POP_QUEUE), (struct slice){0}),
            .last = pg_get_int8(r, row, POP_BATCH_END),
        };
    settle->batches[settle->count - 1].size += pg_get_int4(r, row, POP_TAKE);
}

static struct pop_settle *settle_new(const struct pop_call *call, const PGresult *r, int first,
                                     int last)
{
    struct worker *w = call->w;
    struct arena *arena = request_arena(call->r);
    struct pop_settle *settle = arena_alloc(arena, sizeof *settle);
    *settle = (struct pop_settle){
        .w = w,
        .r = call->r,
        .group = arena_copy(arena, call->group),
        .lease = arena_copy(arena, (struct slice){call->lease_text, UUID_TEXT_SIZE}),
        .batches = arena_zarray(arena, (size_t)(last - first), sizeof *settle->batches),
    };
    for (int row = first; row < last; row++)
        settle_add_row(settle, r, row);
    request_unpark(call->r);
    pg_call_init(&settle->pg, w->loop, w->ack_lane, loop_now_ms(w->loop) + POP_CLEANUP_MS);
    return settle;
}

void pop_settle_undo(const struct pop_call *call, const PGresult *r, int first, int last,
                     const char *reason)
{
    struct pop_settle *settle = settle_new(call, r, first, last);
    struct err err;
    /* Existing consumers stop for good on a 5xx whose text does not contain "timeout". */
    err_set(&err, "%s; nothing was consumed, retry as after a timeout", reason);
    settle->status = 503;
    request_add_header(call->r, "Retry-After", slice_of("5"));
    BUF_PUT_LITERAL(&settle->body, "{\"error\":");
    json_write_string(&settle->body, slice_of(err.text));
    BUF_PUT_LITERAL(&settle->body, ",\"code\":\"decryption_failed\"}");
    pg_call_run(&settle->pg, &return_statement, settle_build, settle_done);
}

void pop_settle_commit(const struct pop_call *call, const PGresult *r, int first, int last,
                       struct buf *body)
{
    struct pop_settle *settle = settle_new(call, r, first, last);
    settle->status = 200;
    settle->body = *body;
    *body = (struct buf){0};
    pg_call_run(&settle->pg, &commit_statement, settle_build, settle_done);
}
