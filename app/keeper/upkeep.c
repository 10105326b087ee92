/* Upkeep: small steps, so that no step holds a partition's lock for long, one after the other as
 * long as something is due. */
#include "keeper/upkeep.h"

#include "base/clock.h"
#include "base/logger.h"
#include "base/table.h"
#include "pg/periodic.h"
#include "pg/result.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

enum { FULL_DISK_INTERVAL_MS = 1000, OLD_SNAPSHOT_INTERVAL_MS = 60000 };

/* The statement of a purge that searches from the start of an index. While an old snapshot is open,
 * it frees no space and reads all that it has deleted, so it runs only once a minute. */
#define PURGE_SQL(call) "select " call ", queen.snapshot_oldest_v1()"

struct upkeep_task {
    const char *what;              /* for the log: "purged 7 hash rows" */
    struct pg_statement statement; /* two int4 arguments, one int8: how much was done */
    int32_t arguments[2];
    uint64_t interval_ms;
    /* The interval after a round that took under arguments[1] ms, so left nothing out. 0 = the
     * same.
     */
    uint64_t rest_ms;
    bool routine;              /* has work all the time, so only failures are logged */
    bool needs_room;           /* adds rows: arguments[0] is 0 while the disk is full */
    _Atomic uint64_t *counter; /* NULL = none */
    const struct space *space;
    struct pg_periodic periodic;
    struct pg_step step;
    char failure[64];
    int64_t done;            /* in this round */
    int64_t oldest_snapshot; /* after the last round of a PURGE_SQL; 0 = none was old */
    struct upkeep_task *next;
};

struct upkeep {
    struct keeper *keeper;
    struct upkeep_task *tasks;
    struct upkeep_task **end; /* where the next one is linked */
};

static void step_build(struct pg_job *job, struct pg_params *params)
{
    const struct upkeep_task *t = TABLE_OWNER(job, struct upkeep_task, periodic.job);
    pg_param_int4(params, t->needs_room && t->space->full ? 0 : t->arguments[0]);
    pg_param_int4(params, t->arguments[1]);
}

/* Call it once at the end of a round. True if a snapshot was old after the last round already. */
static bool round_note_snapshot(struct upkeep_task *t, const struct pg_outcome *outcome)
{
    int64_t last = t->oldest_snapshot;
    bool known = outcome->status == PG_DONE && PQnfields(outcome->result) > 1;
    t->oldest_snapshot = known ? pg_get_int8(outcome->result, 0, 1) : 0;
    return last != 0 && last == t->oldest_snapshot;
}

static uint64_t step_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct upkeep_task *t = TABLE_OWNER(job, struct upkeep_task, periodic.job);
    int64_t rows = outcome->status == PG_DONE ? pg_get_int8(outcome->result, 0, 0) : 0;
    t->done += rows;
    if (t->counter != NULL)
        slot_count(t->counter, (uint64_t)rows);
    /* Any bound may have ended the step, so only an empty one says that nothing is due. */
    if (rows > 0)
        return pg_periodic_continue(&t->periodic, &t->step);
    if (outcome->status == PG_DONE && t->done > 0 && !t->routine)
        logger_info("upkeep", "%s: %" PRId64, t->what, t->done);
    t->done = 0;
    bool urgent = t->space->full && t->interval_ms > FULL_DISK_INTERVAL_MS;
    bool rests = t->rest_ms > 0 && outcome->status == PG_DONE &&
                 clock_mono_ms() - t->periodic.began_ms < (uint64_t)t->arguments[1];
    uint64_t interval_ms = rests ? t->rest_ms : t->interval_ms;
    if (round_note_snapshot(t, outcome) && !t->space->full &&
        interval_ms < OLD_SNAPSHOT_INTERVAL_MS)
        interval_ms = OLD_SNAPSHOT_INTERVAL_MS;
    return pg_periodic_every(&t->periodic, urgent ? FULL_DISK_INTERVAL_MS : interval_ms);
}

static void upkeep_add(struct upkeep *u, struct upkeep_task task)
{
    struct upkeep_task *t = mem_zalloc(sizeof *t);
    *t = task;
    *u->end = t;
    u->end = &t->next;
    t->space = &u->keeper->space;
    t->statement.param_count = 2;
    t->statement.types[0] = t->statement.types[1] = PG_INT4;
    (void)snprintf(t->failure, sizeof t->failure, "%s: failed", t->what);
    t->step = (struct pg_step){&t->statement, step_build, step_done, t->failure};
    t->periodic = (struct pg_periodic){.first = &t->step, .component = "upkeep"};
    pg_periodic_start(&t->periodic, u->keeper->loop, u->keeper->lane);
}

