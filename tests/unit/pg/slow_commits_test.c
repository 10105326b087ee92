/* The pacer in simulated time, with a disk that runs one fsync at a time for all waiting commits.
 * This file replaces the clock, the loop and the lane. */
#include "base/clock.h"
#include "pg/pacer.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum {
    TICK_US = 50,
    RUN_US = 20000000,
    WORK_US = 300, /* of a statement, before its commit */
    CONNECTIONS = 2,
    CLIENTS_MAX = 64,
    FAST_US = 200,
    SLOW_US = 4500,
};

struct load {
    uint64_t fsync_us;
    size_t clients;       /* each sends again when it is answered, */
    uint64_t think_us;    /* after this time */
    uint64_t interval_us; /* or else requests come at this pace */
    bool busy_disk;       /* somebody else always waits for an fsync */
    bool consumes;        /* as in struct pacer */
    bool turns_fast;      /* in the second half, an fsync takes a fifth of the time */
    bool one_lock;        /* a statement beside another gets nothing, and is repeated */
};

struct statement {
    size_t requests; /* 0: the connection is free */
    uint64_t commits_at_us;
    bool in_fsync;
};

static struct simulation {
    struct pacer pacer;
    uint64_t now_us, fsync_ends_us;
    struct statement statements[CONNECTIONS];
    uint64_t returns_at_us[CLIENTS_MAX]; /* 0: the client waits for its answer */
    size_t waiting, open, served, misses, early_starts;
} sim;

uint64_t clock_mono_us(void)
{
    return sim.now_us;
}

uint64_t loop_now_ms(const struct loop *)
{
    return sim.now_us / 1000;
}

/* The simulation asks the pacer at every tick, so it needs no timers. */
void loop_timer_set(struct loop *, struct loop_timer *, uint64_t) {}

void loop_timer_cancel(struct loop *, struct loop_timer *) {}

void loop_task_queue(struct loop *, struct loop_task *) {}

bool pg_lane_has_idle(const struct pg_lane *)
{
    return sim.pacer.in_flight < CONNECTIONS;
}

static void arrive(void)
{
    sim.waiting++;
    sim.open++;
    pacer_arrived(&sim.pacer, 1);
}

static void answer(const struct load *load, struct statement *statement, bool paced)
{
    if (paced)
        pacer_gather(&sim.pacer, statement->requests);
    pacer_ended(&sim.pacer);
    size_t answered = 0;
    for (size_t i = 0; i < load->clients && answered < statement->requests; i++)
        if (sim.returns_at_us[i] == 0) /* answers leave one after another */
            sim.returns_at_us[i] = sim.now_us + load->think_us + 25 * answered++;
    sim.served += statement->requests;
    sim.open -= statement->requests;
    *statement = (struct statement){0};
}

static void start(const struct load *load)
{
    pacer_started(&sim.pacer);
    if (load->one_lock && sim.pacer.in_flight > 1) {
        sim.misses++;
        pacer_missed(&sim.pacer);
        pacer_ended(&sim.pacer);
        return;
    }
    sim.early_starts += sim.pacer.in_flight > 1 && sim.now_us > RUN_US / 2;
    sim.statements[sim.statements[0].requests > 0] =
        (struct statement){.requests = sim.waiting, .commits_at_us = sim.now_us + WORK_US};
    sim.waiting = 0;
}

static void run_disk(const struct load *load, bool paced)
{
    if (sim.now_us < sim.fsync_ends_us)
        return;
    bool wanted = load->busy_disk;
    for (struct statement *s = sim.statements; s < sim.statements + CONNECTIONS; s++) {
        if (s->in_fsync)
            answer(load, s, paced);
        s->in_fsync = s->requests > 0 && s->commits_at_us <= sim.now_us;
        wanted |= s->in_fsync;
    }
    bool is_fast = load->turns_fast && sim.now_us > RUN_US / 2;
    if (wanted)
        sim.fsync_ends_us = sim.now_us + load->fsync_us / (is_fast ? 5 : 1);
}

/* The mean wait of a request, in microseconds. Unless `paced`, the pacer learns nothing about the
 * statements, as in the batcher. */
