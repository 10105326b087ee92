/* The rounds that give space back. */
#include "keeper/reclaim.h"

#include "base/clock.h"
#include "base/logger.h"
#include "base/table.h"
#include "pg/periodic.h"
#include "pg/result.h"
#include "pg/retry.h"

#include <inttypes.h>
#include <stdlib.h>

enum {
    ROUND_MS = 1000,
    REST_FACTOR = 5,         /* after a vacuum and rewrite, so many times their duration pass */
    STATEMENT_MS = 21600000, /* a vacuum of a large table takes hours */
    COPY_FACTOR = 3,         /* a copy is written to the WAL too, and its size is an estimate */
};

struct reclaim {
    struct keeper *keeper;
    struct pg_lane *lane; /* opened at the first need, so that a long vacuum holds up nothing */
    struct loop_timer wait;
    struct pg_periodic round;
    uint64_t rest_until_ms;
};

/* A role that does not own the tables gets warnings, and autovacuum does the work later. */
PG_STATEMENT(vacuum_statement, "reclaim_vacuum",
             "vacuum (skip_locked, index_cleanup on) queen.log_segments, queen.log_txns,"
             " queen.log_old_txns, queen.log_dlq, queen.log_timers, queen.kv, queen.outbox,"
             " queen.ephemeral_messages, queen.message_traces, queen.stream_state");
PG_STATEMENT(rewrite_statement, "reclaim_rewrite",
             "select name, freed from queen.storage_rewrite_v1($1)", PG_INT8);
PG_STATEMENT(measure_statement, "reclaim_measure", "select queen.storage_reusable_v1()");

/* Reusable space is measured a little early, so that it is known before it is needed. */
static bool space_is_near(const struct space *space)
{
    const struct disk *d = &space->disk;
    return space->database_full || (d->measured && d->free <= d->reserve + 2 * d->relief);
}

static void rewrite_build(struct pg_job *job, struct pg_params *params)
{
    struct disk d = disk_measure(&TABLE_OWNER(job, struct reclaim, round.job)->keeper->settings);
    pg_param_int8(params, (int64_t)(d.free / COPY_FACTOR));
}

static uint64_t rewrite_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct reclaim *r = TABLE_OWNER(job, struct reclaim, round.job);
    uint64_t now = clock_mono_ms();
    r->rest_until_ms = now + ROUND_MS + REST_FACTOR * (now - r->round.began_ms);
    if (outcome->status == PG_DONE && PQntuples(outcome->result) > 0)
        logger_info("storage", "%.*s was rewritten, which freed %" PRId64 " MiB",
                    SLICE_ARGS(pg_get_bytes(outcome->result, 0, 0)),
                    pg_get_int8(outcome->result, 0, 1) / (int64_t)DISK_MIB);
    return 0; /* what was reusable may be free now, and must not count twice */
}

static const struct pg_step rewrite_step = {&rewrite_statement, rewrite_build, rewrite_done,
                                            "cannot rewrite a table"};

/* The round goes on after a failure: behind a pooler in transaction mode, a vacuum is refused. */
static uint64_t vacuum_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct reclaim *r = TABLE_OWNER(job, struct reclaim, round.job);
    if (outcome->status != PG_DONE)
        logger_debug("storage", "cannot vacuum: %s", outcome->text);
    return pg_periodic_continue(&r->round, &rewrite_step);
}

static const struct pg_step vacuum_step = {&vacuum_statement, NULL, vacuum_done, NULL};

static uint64_t measure_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct reclaim *r = TABLE_OWNER(job, struct reclaim, round.job);
    struct keeper *k = r->keeper;
    uint64_t bytes = outcome->status == PG_DONE ? (uint64_t)pg_get_int8(outcome->result, 0, 0) : 0;
    uint64_t pending = slot_storage_pending(k->shm);
    space_set_reusable(k->shm, bytes > pending ? bytes - pending : 0);
    struct space space = space_read(k->shm, &k->settings);
    bool needed =
        space.database_full || (space.disk.measured && space_is_short(&space, space.disk.relief));
    if (outcome->status != PG_DONE && !pg_outcome_is_disk_full(outcome))
        return ROUND_MS;
    if (needed && loop_now_ms(k->loop) >= r->rest_until_ms)
        return pg_periodic_continue(&r->round, &vacuum_step);
    return ROUND_MS;
}

static const struct pg_step measure_step = {&measure_statement, NULL, measure_done,
                                            "cannot measure reusable space"};

static uint64_t round_skip(struct pg_job *job)
{
    const struct keeper *k = TABLE_OWNER(job, struct reclaim, round.job)->keeper;
    if (space_is_near(&k->space))
        return 0;
    space_set_reusable(k->shm, 0);
    return ROUND_MS;
}

static void reclaim_wait(struct loop_timer *timer)
{
    struct reclaim *r = TABLE_OWNER(timer, struct reclaim, wait);
    struct keeper *k = r->keeper;
    if (!space_is_near(&k->space)) {
        space_set_reusable(k->shm, 0);
        loop_timer_set(k->loop, timer, loop_now_ms(k->loop) + ROUND_MS);
        return;
    }
    struct pg_lane_config lane = {.name = "reclaim",
                                  .conninfo = k->settings.database_url,
                                  .connections = 1,
                                  .statement_timeout_ms = STATEMENT_MS};
    r->lane = pg_lane_new(k->loop, &lane);
    pg_periodic_start(&r->round, k->loop, r->lane);
}

struct reclaim *reclaim_new(struct keeper *keeper)
{
    struct reclaim *r = mem_alloc(sizeof *r);
    *r = (struct reclaim){
        .keeper = keeper,
        .wait.fire = reclaim_wait,
        .round = {.first = &measure_step, .component = "storage", .skip = round_skip},
    };
    reclaim_wait(&r->wait);
    return r;
}

void reclaim_free(struct reclaim *r)
{
    loop_timer_cancel(r->keeper->loop, &r->wait);
    if (r->lane != NULL) {
        pg_lane_free(r->lane);
        pg_periodic_stop(&r->round);
    }
    free(r);
}
