/* Draining the push spool: batch by batch, each one transaction, with the original transaction and
 * message ids. Duplicates are stripped and the rest is sent again, so that nothing new is lost
 * beside what is known already.
 *
 * A worker without a key may have spooled plain text for an encrypted queue, because it could not
 * ask the database. So each batch first asks which of its queues are encrypted. A worker may not
 * have known the option spread either, so the batch also asks for that. */
#include "keeper/spool.h"

#include "base/logger.h"
#include "keeper/spool_batch.h"
#include "keeper/spool_files.h"
#include "pg/result.h"
#include "pg/retry.h"
#include "shm/maintenance.h"
#include "shm/spool_order.h"

#include <stdio.h>
#include <stdlib.h>

enum {
    LOOK_MS = 200, /* for new records, while there are none */
    FAILED_PAUSE_MS = 500,
    BATCH_RECORDS = 1000,
    BATCH_BYTES = 8 * 1024 * 1024, /* one larger record makes a batch of its own */
    BATCH_SEGMENTS = 256,
    REFUSED_PATIENCE_MS = 10 * 60 * 1000,
};

struct spool {
    struct keeper *keeper;
    struct hints *hints;
    const struct maintenance *maintenance;
    struct pg_lane *lane; /* its own: a long drain must hold up nothing else */
    struct loop_timer timer;
    struct spool_files files;
    struct spool_batch batch;
    struct pg_job check, store;
    struct batch_segment **sent; /* segments of the statement that runs */
    size_t sent_count;
    int64_t horizon;     /* every record that was durable at this stamp is in an open file */
    bool retry;          /* an earlier try of this batch may have committed */
    bool checked;        /* its messages stay in the segments that they are in */
    bool alone;          /* one segment a transaction: some segment is refused */
    bool failing;        /* logged already */
    uint64_t refused_ms; /* since then segments of this batch are refused; 0 = none */
    bool others;         /* while others are stored: it is not PostgreSQL's own trouble ... */
    bool sure;           /* ... and they were tried again after that */
    uint64_t hopeless;   /* the last partition of which that is known: table_hash(); 0 = none */
    char why[256];
    struct spool_writer failed;
};

PG_STATEMENT(check_statement, "spool_check",
             "select needs_key, spread, dedups, is_ordered, byte_limit"
             " from queen.spool_queues_v1($1)",
             PG_TEXT_ARRAY);
enum { CHECK_NEEDS_KEY, CHECK_SPREAD, CHECK_DEDUPS, CHECK_IS_ORDERED, CHECK_BYTE_LIMIT };

PG_STATEMENT(store_statement, "spool_store",
             "select " STORE_COLUMNS " from queen.log_push_multi_v1($1, $2, $3, $4, $5)",
             STORE_TYPES);

static void spool_look_again(struct spool *spool, uint64_t after_ms)
{
    struct loop *loop = spool->keeper->loop;
    loop_timer_set(loop, &spool->timer, loop_now_ms(loop) + after_ms);
}

static void spool_failing(struct spool *spool, const char *why)
{
    if (!spool->failing)
        logger_warn("spool", "cannot drain, still trying: %s", why);
    spool->failing = true;
    spool_look_again(spool, FAILED_PAUSE_MS);
}

/* The record predates the shared memory, and the clock has gone back since it was written. */
static bool head_is_from_future(struct spool *spool, const struct spool_file *f)
{
    return f->head.time_us > spool_order_stamp(spool->keeper->shm);
}

/* Between batches: releases the requests that wait for what has been drained. */
static void spool_publish(struct spool *spool)
{
    const struct spool_file *f = spool_files_peek(&spool->files);
    if (spool->files.redo || (f != NULL && head_is_from_future(spool, f)))
        return;
    bool behind = f != NULL && f->head.time_us <= spool->horizon;
    spool_order_advance(spool->keeper->shm, behind ? f->head.time_us - 1 : spool->horizon);
}

