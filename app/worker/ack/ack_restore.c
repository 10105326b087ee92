/* Reads old segments in bounded steps, and stores the hashes of their transaction ids. */
#include "worker/ack/ack_restore.h"

#include "log/txn_hash.h"
#include "pg/result.h"
#include "worker/core/observe.h"

PG_STATEMENT(read_statement, "restore_read",
             "select partition_id, base_offset, frames, blob, more"
             " from queen.log_restore_read_v1($1::jsonb)",
             PG_TEXT);
enum { READ_PARTITION, READ_BASE, READ_FRAMES, READ_BLOB, READ_MORE };

PG_STATEMENT(store_statement, "restore_store", "select queen.log_restore_store_v1($1, $2, $3)",
             PG_UUID_ARRAY, PG_INT8_ARRAY, PG_BYTEA_ARRAY);

struct restored_segment {
    struct uuid partition_id;
    int64_t base;
    struct slice hashes;
};

/* In the request's arena. */
struct ack_restore {
    struct pg_call pg;
    struct worker *w;
    struct pg_call *ack;
    ack_restore_done *done;
    struct slice gaps;
    /* The step under way. */
    struct arena arena;
    struct restored_segment *segments;
    size_t count;
    bool more;
};

static void restore_read(struct ack_restore *restore);

static void store_build(struct pg_job *job, struct pg_params *params)
{
    const struct ack_restore *restore = TABLE_OWNER(job, struct ack_restore, pg.job);
    PG_ARRAY(params, PG_UUID, restore->count, &restore->segments[i].partition_id);
    PG_ARRAY(params, PG_INT8, restore->count, restore->segments[i].base);
    PG_ARRAY(params, PG_BYTEA, restore->count, restore->segments[i].hashes);
}

static void store_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct ack_restore *restore = TABLE_OWNER(job, struct ack_restore, pg.job);
    arena_free(&restore->arena);
    if (outcome->status != PG_DONE)
        restore->done(restore->ack, outcome);
    else if (restore->more)
        restore_read(restore);
    else
        restore->done(restore->ack, NULL);
}

/* A damaged message gets a hash of zeros, which no id matches. No pop has delivered it. */
static struct restored_segment restore_segment(struct ack_restore *restore, const PGresult *r,
                                               int row)
{
    size_t count = (size_t)pg_get_int4(r, row, READ_FRAMES);
    struct uuid partition_id = pg_get_uuid(r, row, READ_PARTITION);
    int64_t base = pg_get_int8(r, row, READ_BASE);
    struct txn_hash *hashes = arena_zarray(&restore->arena, count, sizeof *hashes);
    struct segment_iter it;
    struct frame frame;
    struct err err;
    if (!segment_open(restore->w->unpacker, pg_get_bytes(r, row, READ_BLOB), &it, &err))
        observe_damage(restore->w, (struct observed_segment){&partition_id, .offset = base},
                       err.text);
    for (size_t i = 0; i < count && segment_next(&it, &frame); i++)
        hashes[i] = txn_hash_of(frame.transaction_id);
    return (struct restored_segment){.partition_id = partition_id,
                                     .base = base,
                                     .hashes = {(const char *)hashes, count * sizeof *hashes}};
}

static void read_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct ack_restore *restore = TABLE_OWNER(job, struct ack_restore, pg.job);
    if (outcome->status != PG_DONE) {
        restore->done(restore->ack, outcome);
        return;
    }
    int rows = PQntuples(outcome->result);
    if (rows == 0) {
        restore->done(restore->ack, NULL);
        return;
    }
    restore->count = (size_t)rows;
    restore->more = pg_get_bool(outcome->result, rows - 1, READ_MORE);
    restore->segments = arena_zarray(&restore->arena, restore->count, sizeof *restore->segments);
    for (int row = 0; row < rows; row++)
        restore->segments[row] = restore_segment(restore, outcome->result, row);
    pg_call_run(&restore->pg, &store_statement, store_build, store_done);
}

static void read_build(struct pg_job *job, struct pg_params *params)
{
    pg_param_text(params, TABLE_OWNER(job, struct ack_restore, pg.job)->gaps);
}

static void restore_read(struct ack_restore *restore)
{
    pg_call_run(&restore->pg, &read_statement, read_build, read_done);
}

void ack_restore_start(struct worker *w, struct request *r, struct pg_call *ack, struct slice gaps,
                       ack_restore_done *done)
{
    struct ack_restore *restore = arena_alloc(request_arena(r), sizeof *restore);
    *restore = (struct ack_restore){
        .w = w, .ack = ack, .done = done, .gaps = arena_copy(request_arena(r), gaps)};
    pg_call_init(&restore->pg, w->loop, ack->lane, ack->job.deadline_ms);
    restore->pg.frees = ack->frees;
    restore->pg.job.line = ack->job.line;
    restore_read(restore);
}
