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
    STATEMENT_MS = 21600000,  /* a vacuum of a large table takes hours */
    COPY_FACTOR = 3,          /* a copy is written to the WAL too, and its size is an estimate */
    REWRITE_MS = 5000,        /* requests wait for a rewrite, and scattered rows are slow to read */
    REWRITE_AGAIN_MS = 60000, /* after one that took longer */
};

struct reclaim {
    struct keeper *keeper;
    struct pg_lane *lane; /* opened at the first need, so that a long vacuum holds up nothing */
    struct loop_timer wait;
    struct pg_periodic round;
    struct pg_step vacuum;
    bool unfinished; /* the last round vacuumed, and more may have been deleted meanwhile */
    uint64_t rest_until_ms, rewrite_from_ms;
    int64_t database_size; /* in the last round; INT64_MAX if it may have shrunk unseen */
};

/* VACUUM takes no parameter and cannot run in a function. A role that does not own the table gets a
 * warning, and autovacuum does the work later. */
/* Versions 14 and 19 of clang-format lay out braces in a macro differently. */
// clang-format off
#define VACUUM_OF(table) \
    {.name = #table, .sql = "vacuum (skip_locked, index_cleanup on) queen." #table}
// clang-format on
static const struct pg_statement vacuums[] = {
    VACUUM_OF(log_segments), VACUUM_OF(log_txns),           VACUUM_OF(log_old_txns),
    VACUUM_OF(log_dlq),      VACUUM_OF(log_timers),         VACUUM_OF(kv),
    VACUUM_OF(outbox),       VACUUM_OF(ephemeral_messages), VACUUM_OF(message_traces),
    VACUUM_OF(stream_state), VACUUM_OF(schedules),          VACUUM_OF(job_attempts),
    VACUUM_OF(flow_jobs),    VACUUM_OF(feed_entries),
};

PG_STATEMENT(due_statement, "reclaim_due", "select queen.storage_vacuum_due_v1($1)", PG_TEXT_ARRAY);
PG_STATEMENT(rewrite_statement, "reclaim_rewrite",
             "select name, freed from queen.storage_rewrite_v1($1)", PG_INT8);
PG_STATEMENT(settle_statement, "reclaim_settle", "select queen.storage_settle_v1($1)", PG_INT8);
PG_STATEMENT(measure_statement, "reclaim_measure", "select queen.storage_reusable_v1()");

/* The work begins a little before the first refusal, which it may prevent. */
static bool space_is_near(const struct space *space)
{
    const struct disk *d = &space->disk;
    return space->database_full || (d->measured && d->free <= d->reserve + 2 * d->relief);
}

static uint64_t round_end(struct reclaim *r)
{
    uint64_t now = clock_mono_ms();
    r->rest_until_ms = now + ROUND_MS / 2 + (now - r->round.began_ms) / 4;
    return 0; /* what was reusable may be free now, and must not count twice */
}

static void rewrite_build(struct pg_job *job, struct pg_params *params)
{
    struct disk d = disk_measure(&TABLE_OWNER(job, struct reclaim, round.job)->keeper->settings);
    pg_param_int8(params, (int64_t)(d.free / COPY_FACTOR));
}

static uint64_t rewrite_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct reclaim *r = TABLE_OWNER(job, struct reclaim, round.job);
    if (outcome->status != PG_DONE && clock_mono_ms() >= job->deadline_ms)
        r->rewrite_from_ms = clock_mono_ms() + REWRITE_AGAIN_MS;
    job->deadline_ms = 0;
    if (outcome->status == PG_DONE && PQntuples(outcome->result) > 0)
        logger_info("storage", "%.*s was rewritten, which freed %" PRId64 " MiB",
                    SLICE_ARGS(pg_get_bytes(outcome->result, 0, 0)),
                    pg_get_int8(outcome->result, 0, 1) / (int64_t)DISK_MIB);
    return round_end(r);
}

static const struct pg_step rewrite_step = {&rewrite_statement, rewrite_build, rewrite_done,
                                            "cannot rewrite a table"};

static uint64_t rewrite_begin(struct reclaim *r)
{
    if (clock_mono_ms() < r->rewrite_from_ms)
        return round_end(r);
    r->round.job.deadline_ms = clock_mono_ms() + REWRITE_MS;
    return pg_periodic_continue(&r->round, &rewrite_step);
}