/* Takes the oldest records into a batch: exactly those of the journal when it names one. */
static void batch_gather(struct spool *spool)
{
    struct spool_batch *b = &spool->batch;
    struct spool_file *f;
    while ((f = spool_files_peek(&spool->files)) != NULL) {
        /* The predecessor of a record beyond the horizon may be in a file that is not open yet. */
        if (!spool->files.redo && f->head.time_us > spool->horizon &&
            !head_is_from_future(spool, f))
            return;
        if (!spool->files.redo && b->records > 0 &&
            (b->records >= BATCH_RECORDS || b->count >= BATCH_SEGMENTS ||
             b->bytes + f->head.payload.n > BATCH_BYTES))
            return;
        if (!spool_batch_add(b, &f->head))
            return;
        spool_files_take(f);
    }
}

static void segment_put_aside(struct spool *spool, struct batch_segment *s, const char *why);
static void batch_send(struct spool *spool);

/* Only refused segments are left. If PostgreSQL has stored others meanwhile, it is about them; if
 * not, the reason may be its own, and somebody repairs it: but no batch waits for ever. */
static void batch_refused(struct spool *spool, struct batch_segment *s)
{
    uint64_t waited = loop_now_ms(spool->keeper->loop) - spool->refused_ms;
    bool again = spool->others ? !spool->sure : waited < REFUSED_PATIENCE_MS;
    for (size_t i = 0; again && i < spool->batch.count; i++)
        spool->batch.segments[i]->refused = false;
    if (again && spool->others) {
        spool->sure = true;
        batch_send(spool);
        return;
    }
    if (again) {
        spool_failing(spool, spool->why);
        return;
    }
    if (spool->others)
        spool->hopeless = table_hash(s->queue, s->partition);
    segment_put_aside(spool, s, spool->why);
}

/* Sends what is not settled yet; when all is, the batch is over. */
static void batch_send(struct spool *spool)
{
    struct spool_batch *b = &spool->batch;
    struct batch_segment *refused = NULL;
    spool->sent_count = 0;
    for (size_t i = 0; i < b->count && !(spool->alone && spool->sent_count == 1); i++) {
        if (b->segments[i]->refused)
            refused = b->segments[i];
        else if (!b->segments[i]->settled)
            spool->sent[spool->sent_count++] = b->segments[i];
    }
    if (spool->sent_count > 0) {
        pg_lane_submit(spool->lane, &spool->store);
        return;
    }
    if (refused != NULL) {
        batch_refused(spool, refused);
        return;
    }
    spool->refused_ms = 0;
    spool->others = spool->sure = false;
    slot_count(&spool->keeper->slot.counters->spool_drained, b->records);
    spool_files_commit(&spool->files);
    spool_batch_clear(b);
    spool->retry = spool->checked = spool->alone = false;
    if (spool->failing)
        logger_info("spool", "draining again");
    spool->failing = false;
    spool_look_again(spool, 0);
}

/* A retry passes over every partition that has its request id. After a restart, the option spread
 * may give such a partition other messages, so the id depends on that option. */
static struct uuid batch_request_id(const struct spool *spool)
{
    struct uuid id = spool->files.batch_id;
    for (size_t i = 0; i < sizeof(uint32_t); i++)
        id.bytes[sizeof id.bytes - 1 - i] ^= (uint8_t)(spool->batch.spread_digest >> (8 * i));
    return id;
}

static void store_build(struct pg_job *job, struct pg_params *params)
{
    struct spool *spool = TABLE_OWNER(job, struct spool, store);
    spool_batch_view(&spool->batch, spool->sent, spool->sent_count);
    struct uuid request_id = batch_request_id(spool);
    store_bind(spool->keeper->store, spool->batch.views, spool->sent_count, &request_id,
               spool->retry, params);
}

static void store_committed(struct spool *spool, const PGresult *r)
{
    spool->others = spool->refused_ms != 0;
    hints_wake_stored(spool->hints, spool->batch.views, spool->sent_count, r);
    for (int row = 0; row < PQntuples(r); row++) {
        size_t i = store_row_segment(r, row, spool->sent_count);
        (void)store_note_row(spool->keeper->store, &spool->batch.views[i], r, row);
        if (store_row_duplicates(r, row) > 0)
            spool_segment_drop_duplicates(spool->sent[i], r, row);
        else
            spool->sent[i]->settled = true;
        if (spool->hopeless == table_hash(spool->sent[i]->queue, spool->sent[i]->partition))
            spool->hopeless = 0;
    }
    batch_send(spool);
}