/* Dead letters and traces are kept unless a setting limits their age. */
static void upkeep_add_history(struct upkeep *u, const struct settings *s)
{
    if (s->dlq_retention_days > 0)
        upkeep_add(
            u, (struct upkeep_task){.what = "old dead letters deleted",
                                    .statement = {.name = "retention_dlq",
                                                  .sql = "select queen.retention_dlq_v1($1, $2)"},
                                    .arguments = {1000, (int32_t)s->dlq_retention_days},
                                    .interval_ms = (uint64_t)s->retention_interval_ms});
    if (s->trace_retention_days > 0)
        upkeep_add(u, (struct upkeep_task){
                          .what = "old traces deleted",
                          .statement = {.name = "retention_traces",
                                        .sql = "select queen.retention_traces_v1($1, $2)"},
                          .arguments = {1000, (int32_t)s->trace_retention_days},
                          .interval_ms = (uint64_t)s->retention_interval_ms});
}

static void upkeep_add_sqs(struct upkeep *u, const struct settings *s)
{
    if (s->sqs)
        upkeep_add(
            u, (struct upkeep_task){.what = "expired keys of FIFO queues deleted",
                                    .statement = {.name = "sqs_keys_purge",
                                                  .sql = PURGE_SQL("queen.sqs_keys_purge_v1($1)")},
                                    .arguments = {2000},
                                    .interval_ms = 10000,
                                    .routine = true});
}

/* An age limit decides whether a job runs, so it does not rest with the purge. */
static void upkeep_add_jobs(struct upkeep *u, const struct settings *s)
{
    upkeep_add(u, (struct upkeep_task){.what = "rows of old jobs and removed groups deleted",
                                       .statement = {.name = "jobs_purge",
                                                     .sql = PURGE_SQL("queen.jobs_purge_v1($1)")},
                                       .arguments = {10000},
                                       .interval_ms = (uint64_t)s->retention_interval_ms});
    upkeep_add(u,
               (struct upkeep_task){.what = "expired replays deleted",
                                    .statement = {.name = "job_copies_expire",
                                                  .sql = "select queen.job_copies_expire_v1($1)"},
                                    .arguments = {10000},
                                    .interval_ms = (uint64_t)s->retention_interval_ms});
}

/* The work list is kept short, and changed groups and clears reach all partitions. */
static void upkeep_add_work(struct upkeep *u)
{
    upkeep_add(u, (struct upkeep_task){
                      .what = "finished work unlisted",
                      .statement = {.name = "sweep", .sql = "select queen.log_sweep_v1($1, $2)"},
                      .arguments = {250, 20},
                      .interval_ms = 1000,
                      .rest_ms = 5000,
                      .routine = true});
    upkeep_add(u, (struct upkeep_task){
                      .what = "steps through the partitions of changed groups and cleared queues",
                      .statement = {.name = "walks", .sql = "select queen.log_walks_v1($1, $2)"},
                      .arguments = {10, 20},
                      .interval_ms = 1000});
    upkeep_add(u,
               (struct upkeep_task){.what = "old wake-ups purged",
                                    .statement = {.name = "wakeups_purge",
                                                  .sql = "select queen.log_wakeups_purge_v1($1)"},
                                    .arguments = {10000},
                                    .interval_ms = 60000,
                                    .routine = true});
}

/* Reads take steps too, so these only keep a read from finding much to do. */
static void upkeep_add_feeds(struct upkeep *u, const struct settings *s)
{
    upkeep_add(u, (struct upkeep_task){.what = "steps of feeds",
                                       .statement = {.name = "feeds_step",
                                                     .sql = "select queen.feeds_step_v1($1, $2)"},
                                       .arguments = {1000, 20},
                                       .interval_ms = 2000,
                                       .needs_room = true,
                                       .routine = true});
    upkeep_add(u, (struct upkeep_task){.what = "feed entries of deleted messages purged",
                                       .statement = {.name = "feed_purge",
                                                     .sql = PURGE_SQL("queen.feed_purge_v1($1)")},
                                       .arguments = {2000},
                                       .interval_ms = (uint64_t)s->retention_interval_ms,
                                       .routine = true});
}

