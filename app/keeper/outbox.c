/* The drain reads the oldest rows, packs them, and stores and deletes them in one statement. It
 * keeps no state between rounds, so a crash, a lost answer or a race with another host's keeper
 * only costs another read. Rows with a delay become timers, in a statement before that one.
 * The rounds are paced (pace.h). */
#include "keeper/outbox.h"

#include "base/clock.h"
#include "base/logger.h"
#include "keeper/pace.h"
#include "keeper/spool_batch.h"
#include "log/spread.h"
#include "pg/periodic.h"
#include "pg/result.h"
#include "shm/fifo.h"

#include <stdlib.h>
#include <unistd.h>

enum { FAILED_PAUSE_MS = 500, READ_MAX_ROWS = 1000, READ_MAX_BYTES = 8 << 20 };
#define FAILURE "cannot drain, still trying"

struct outbox {
    struct keeper *keeper;
    struct hints *hints;
    struct pg_periodic drain;
    struct pace pace;
    struct spool_batch batch;
    struct buf ids, repeats;       /* int64_t, as outbox_store_v1 takes them */
    struct buf partitions;         /* struct slice, aligned with ids; in the batch's arena */
    struct store_segment *delayed; /* one message each; in the batch's arena */
    struct buf delayed_ids;        /* int64_t, aligned with those */
    struct spool_batch probes;     /* their ids, by the partitions that they will go to */
    struct buf marks;              /* uint64_t: outbox_mark() of the rows without a delay */
    bool notified;                 /* since the last read began */
    bool announced;                /* a notification came before the round's read */
    bool left;                     /* the round leaves rows that were committed before its read */
};

PG_STATEMENT(
    read_statement, "outbox_read",
    "select id, message_id, queue, partition, transaction_id, payload, dedups, spread, delayed,"
    " byte_limit from queen.outbox_read_v1($1, $2)",
    PG_INT4, PG_INT4);
enum {
    ROW_ID,
    ROW_MESSAGE_ID,
    ROW_QUEUE,
    ROW_PARTITION,
    ROW_TXN,
    ROW_PAYLOAD,
    ROW_DEDUPS,
    ROW_SPREAD,
    ROW_DELAYED,
    ROW_BYTE_LIMIT
};

PG_STATEMENT(move_statement, "outbox_store",
             "select " STORE_COLUMNS " from queen.outbox_store_v1($1, $2, $3, $4, $5,"
             " p_ids => $6, p_repeats => $7, p_spread_to => $8)",
             STORE_TYPES, PG_INT8_ARRAY, PG_INT8_ARRAY, PG_TEXT_ARRAY);

PG_STATEMENT(delay_statement, "outbox_delay",
             "select " STORE_COLUMNS
             ", wait_ms, postponed from queen.outbox_delay_v2($1, $2, $3, $5,"
             " p_timers => $6, p_timer_blobs => $7, p_ids => $8)",
             STORE_TYPES, PG_COMPOSITE, PG_BYTEA_ARRAY, PG_INT8_ARRAY);
enum { DELAY_WAIT_MS = STORE_COLUMN_COUNT, DELAY_POSTPONED };

static uint64_t outbox_mark(const struct spool_record *record)
{
    return table_hash(record->queue, record->partition) ^
           table_hash(record->transaction_id, (struct slice){0});
}

static void outbox_add_delayed(struct outbox *o, int64_t id, const struct spool_record *record)
{
    struct arena *arena = &o->batch.arena;
    struct store_message *message = arena_alloc(arena, sizeof *message);
    *message = (struct store_message){.transaction_id = arena_copy(arena, record->transaction_id),
                                      .payload = arena_copy(arena, record->payload),
                                      .id = record->message_id,
                                      .hash = txn_hash_of(record->transaction_id)};
    o->delayed[o->delayed_ids.n / sizeof id] = (struct store_segment){.list = message, .count = 1};
    buf_put(&o->delayed_ids, &id, sizeof id);
    struct spool_record probe = *record;
    probe.payload = SLICE_LITERAL("");
    (void)!spool_batch_add(&o->probes, &probe);
}

