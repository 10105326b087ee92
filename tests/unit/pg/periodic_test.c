/* Periodic work: rounds of several steps, the `failing` flag, skipping, waking and stopping. */
#include "lane_fixture.h"

#include "pg/periodic.h"

enum { FOR_EVER_MS = 10 * GUARD_MS };

static const struct pg_statement broken = {.name = "broken", .sql = "select 1 / 0"};

static struct pg_periodic periodic;
static int dones, skips;

static bool is_pausing(void)
{
    return dones > 0 && pg_periodic_pausing(&periodic);
}

static bool has_run_twice(void)
{
    return dones == 2;
}

static void start(struct pg_periodic config)
{
    dones = skips = 0;
    lane = lane_make(1, LONG_MS);
    periodic = config;
    pg_periodic_start(&periodic, loop, lane);
}

static void stop(void)
{
    pg_lane_free(lane);
    pg_periodic_stop(&periodic);
}

static void run_next_round(void)
{
    dones = 0;
    pg_periodic_wake(&periodic, clock_mono_ms());
    run_until(is_pausing);
}

static uint64_t last_done(struct pg_job *, const struct pg_outcome *)
{
    dones++;
    return FOR_EVER_MS;
}

static struct pg_step second_step = {.done = last_done};
static bool failing_in_round;

static uint64_t first_done(struct pg_job *, const struct pg_outcome *outcome)
{
    assert_int_equal(outcome->status, PG_DONE);
    return pg_periodic_continue(&periodic, &second_step);
}

static void second_build(struct pg_job *, struct pg_params *)
{
    failing_in_round = periodic.failing;
}

static void only_the_end_of_a_round_changes_failing(void **)
{
    static const struct pg_step first = {.statement = &one, .done = first_done};
    second_step.statement = &broken;
    second_step.build = second_build;
    start((struct pg_periodic){.first = &first});
    run_until(is_pausing);
    assert_true(periodic.failing && !failing_in_round);
    second_step.statement = &one;
    run_next_round();
    assert_true(!periodic.failing && failing_in_round);
    stop();
}

static void waking_build(struct pg_job *, struct pg_params *)
{
    if (dones == 0)
        pg_periodic_wake(&periodic, clock_mono_ms());
}

static void a_wake_during_a_round_ends_one_pause(void **)
{
    static const struct pg_step step = {&one, waking_build, last_done, NULL};
    start((struct pg_periodic){.first = &step});
    run_until(has_run_twice);
    assert_true(periodic.timer.at_ms > clock_mono_ms() + GUARD_MS);
    stop();
}

static uint64_t skip_twice(struct pg_job *)
{
    return ++skips <= 2 ? 1 : 0;
}

static void a_skipped_round_runs_nothing(void **)
{
    static const struct pg_step step = {.statement = &one, .done = last_done};
    start((struct pg_periodic){.first = &step, .skip = skip_twice});
    run_until(is_pausing);
    assert_int_equal(skips, 3);
    assert_int_equal(dones, 1);
    stop();
}

static uint64_t endless_done(struct pg_job *, const struct pg_outcome *)
{
    dones++;
    return pg_periodic_continue(&periodic, periodic.first);
}

static void freeing_the_lane_ends_a_round_without_a_failure(void **)
{
    static const struct pg_step step = {.statement = &nap, .done = endless_done};
    start((struct pg_periodic){.first = &step});
    run_until(sleeper_runs);
    stop();
    assert_int_equal(dones, 1);
    assert_false(periodic.failing);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(only_the_end_of_a_round_changes_failing),
        cmocka_unit_test(a_wake_during_a_round_ends_one_pause),
        cmocka_unit_test(a_skipped_round_runs_nothing),
        cmocka_unit_test(freeing_the_lane_ends_a_round_without_a_failure),
    };
    return cmocka_run_group_tests_name("periodic", tests, setup, teardown);
}
