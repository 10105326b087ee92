/* For tests of lanes: a PostgreSQL of the test's own, and jobs that record what happened to them.
 * Nothing here is decided by a timing: actions wait for what pg_stat_activity shows. */
#ifndef TESTS_LANE_FIXTURE_H
#define TESTS_LANE_FIXTURE_H

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "../postgres_fixture.h"
#include "base/clock.h"
#include "base/logger.h"
#include "base/table.h"
#include "pg/lane.h"
#include "pg/result.h"

enum { GUARD_MS = 60000, LONG_MS = 30000 };

static struct postgres pg;
static struct loop *loop;

/* A job that records what happened to it. */
struct probe {
    struct pg_job job;
    int builds, dones;
    enum pg_status status;
    char sqlstate[6];
    char text[300];
    int64_t value; /* first column, when it is an int8 */
    size_t number, size;
    uint64_t order;
};

static uint64_t done_count, done_until;
static void (*checker)(const struct pg_outcome *outcome);

static inline void probe_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct probe *p = TABLE_OWNER(job, struct probe, job);
    p->dones++;
    p->order = ++done_count;
    p->status = outcome->status;
    memcpy(p->sqlstate, outcome->sqlstate, sizeof p->sqlstate);
    (void)snprintf(p->text, sizeof p->text, "%s", outcome->text);
    assert_int_equal(outcome->status == PG_DONE, outcome->result != NULL);
    if (outcome->status == PG_DONE && PQntuples(outcome->result) == 1 &&
        PQftype(outcome->result, 0) == PG_INT8)
        p->value = pg_get_int8(outcome->result, 0, 0);
    if (checker != NULL)
        checker(outcome);
    if (done_count == done_until)
        loop_stop(loop);
}

static inline void guard_fire(struct loop_timer *)
{
    (void)fprintf(stderr, "the test hangs\n");
    postgres_destroy(&pg);
    abort();
}

static inline void loop_guarded(void)
{
    struct loop_timer guard = {.fire = guard_fire};
    loop_timer_set(loop, &guard, clock_mono_ms() + GUARD_MS);
    loop_run(loop);
    loop_timer_cancel(loop, &guard);
}

/* Runs until `n` further jobs are done. */
static inline void run_jobs(uint64_t n)
{
    done_until = done_count + n;
    loop_guarded();
}

/* Runs the loop until `what` holds. */
static struct {
    struct loop_timer timer;
    bool (*holds)(void);
} wait;

static inline void wait_fire(struct loop_timer *timer)
{
    if (wait.holds())
        loop_stop(loop);
    else
        loop_timer_set(loop, timer, clock_mono_ms() + 5);
}

static inline void run_until(bool (*holds)(void))
{
    wait.holds = holds;
    wait.timer.fire = wait_fire;
    loop_timer_set(loop, &wait.timer, clock_mono_ms());
    loop_guarded();
}

static struct pg_lane *lane;

static inline bool lane_is_up(void)
{
    return pg_lane_has_idle(lane);
}

static inline bool sleeper_runs(void)
{
    return postgres_is(&pg, "select count(*) > 0 from pg_stat_activity where application_name"
                            " ~ '^queen-test ' and wait_event = 'PgSleep'");
}

static inline struct pg_lane *lane_make(int connections, uint64_t timeout_ms)
{
    struct pg_lane_config config = {.name = "test",
                                    .conninfo = pg.conninfo,
                                    .connections = connections,
                                    .statement_timeout_ms = timeout_ms};
    return pg_lane_new(loop, &config);
}

static inline void count_build(struct pg_job *job, struct pg_params *)
{
    TABLE_OWNER(job, struct probe, job)->builds++;
}

static inline void number_build(struct pg_job *job, struct pg_params *params)
{
    struct probe *p = TABLE_OWNER(job, struct probe, job);
    p->builds++;
    pg_param_int8(params, (int64_t)p->number);
}

static inline void bytes_build(struct pg_job *job, struct pg_params *params)
{
    struct probe *p = TABLE_OWNER(job, struct probe, job);
    char *bytes = mem_alloc(p->size);
    memset(bytes, 0xa5, p->size);
    p->builds++;
    pg_param_bytea(params, (struct slice){bytes, p->size});
    free(bytes);
}

static const struct pg_statement one = {.name = "one", .sql = "select 1::int8"};
static const struct pg_statement nap = {.name = "nap", .sql = "select pg_sleep(600)"};
static const struct pg_statement size_of = {
    .name = "size_of", .sql = "select length($1)::int8", .param_count = 1, .types = {PG_BYTEA}};

static inline struct probe probe_of(const struct pg_statement *statement)
{
    return (struct probe){
        .job = {.statement = statement,
                .done = probe_done,
                .build = statement->param_count == 1 ? number_build : count_build}};
}

static inline void submit(struct probe *p)
{
    pg_lane_submit(lane, &p->job);
}

/* The lane still, or again, runs statements. */
static inline void check_works(void)
{
    struct probe p = probe_of(&one);
    p.job.deadline_ms = clock_mono_ms() + LONG_MS;
    submit(&p);
    run_jobs(1);
    assert_string_equal(p.text, "");
    assert_int_equal(p.status, PG_DONE);
    assert_int_equal(p.value, 1);
}

static inline bool jobs_are_running(void)
{
    return pg_lane_queued(lane) == 0;
}

/* Waits for as long as the test holds advisory lock 1. */
static const struct pg_statement held = {.name = "held",
                                         .sql = "select pg_advisory_xact_lock_shared(1)"};

static inline PGconn *hold(void)
{
    PGconn *holder = PQconnectdb(pg.conninfo);
    PQclear(PQexec(holder, "select pg_advisory_lock(1)"));
    return holder;
}

/* Makes the lane open so many connections, at most four, and leaves them idle. */
static inline void lane_fill(size_t connections)
{
    struct probe p[4];
    PGconn *holder = hold();
    for (size_t i = 0; i < connections; i++) {
        p[i] = probe_of(&held);
        p[i].job.deadline_ms = clock_mono_ms() + LONG_MS;
        submit(&p[i]);
    }
    run_until(jobs_are_running);
    PQfinish(holder);
    run_jobs(connections);
    assert_int_equal(pg_lane_up(lane), connections);
}

static inline int setup(void **)
{
    logger_init("lane_test", getenv("VERBOSE") != NULL ? LOGGER_DEBUG : LOGGER_ERROR);
    postgres_make(&pg);
    postgres_ask(&pg, "create table kept (n int8)");
    postgres_ask(&pg, "create table shape (n int8)");
    postgres_ask(&pg, "create table twice (n int unique deferrable initially deferred)");
    postgres_ask(&pg, "insert into twice values (1)");
    loop = loop_new();
    return 0;
}

static inline int teardown(void **)
{
    loop_free(loop);
    postgres_destroy(&pg);
    return 0;
}

#endif