/* Returns whether the batch has every row. */
static bool outbox_gather(struct outbox *o, const PGresult *r)
{
    o->delayed = arena_zarray(&o->batch.arena, (size_t)PQntuples(r), sizeof *o->delayed);
    for (int row = 0; row < PQntuples(r); row++) {
        int64_t id = pg_get_int8(r, row, ROW_ID);
        struct spool_record record = {.message_id = pg_get_uuid(r, row, ROW_MESSAGE_ID),
                                      .queue = pg_get_bytes(r, row, ROW_QUEUE),
                                      .partition = pg_get_bytes(r, row, ROW_PARTITION),
                                      .transaction_id = pg_get_bytes(r, row, ROW_TXN),
                                      .payload = pg_get_bytes(r, row, ROW_PAYLOAD)};
        struct txn_hash hash = txn_hash_of(record.transaction_id);
        record.partition =
            spread_partition(&o->batch.arena, arena_copy(&o->batch.arena, record.partition),
                             pg_get_int4(r, row, ROW_SPREAD), &hash);
        uint64_t mark = outbox_mark(&record);
        if (pg_get_bool(r, row, ROW_DELAYED)) {
            if (o->marks.n > 0 && memmem(o->marks.p, o->marks.n, &mark, sizeof mark) != NULL)
                return false; /* its timer would be set before the row that it repeats is stored */
            outbox_add_delayed(o, id, &record);
        } else if (spool_batch_add(&o->batch, &record)) {
            spool_batch_limit(&o->batch, &record, pg_get_int8(r, row, ROW_BYTE_LIMIT));
            buf_put(&o->marks, &mark, sizeof mark);
            buf_put(&o->ids, &id, sizeof id);
            buf_put(&o->partitions, &record.partition, sizeof record.partition);
        } else if (pg_get_bool(r, row, ROW_DEDUPS)) {
            buf_put(&o->repeats, &id, sizeof id);
        } else {
            return false; /* a segment holds an id once: the repeat starts the next batch */
        }
    }
    return true;
}

static bool read_is_full(const PGresult *r)
{
    size_t bytes = 0;
    for (int row = 0; row < PQntuples(r); row++)
        bytes += pg_get_bytes(r, row, ROW_PAYLOAD).n;
    return PQntuples(r) >= READ_MAX_ROWS || bytes >= READ_MAX_BYTES;
}

/* Returns the pause. A row that commits after the read is announced, or found by the fallback.
 * Rows that came unannounced may be followed by more of their kind. */
static uint64_t outbox_end_round(struct outbox *o, bool moved)
{
    pace_note_round(&o->pace, o->drain.began_ms, moved, o->left);
    bool more = o->left || o->notified || (moved && !o->announced);
    return more ? pace_pause_ms(&o->pace, clock_mono_ms(), 0)
                : (uint64_t)o->keeper->settings.fallback_poll_ms;
}

static void put_ids(const struct buf *ids, struct pg_params *params)
{
    PG_ARRAY(params, PG_INT8, ids->n / sizeof(int64_t), ((const int64_t *)(const void *)ids->p)[i]);
}

static void move_build(struct pg_job *job, struct pg_params *params)
{
    struct outbox *o = TABLE_OWNER(job, struct outbox, drain.job);
    struct uuid request_id = uuid_v7();
    spool_batch_view(&o->batch, o->batch.segments, o->batch.count);
    store_bind(o->keeper->store, o->batch.views, o->batch.count, &request_id, false, params);
    put_ids(&o->ids, params);
    put_ids(&o->repeats, params);
    const struct slice *partitions = (const void *)o->partitions.p;
    PG_ARRAY(params, PG_TEXT, o->partitions.n / sizeof *partitions, partitions[i]);
}

static void outbox_committed(struct outbox *o, const PGresult *r)
{
    o->left |= PQntuples(r) == 0; /* another keeper has moved some of the rows */
    for (int row = 0; row < PQntuples(r); row++) {
        const struct store_segment *s = &o->batch.views[store_row_segment(r, row, o->batch.count)];
        (void)store_note_row(o->keeper->store, s, r, row);
        if (store_row_duplicates(r, row) == 0)
            slot_count(&o->keeper->slot.counters->push_messages, s->count);
        else
            o->left = true; /* the rest of the segment */
    }
    hints_wake_stored(o->hints, o->batch.views, o->batch.count, r);
}

static uint64_t move_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct outbox *o = TABLE_OWNER(job, struct outbox, drain.job);
    if (outcome->status != PG_DONE)
        return FAILED_PAUSE_MS;
    outbox_committed(o, outcome->result);
    return outbox_end_round(o, true);
}

static const struct pg_step move_step = {&move_statement, move_build, move_done, FAILURE};

static void delay_build(struct pg_job *job, struct pg_params *params)
{
    struct outbox *o = TABLE_OWNER(job, struct outbox, drain.job);
    struct uuid request_id = uuid_v7();
    spool_batch_view(&o->probes, o->probes.segments, o->probes.count);
    for (size_t i = 0; i < o->probes.count; i++)
        o->probes.views[i].probe = true;
    store_bind(o->keeper->store, o->probes.views, o->probes.count, &request_id, false, params);
    store_bind_segments(o->keeper->store, o->delayed, o->delayed_ids.n / sizeof(int64_t),
                        STORE_FRAMES_ONLY, params);
    put_ids(&o->delayed_ids, params);
}