struct upkeep *upkeep_new(struct keeper *keeper)
{
    struct upkeep *u = mem_zalloc(sizeof *u);
    const struct settings *s = &keeper->settings;
    u->keeper = keeper;
    u->end = &u->tasks;
    upkeep_add(u,
               (struct upkeep_task){.what = "hash rows purged",
                                    .statement = {.name = "txns_purge",
                                                  .sql = "select queen.log_txns_purge_v1($1, $2)"},
                                    .arguments = {100, 10000},
                                    .interval_ms = 10000});
    upkeep_add(
        u, (struct upkeep_task){.what = "restored hash rows purged",
                                .statement = {.name = "old_txns_purge",
                                              .sql = "select queen.log_old_txns_purge_v1($1, $2)"},
                                .arguments = {10000, 900},
                                .interval_ms = 10000});
    upkeep_add(
        u, (struct upkeep_task){.what = "records of passed messages purged",
                                .statement = {.name = "passed_purge",
                                              .sql = "select queen.log_passed_purge_v1($1, $2)"},
                                .arguments = {1000, 3600},
                                .interval_ms = 10000});
    upkeep_add(
        u, (struct upkeep_task){.what = "records of ended leases purged",
                                .statement = {.name = "lease_partitions_purge",
                                              .sql = "select queen.lease_partitions_purge_v1($1)"},
                                .arguments = {200},
                                .interval_ms = 10000,
                                .routine = true});
    upkeep_add_jobs(u, s);
    upkeep_add(u,
               (struct upkeep_task){.what = "unique keys checked",
                                    .statement = {.name = "job_keys_purge",
                                                  .sql = PURGE_SQL("queen.job_keys_purge_v1($1)")},
                                    .arguments = {200},
                                    .interval_ms = (uint64_t)s->retention_interval_ms});
    upkeep_add(u, (struct upkeep_task){
                      .what = "segments past their retention deleted, or partitions spared",
                      .statement = {.name = "retention_expired",
                                    .sql = "select queen.log_retention_expired_v1($1, $2)"},
                      .arguments = {100, (int32_t)s->retention_batch_size},
                      .interval_ms = (uint64_t)s->retention_interval_ms});
    upkeep_add(u, (struct upkeep_task){
                      .what = "consumed segments deleted, or partitions spared",
                      .statement = {.name = "retention_completed",
                                    .sql = "select queen.log_retention_completed_v1($1, $2)"},
                      .arguments = {1000, (int32_t)s->retention_batch_size},
                      .interval_ms = (uint64_t)s->retention_interval_ms});
    upkeep_add(
        u, (struct upkeep_task){.what = "rows of deleted queues deleted",
                                .statement = {.name = "deleted_purge",
                                              .sql = "select queen.log_deleted_purge_v1($1, $2)"},
                                .arguments = {1000, 200},
                                .interval_ms = 10000});
    int64_t twice_s = 2 * s->request_timeout_ms / 1000 + 1;
    upkeep_add(u, (struct upkeep_task){
                      .what = "outcomes of transactions forgotten",
                      .statement = {.name = "request_outcomes_purge",
                                    .sql = PURGE_SQL("queen.request_outcomes_purge_v1($1, $2)")},
                      .arguments = {10000, (int32_t)(s->request_id_window_s > twice_s
                                                         ? s->request_id_window_s
                                                         : twice_s)},
                      .interval_ms = 10000});
    upkeep_add(u, (struct upkeep_task){
                      .what = "expired or deleted keys swept",
                      .statement = {.name = "kv_sweep",
                                    .sql = "select queen.kv_sweep_v1($1 + 0 * $2)::bigint"},
                      .arguments = {1000, 0},
                      .interval_ms = 5000,
                      .counter = &keeper->slot.counters->kv_swept});
    upkeep_add(u,
               (struct upkeep_task){.what = "rows of time series deleted",
                                    .statement = {.name = "metrics_purge",
                                                  .sql = "select queen.metrics_purge_v1($1, $2)"},
                                    .arguments = {(int32_t)s->metrics_retention_days, 1000},
                                    .interval_ms = 60000});
    upkeep_add(u,
               (struct upkeep_task){.what = "idle ephemeral queues deleted",
                                    .statement = {.name = "ephemeral_sweep",
                                                  .sql = "select queen.ephemeral_sweep_v1($1, $2)"},
                                    .arguments = {20, (int32_t)s->ephemeral_idle_s},
                                    .interval_ms = 2000});
    if (s->partition_cleanup)
        upkeep_add(u, (struct upkeep_task){
                          .what = "empty partitions deleted",
                          .statement = {.name = "partitions_cleanup",
                                        .sql = "select queen.log_partitions_cleanup_v1($1, $2)"},
                          .arguments = {100, (int32_t)s->partition_cleanup_days},
                          .interval_ms = 60000});
    upkeep_add_history(u, s);
    upkeep_add_sqs(u, s);
    upkeep_add_work(u);
    upkeep_add_feeds(u, s);
    return u;
}

void upkeep_wake(struct upkeep *upkeep)
{
    for (struct upkeep_task *t = upkeep->tasks; t != NULL; t = t->next)
        pg_periodic_wake(&t->periodic, loop_now_ms(upkeep->keeper->loop));
}

void upkeep_free(struct upkeep *upkeep)
{
    for (struct upkeep_task *t = upkeep->tasks, *next; t != NULL; t = next) {
        next = t->next;
        pg_periodic_stop(&t->periodic);
        free(t);
    }
    free(upkeep);
}