/* The round goes on after a failure: behind a pooler in transaction mode, a vacuum is refused. */
static uint64_t vacuum_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct reclaim *r = TABLE_OWNER(job, struct reclaim, round.job);
    if (outcome->status != PG_DONE)
        logger_debug("storage", "cannot vacuum: %s", outcome->text);
    return rewrite_begin(r);
}

static void due_build(struct pg_job *, struct pg_params *params)
{
    pg_array_begin(params, PG_TEXT);
    for (size_t i = 0; i < sizeof vacuums / sizeof *vacuums; i++)
        pg_array_bytes(params, slice_of(vacuums[i].name));
    pg_array_end(params);
}

static uint64_t due_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct reclaim *r = TABLE_OWNER(job, struct reclaim, round.job);
    if (outcome->status != PG_DONE)
        return ROUND_MS;
    r->unfinished = !pg_is_null(outcome->result, 0, 0);
    if (!r->unfinished)
        return rewrite_begin(r);
    r->vacuum = (struct pg_step){.statement = &vacuums[pg_get_int4(outcome->result, 0, 0) - 1],
                                 .done = vacuum_done};
    return pg_periodic_continue(&r->round, &r->vacuum);
}

static const struct pg_step due_step = {&due_statement, due_build, due_done,
                                        "cannot choose a table to vacuum"};

static uint64_t vacuum_begin(struct reclaim *r)
{
    struct keeper *k = r->keeper;
    struct space space = space_read(k->shm, &k->settings);
    bool needed = space.database_full ||
                  (space.disk.measured && space_is_short(&space, 2 * space.disk.relief));
    if ((needed || r->unfinished) && loop_now_ms(k->loop) >= r->rest_until_ms)
        return pg_periodic_continue(&r->round, &due_step);
    return ROUND_MS;
}

static void settle_build(struct pg_job *job, struct pg_params *params)
{
    pg_param_int8(params, TABLE_OWNER(job, struct reclaim, round.job)->database_size);
}

static uint64_t settle_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct reclaim *r = TABLE_OWNER(job, struct reclaim, round.job);
    r->database_size = outcome->status == PG_DONE ? pg_get_int8(outcome->result, 0, 0) : INT64_MAX;
    return vacuum_begin(r);
}

static const struct pg_step settle_step = {&settle_statement, settle_build, settle_done,
                                           "cannot run a checkpoint"};

static uint64_t measure_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct reclaim *r = TABLE_OWNER(job, struct reclaim, round.job);
    struct keeper *k = r->keeper;
    uint64_t bytes = outcome->status == PG_DONE ? (uint64_t)pg_get_int8(outcome->result, 0, 0) : 0;
    uint64_t pending = slot_storage_pending(k->shm);
    space_set_reusable(k->shm, bytes > pending ? bytes - pending : 0);
    if (outcome->status != PG_DONE && !pg_outcome_is_disk_full(outcome))
        return ROUND_MS;
    /* PostgreSQL crashes if a checkpoint cannot write its small files. */
    if (disk_measure(&k->settings).free < DISK_MIB)
        return vacuum_begin(r);
    return pg_periodic_continue(&r->round, &settle_step);
}

static const struct pg_step measure_step = {&measure_statement, NULL, measure_done,
                                            "cannot measure reusable space"};

static uint64_t round_skip(struct pg_job *job)
{
    struct reclaim *r = TABLE_OWNER(job, struct reclaim, round.job);
    if (space_is_near(&r->keeper->space))
        return 0;
    space_set_reusable(r->keeper->shm, 0);
    r->database_size = INT64_MAX;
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
                                  .kind = PG_LANE_OPTIONAL,
                                  .statement_timeout_ms = STATEMENT_MS};
    r->lane = pg_lane_new(k->loop, &lane);
    pg_periodic_start(&r->round, k->loop, r->lane);
}

struct reclaim *reclaim_new(struct keeper *keeper)
{
    struct reclaim *r = mem_alloc(sizeof *r);
    *r = (struct reclaim){
        .keeper = keeper,
        .database_size = INT64_MAX,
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
