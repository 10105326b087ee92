/* A round reads the list, and then, if a tenant is suspended, confirms what it can. A suspension is
 * confirmed in a later round than the one that found it, so the file has it by then. */
#include "keeper/blocks.h"

#include "base/clock.h"
#include "base/logger.h"
#include "base/table.h"
#include "log/block_file.h"
#include "pg/periodic.h"
#include "pg/result.h"
#include "shm/list_reads.h"
#include "shm/spool_order.h"

#include <stdlib.h>

enum { IDLE_MS = 1000, BUSY_MS = 250 };

/* The suspensions that the host is making sure of. */
struct batch {
    struct buf ids;   /* the text of a uuid[]; empty = there is no batch */
    uint64_t seen_ms; /* workers must have read the list after this */
    int64_t stamp;    /* the spool must be drained up to this; 0 while a worker may add to it */
    bool is_sent;     /* with the running statement */
};

struct blocks {
    struct keeper *keeper;
    const struct metrics *metrics;
    struct pg_periodic periodic;
    int64_t digest; /* of the list in the file; -1 = unknown */
    bool has_suspensions;
    bool cannot_write; /* that was logged */
    struct batch batch;
};

PG_STATEMENT(list_statement, "blocks_list",
             "select digest, name, ends_us from queen.blocks_list_v1($1)", PG_INT8);
enum { LIST_DIGEST, LIST_NAME, LIST_END };

PG_STATEMENT(confirm_statement, "suspensions_confirm",
             "select queen.suspensions_confirm_v1($1, $2, $3::uuid[])::text", PG_TEXT, PG_TEXT,
             PG_TEXT);

static struct blocks *blocks_of(struct pg_job *job)
{
    return TABLE_OWNER(job, struct blocks, periodic.job);
}

static bool batch_is_certain(struct batch *batch, struct shm *shm)
{
    if (batch->ids.n > 0 && batch->stamp == 0 && list_reads_are_obeyed(shm, batch->seen_ms))
        batch->stamp = spool_order_stamp(shm);
    return batch->ids.n > 0 && batch->stamp != 0 && spool_order_reached(shm, batch->stamp);
}

static void confirm_build(struct pg_job *job, struct pg_params *params)
{
    struct blocks *blocks = blocks_of(job);
    struct batch *batch = &blocks->batch;
    batch->is_sent = batch_is_certain(batch, blocks->keeper->shm);
    metrics_bind_host(blocks->metrics, params);
    pg_param_text(params, batch->is_sent ? buf_slice(&batch->ids) : SLICE_LITERAL("{}"));
}

static uint64_t confirm_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct batch *batch = &blocks_of(job)->batch;
    if (outcome->status != PG_DONE)
        return IDLE_MS;
    struct slice unconfirmed = pg_get_bytes_or_empty(outcome->result, 0, 0);
    if (batch->is_sent || batch->ids.n == 0 || unconfirmed.n == 0) {
        buf_clear(&batch->ids);
        buf_put_slice(&batch->ids, unconfirmed);
        batch->seen_ms = clock_mono_ms();
        batch->stamp = 0;
    }
    return batch->ids.n > 0 ? BUSY_MS : IDLE_MS;
}

static bool blocks_save(struct blocks *blocks, const PGresult *list)
{
    struct buf records = {0};
    struct err err;
    blocks->has_suspensions = false;
    for (int row = 0; row < PQntuples(list) && !pg_is_null(list, row, LIST_NAME); row++) {
        struct slice name = pg_get_bytes(list, row, LIST_NAME);
        blocks->has_suspensions |= name.n == UUID_TEXT_SIZE + 1;
        block_file_put(&records, name, pg_get_int8(list, row, LIST_END));
    }
    bool is_saved = block_file_write(&blocks->keeper->settings, buf_slice(&records), &err);
    buf_free(&records);
    if (!is_saved && !blocks->cannot_write)
        logger_error("blocks", "a start without the database would miss blocks: %s", err.text);
    blocks->cannot_write = !is_saved;
    blocks->digest = is_saved ? pg_get_int8(list, 0, LIST_DIGEST) : -1;
    return is_saved;
}

static void list_build(struct pg_job *job, struct pg_params *params)
{
    pg_param_int8(params, blocks_of(job)->digest);
}

static uint64_t list_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    static const struct pg_step confirm = {&confirm_statement, confirm_build, confirm_done,
                                           "cannot confirm the suspension of a tenant"};
    struct blocks *blocks = blocks_of(job);
    if (outcome->status != PG_DONE ||
        (PQntuples(outcome->result) > 0 && !blocks_save(blocks, outcome->result)))
        return IDLE_MS;
    return blocks->has_suspensions ? pg_periodic_continue(&blocks->periodic, &confirm) : IDLE_MS;
}

struct blocks *blocks_new(struct keeper *keeper, const struct metrics *metrics)
{
    static const struct pg_step list = {&list_statement, list_build, list_done,
                                        "cannot read the list of blocks"};
    struct blocks *blocks = mem_alloc(sizeof *blocks);
    *blocks = (struct blocks){.keeper = keeper,
                              .metrics = metrics,
                              .periodic = {.first = &list, .component = "blocks"},
                              .digest = -1};
    pg_periodic_start(&blocks->periodic, keeper->loop, keeper->lane);
    return blocks;
}

void blocks_free(struct blocks *blocks)
{
    pg_periodic_stop(&blocks->periodic);
    buf_free(&blocks->batch.ids);
    free(blocks);
}