/* As a worker does. A hint that gets lost costs one fallback interval. */
static void outbox_tell_timers(const struct outbox *o, int64_t wait_ms)
{
    struct timer_record record =
        timer_record_of(clock_mono_ms() + (uint64_t)(wait_ms > 0 ? wait_ms : 0), false);
    char path[PATH_MAX];
    fifo_path_timers(o->keeper->settings.run_dir, path, sizeof path);
    int fd = fifo_open_writer(path);
    if (fd < 0)
        return;
    (void)!fifo_write(fd, &record, sizeof record);
    (void)close(fd);
}

static uint64_t delay_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct outbox *o = TABLE_OWNER(job, struct outbox, drain.job);
    if (outcome->status != PG_DONE)
        return FAILED_PAUSE_MS;
    const PGresult *r = outcome->result;
    for (int row = 0; row < PQntuples(r); row++) {
        const struct store_segment *probe =
            &o->probes.views[store_row_segment(r, row, o->probes.count)];
        (void)store_note_row(o->keeper->store, probe, r, row);
        if (pg_get_int4(r, row, DELAY_POSTPONED) > 0)
            LOGGER_EVENT(LOGGER_WARN, "outbox",
                         "a delivered transaction_id is stored again as a postponement; the queue "
                         "option postponeByPush=false makes it a duplicate",
                         {"queue", probe->queue});
    }
    if (PQntuples(r) > 0)
        outbox_tell_timers(o, pg_get_int8(r, 0, DELAY_WAIT_MS));
    return o->batch.count > 0 ? pg_periodic_continue(&o->drain, &move_step)
                              : outbox_end_round(o, true);
}

static const struct pg_step delay_step = {&delay_statement, delay_build, delay_done, FAILURE};

static void read_build(struct pg_job *job, struct pg_params *params)
{
    struct outbox *o = TABLE_OWNER(job, struct outbox, drain.job);
    o->announced = o->notified;
    o->notified = false;
    pg_param_int4(params, READ_MAX_ROWS);
    pg_param_int4(params, READ_MAX_BYTES);
}

static uint64_t read_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct outbox *o = TABLE_OWNER(job, struct outbox, drain.job);
    spool_batch_clear(&o->batch);
    buf_clear(&o->ids);
    buf_clear(&o->repeats);
    buf_clear(&o->partitions);
    buf_clear(&o->delayed_ids);
    spool_batch_clear(&o->probes);
    buf_clear(&o->marks);
    if (outcome->status != PG_DONE)
        return FAILED_PAUSE_MS;
    o->left = !outbox_gather(o, outcome->result) || read_is_full(outcome->result);
    if (PQntuples(outcome->result) == 0)
        return outbox_end_round(o, false);
    return pg_periodic_continue(&o->drain, o->delayed_ids.n > 0 ? &delay_step : &move_step);
}

static const struct pg_step read_step = {&read_statement, read_build, read_done, FAILURE};

static uint64_t drain_skip(struct pg_job *job)
{
    const struct outbox *o = TABLE_OWNER(job, struct outbox, drain.job);
    return o->keeper->space.exhausted ? FAILED_PAUSE_MS : 0;
}

void outbox_wake(struct outbox *o)
{
    if (pg_periodic_pausing(&o->drain) && !o->drain.failing)
        pg_periodic_wake(&o->drain, pace_begin_ms(&o->pace, loop_now_ms(o->keeper->loop)));
}

void outbox_notified(void *keeper, const char *)
{
    struct outbox *o = ((struct keeper *)keeper)->outbox;
    o->notified = true;
    outbox_wake(o);
}

struct outbox *outbox_new(struct keeper *keeper, struct hints *hints)
{
    struct outbox *o = mem_alloc(sizeof *o);
    *o = (struct outbox){
        .keeper = keeper,
        .hints = hints,
        .drain = {.first = &read_step, .component = "outbox", .skip = drain_skip},
        .pace = {.interval_ms = PACE_OUTBOX_MS},
    };
    pg_periodic_start(&o->drain, keeper->loop, keeper->lane);
    return o;
}

void outbox_free(struct outbox *outbox)
{
    pg_periodic_stop(&outbox->drain);
    spool_batch_clear(&outbox->batch);
    buf_free(&outbox->ids);
    buf_free(&outbox->repeats);
    buf_free(&outbox->partitions);
    buf_free(&outbox->delayed_ids);
    spool_batch_clear(&outbox->probes);
    buf_free(&outbox->marks);
    free(outbox);
}
