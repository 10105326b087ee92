/* Reads the hashes of partitions that pushes were found to be behind on, one bounded step at a
 * time, and rests as long as a step took: it never takes more than half of a database connection.
 * What it has learnt lies in shared memory, so the next keeper goes on where one died. */
#include "keeper/dedup.h"

#include "base/clock.h"
#include "base/logger.h"
#include "base/table.h"
#include "log/txn_hash.h"
#include "pg/result.h"
#include "shm/dedup.h"

#include <stdlib.h>

enum {
    TICK_MS = 100, /* while messages are stored */
    IDLE_MS = 500,
    WINDOW_MS = 60000, /* how often the queues are asked for their windows */
    STEP_HASHES = 65536,
    FAILED_PAUSE_MS = 1000,
};

struct dedup_reader {
    struct keeper *keeper;
    struct pg_lane *lane; /* its own: nothing else may wait for a long step */
    struct loop_timer timer, rest;
    struct pg_job read, ask_window;
    struct dedup_want want;
    int64_t window_s;
    uint64_t began_ms, window_asked_ms;
    bool failing; /* logged already */
};

PG_STATEMENT(read_statement, "dedup_read",
             "select above, hashes, at from queen.log_txn_read_v1($1, $2, $3, $4, $5)", PG_UUID,
             PG_INT8, PG_INT8, PG_TIMESTAMPTZ, PG_INT4);
enum { READ_ABOVE, READ_HASHES, READ_AT };

PG_STATEMENT(window_statement, "dedup_window", "select queen.log_dedup_window_v1()");

static void reader_next(struct dedup_reader *d)
{
    if (d->read.state != PG_JOB_IDLE || loop_timer_armed(&d->rest) ||
        !dedup_wanted(d->keeper->shm, &d->want))
        return;
    d->began_ms = clock_mono_ms();
    pg_lane_submit(d->lane, &d->read);
}

static void reader_rested(struct loop_timer *timer)
{
    reader_next(TABLE_OWNER(timer, struct dedup_reader, rest));
}

static void read_build(struct pg_job *job, struct pg_params *params)
{
    const struct dedup_reader *d = TABLE_OWNER(job, struct dedup_reader, read);
    const struct dedup_vouch *vouch = &d->want.vouch;
    pg_param_uuid(params, &vouch->partition_id);
    if (d->want.below)
        pg_param_int8(params, vouch->from);
    else
        pg_param_null(params);
    pg_param_int8(params, vouch->upto);
    pg_param_int8(params, vouch->upto_us - CLOCK_PG_EPOCH_US);
    pg_param_int4(params, STEP_HASHES);
}

static void read_learn(struct dedup_reader *d, const PGresult *r)
{
    struct shm *shm = d->keeper->shm;
    if (pg_is_null(r, 0, READ_ABOVE))
        return;
    struct slice hashes = pg_get_bytes(r, 0, READ_HASHES);
    int64_t at = pg_get_time_us(r, 0, READ_AT);
    if (pg_get_bool(r, 0, READ_ABOVE))
        dedup_learn_above(shm, &d->want, hashes, at);
    else
        dedup_learn_below(shm, &d->want, hashes, at);
    slot_count(&d->keeper->slot.counters->dedup_read_up, hashes.n / TXN_HASH_SIZE);
}

static void read_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct dedup_reader *d = TABLE_OWNER(job, struct dedup_reader, read);
    struct loop *loop = d->keeper->loop;
    uint64_t now = clock_mono_ms(), rest = now - d->began_ms;
    if (outcome->status == PG_DONE) {
        read_learn(d, outcome->result);
    } else {
        /* The next push that is behind asks for it again. */
        if (!d->failing && !d->keeper->stopping)
            logger_warn("dedup", "cannot read hashes: %s", outcome->text);
        rest = FAILED_PAUSE_MS;
    }
    d->failing = outcome->status != PG_DONE;
    if (!d->keeper->stopping)
        loop_timer_set(loop, &d->rest, now + rest);
}

static void window_build(struct pg_job *, struct pg_params *) {}

static void window_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct dedup_reader *d = TABLE_OWNER(job, struct dedup_reader, ask_window);
    if (outcome->status == PG_DONE)
        d->window_s = pg_get_int4(outcome->result, 0, 0);
    else /* not at every tick: it may be refused for long */
        d->window_asked_ms -= WINDOW_MS - FAILED_PAUSE_MS;
}

/* Returns whether messages have come or gone since the last time. */
static bool reader_show(struct dedup_reader *d)
{
    struct slot_counters *c = d->keeper->slot.counters;
    struct dedup_stats stats;
    dedup_stats(d->keeper->shm, &stats);
    bool changed = stats.messages != atomic_load(&c->dedup_messages);
    atomic_store(&c->dedup_messages, stats.messages);
    atomic_store(&c->dedup_bytes, stats.bytes);
    atomic_store(&c->dedup_reach_seconds, stats.reach_s);
    return changed;
}

static void reader_tick(struct loop_timer *timer)
{
    struct dedup_reader *d = TABLE_OWNER(timer, struct dedup_reader, timer);
    uint64_t now = loop_now_ms(d->keeper->loop);
    dedup_tend(d->keeper->shm, d->window_s);
    loop_timer_set(d->keeper->loop, timer, now + (reader_show(d) ? TICK_MS : IDLE_MS));
    if (now >= d->window_asked_ms + WINDOW_MS && d->ask_window.state == PG_JOB_IDLE) {
        d->window_asked_ms = now;
        pg_lane_submit(d->lane, &d->ask_window);
    }
    reader_next(d);
}

struct dedup_reader *dedup_reader_new(struct keeper *keeper)
{
    struct dedup_reader *d = mem_zalloc(sizeof *d);
    d->keeper = keeper;
    d->window_s = 3600; /* as queues have it by default */
    d->read = (struct pg_job){.statement = &read_statement, .build = read_build, .done = read_done};
    d->ask_window =
        (struct pg_job){.statement = &window_statement, .build = window_build, .done = window_done};
    struct pg_lane_config lane = {.name = "dedup",
                                  .conninfo = keeper->settings.database_url,
                                  .connections = 1,
                                  .kind = PG_LANE_OPTIONAL,
                                  .statement_timeout_ms =
                                      (uint64_t)keeper->settings.statement_timeout_ms};
    d->lane = keeper->settings.share_connections ? pg_lane_share(keeper->timers_lane)
                                                 : pg_lane_new(keeper->loop, &lane);
    d->timer.fire = reader_tick;
    d->rest.fire = reader_rested;
    reader_tick(&d->timer);
    return d;
}

void dedup_reader_free(struct dedup_reader *d)
{
    pg_lane_free(d->lane);
    loop_timer_cancel(d->keeper->loop, &d->timer);
    loop_timer_cancel(d->keeper->loop, &d->rest);
    free(d);
}