/* Moves the segment to the failed files. False: the batch will be tried again. */
static bool segment_save(struct spool *spool, struct batch_segment *s, const char *why)
{
    struct buf records = {0};
    struct err err;
    spool_segment_records(s, &records);
    bool ok = spool_writer_append(&spool->failed, &records, &err);
    spool_writer_close(&spool->failed);
    buf_free(&records);
    if (!ok) {
        spool_failing(spool, err.text);
        return false;
    }
    logger_error("spool", "%zu messages of queue \"%.*s\" were refused and put aside in %s: %s",
                 s->count, SLICE_ARGS(s->queue), spool->failed.dir, why);
    s->settled = true;
    s->refused = false;
    return true;
}

/* PostgreSQL will never take this segment: it must not hold up the others. */
static void segment_put_aside(struct spool *spool, struct batch_segment *s, const char *why)
{
    if (segment_save(spool, s, why))
        batch_send(spool);
}

static void segment_refused(struct spool *spool, struct batch_segment *s,
                            const struct pg_outcome *outcome)
{
    if (pg_outcome_blames_data(outcome) || spool->hopeless == table_hash(s->queue, s->partition)) {
        segment_put_aside(spool, s, outcome->text);
        return;
    }
    if (spool->refused_ms == 0)
        spool->refused_ms = loop_now_ms(spool->keeper->loop);
    (void)snprintf(spool->why, sizeof spool->why, "%s", outcome->text);
    s->refused = true;
    batch_send(spool);
}

static void store_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct spool *spool = TABLE_OWNER(job, struct spool, store);
    if (outcome->status == PG_DONE) {
        store_committed(spool, outcome->result);
        return;
    }
    if (spool->keeper->stopping)
        return;
    spool->retry |= outcome->status == PG_UNKNOWN;
    if (outcome->status != PG_REFUSED || pg_outcome_may_pass(outcome)) {
        spool_failing(spool, outcome->text);
    } else if (spool->sent_count > 1) {
        spool->alone = true;
        batch_send(spool);
    } else {
        segment_refused(spool, spool->sent[0], outcome);
    }
}

static void check_build(struct pg_job *job, struct pg_params *params)
{
    const struct spool_batch *b = &TABLE_OWNER(job, struct spool, check)->batch;
    PG_ARRAY(params, PG_TEXT, b->count, b->segments[i]->queue);
}

/* Returns whether the batch has changed. */
static bool batch_spread(struct spool *spool, const PGresult *r)
{
    struct spool_batch *b = &spool->batch;
    spool->checked = true;
    for (int row = 0; row < PQntuples(r); row++)
        spool_batch_spread(b, b->segments[row], pg_get_int4(r, row, CHECK_SPREAD),
                           pg_get_bool(r, row, CHECK_DEDUPS),
                           pg_get_bool(r, row, CHECK_IS_ORDERED));
    spool_batch_order(b);
    spool->sent = mem_realloc(spool->sent, b->count * sizeof(struct batch_segment *));
    return b->spread_digest != 0;
}

/* What cannot be encrypted is put aside. Waiting for the key would hold up all other queues. */
static void check_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct spool *spool = TABLE_OWNER(job, struct spool, check);
    if (spool->keeper->stopping)
        return;
    if (outcome->status != PG_DONE) {
        spool_failing(spool, outcome->text);
        return;
    }
    if (!spool->checked && batch_spread(spool, outcome->result)) {
        pg_lane_submit(spool->lane, &spool->check); /* for the new segments */
        return;
    }
    for (int row = 0; row < PQntuples(outcome->result); row++) {
        struct batch_segment *s = spool->batch.segments[row];
        s->byte_limit = pg_get_int8(outcome->result, row, CHECK_BYTE_LIMIT);
        if (pg_get_bool(outcome->result, row, CHECK_NEEDS_KEY) && !s->settled &&
            !spool_batch_seal(&spool->batch, s, spool->keeper->cipher) &&
            !segment_save(spool, s, "it is encrypted, and this host has no QUEEN_ENCRYPTION_KEY"))
            return;
    }
    batch_send(spool);
}