static uint64_t mean_wait_us(const struct load *load, bool paced)
{
    uint64_t waited_us = 0;
    sim = (struct simulation){.pacer.consumes = load->consumes};
    for (size_t i = 0; i < load->clients; i++)
        sim.returns_at_us[i] = 1 + 100 * i;
    for (sim.now_us = TICK_US; sim.now_us < RUN_US; sim.now_us += TICK_US) {
        run_disk(load, paced);
        if (load->interval_us > 0 && sim.now_us % load->interval_us == 0)
            arrive();
        for (size_t i = 0; i < load->clients; i++) {
            if (sim.returns_at_us[i] != 0 && sim.returns_at_us[i] <= sim.now_us) {
                sim.returns_at_us[i] = 0;
                arrive();
            }
        }
        if (sim.waiting > 0 && pacer_may_start(&sim.pacer, NULL))
            start(load);
        waited_us += sim.open * TICK_US;
    }
    return waited_us / sim.served;
}

/* The wait with the pacer's measurements, in percent of that without. */
static uint64_t wait_percent(struct load load)
{
    return 100 * mean_wait_us(&load, true) / mean_wait_us(&load, false);
}

static void convoys_merge_where_commits_are_slow(void **)
{
    struct load load = {.fsync_us = SLOW_US, .think_us = 300};
    for (int consumes = 0; consumes < 2; consumes++) {
        load.consumes = consumes;
        for (load.clients = 8; load.clients <= CLIENTS_MAX; load.clients *= 2)
            assert_in_range(wait_percent(load), 1, 70);
    }
}

static void a_light_load_does_not_wait_for_the_statement_before_it(void **)
{
    assert_in_range(
        wait_percent((struct load){.fsync_us = SLOW_US, .interval_us = 5000, .busy_disk = true}), 1,
        60);
}

static void many_consumers_do_not_wait_for_the_statement_before_them(void **)
{
    struct load load = {
        .fsync_us = SLOW_US, .interval_us = 400, .busy_disk = true, .consumes = true};
    assert_in_range(wait_percent(load), 1, 90);
}

static void early_starts_end_when_commits_get_fast(void **)
{
    struct load load = {
        .fsync_us = SLOW_US, .interval_us = TICK_US, .consumes = true, .turns_fast = true};
    mean_wait_us(&load, true);
    assert_in_range(sim.early_starts, 0, 10);
}

static void an_early_start_that_takes_the_last_connection_is_given_up(void **)
{
    assert_in_range(
        wait_percent((struct load){.fsync_us = SLOW_US, .clients = 3, .think_us = 2000}), 1, 103);
    assert_in_range(wait_percent((struct load){.fsync_us = SLOW_US, .interval_us = 2000}), 1, 103);
}

static void an_early_start_that_meets_a_lock_is_given_up(void **)
{
    struct load load = {.fsync_us = SLOW_US, .clients = 2, .think_us = 2000, .one_lock = true};
    mean_wait_us(&load, true);
    assert_in_range(sim.misses, 1, sim.served / 50);
}

static void a_wait_for_clients_that_do_not_return_is_given_up(void **)
{
    assert_in_range(
        wait_percent((struct load){.fsync_us = SLOW_US, .clients = 16, .think_us = 20000}), 1, 103);
    assert_in_range(wait_percent((struct load){.fsync_us = SLOW_US, .interval_us = 250}), 1, 103);
}

static void fast_commits_keep_their_pace(void **)
{
    for (size_t clients = 1; clients <= CLIENTS_MAX; clients *= 4)
        assert_int_equal(
            wait_percent((struct load){.fsync_us = FAST_US, .clients = clients, .think_us = 300}),
            100);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(convoys_merge_where_commits_are_slow),
        cmocka_unit_test(a_light_load_does_not_wait_for_the_statement_before_it),
        cmocka_unit_test(many_consumers_do_not_wait_for_the_statement_before_them),
        cmocka_unit_test(early_starts_end_when_commits_get_fast),
        cmocka_unit_test(an_early_start_that_takes_the_last_connection_is_given_up),
        cmocka_unit_test(an_early_start_that_meets_a_lock_is_given_up),
        cmocka_unit_test(a_wait_for_clients_that_do_not_return_is_given_up),
        cmocka_unit_test(fast_commits_keep_their_pace),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