static void spool_show(struct spool *spool)
{
    struct slot_counters *c = spool->keeper->slot.counters;
    struct spool_counts counts;
    spool_files_count(&spool->files, &counts);
    atomic_store(&c->spool_pending, counts.pending);
    atomic_store(&c->spool_pending_bytes, counts.pending_bytes);
    atomic_store(&c->spool_failed_files, counts.failed_files);
    atomic_store(&c->spool_failed_bytes, counts.failed_bytes);
}

/* Begins the next batch, if there is anything to send. */
static void spool_next_batch(struct spool *spool)
{
    struct err err;
    spool->retry = spool->files.redo;
    spool_publish(spool);
    batch_gather(spool);
    if (spool->batch.count == 0) {
        if (spool->files.redo)
            spool_files_commit(&spool->files);
        if (!spool_files_save(&spool->files, &err))
            spool_failing(spool, err.text);
        return;
    }
    /* A full disk must not keep the spool from being emptied: without the journal, a crash now
     * leaves it to the dedup windows to tell what is stored. */
    if (!spool_files_plan(&spool->files, &err))
        logger_warn("spool", "draining without a journal: %s", err.text);
    pg_lane_submit(spool->lane, &spool->check);
}

static void spool_tick(struct loop_timer *timer)
{
    struct spool *spool = TABLE_OWNER(timer, struct spool, timer);
    spool_look_again(spool, LOOK_MS);
    if (!spool_files_lock(&spool->files))
        return;
    spool->horizon = spool_order_stamp(spool->keeper->shm);
    spool_files_scan(&spool->files);
    if (spool->files.unopened_us > 0 && spool->files.unopened_us < spool->horizon)
        spool->horizon = spool->files.unopened_us;
    spool_show(spool);
    if (spool->check.state != PG_JOB_IDLE || spool->store.state != PG_JOB_IDLE ||
        !maintenance_known(spool->maintenance) ||
        maintenance_is_on(spool->keeper->shm, MAINTENANCE_PUSH) || spool->keeper->space.exhausted)
        return;
    if (spool->batch.count > 0)
        pg_lane_submit(spool->lane, &spool->check); /* the one that failed */
    else
        spool_next_batch(spool);
}

struct spool *spool_new(struct keeper *keeper, struct hints *hints,
                        const struct maintenance *maintenance, struct err *err)
{
    char dir[PATH_MAX], failed[PATH_MAX + 16];
    struct spool *spool = mem_zalloc(sizeof *spool);
    spool_path(&keeper->settings, dir, sizeof dir);
    (void)snprintf(failed, sizeof failed, "%s/failed", dir);
    if (!spool_files_open(&spool->files, dir, err) ||
        !spool_writer_open(&spool->failed, failed, err)) {
        free(spool);
        return NULL;
    }
    spool->keeper = keeper;
    spool->hints = hints;
    spool->maintenance = maintenance;
    spool->check =
        (struct pg_job){.statement = &check_statement, .build = check_build, .done = check_done};
    spool->store =
        (struct pg_job){.statement = &store_statement, .build = store_build, .done = store_done};
    struct pg_lane_config lane = {.name = "spool",
                                  .conninfo = keeper->settings.database_url,
                                  .connections = 1,
                                  .kind = PG_LANE_ON_DEMAND,
                                  .statement_timeout_ms =
                                      (uint64_t)keeper->settings.statement_timeout_ms};
    spool->lane = pg_lane_new(keeper->loop, &lane);
    spool->timer.fire = spool_tick;
    spool_look_again(spool, 0);
    return spool;
}

/* The scan also removes the drained files of workers that have stopped, which deploy/queen.sh
 * would take for messages. */
static void spool_report_rest(struct spool *spool)
{
    struct spool_counts counts;
    if (!spool_files_lock(&spool->files))
        return;
    spool_files_scan(&spool->files);
    spool_files_count(&spool->files, &counts);
    if (counts.pending > 0)
        logger_error("spool", "the keeper stops with accepted messages in %s: at least %lu",
                     spool->files.dir, (unsigned long)counts.pending);
}

void spool_free(struct spool *spool)
{
    pg_lane_free(spool->lane);
    spool_report_rest(spool);
    loop_timer_cancel(spool->keeper->loop, &spool->timer);
    spool_batch_clear(&spool->batch);
    spool_files_close(&spool->files);
    free(spool->sent);
    free(spool);
}
