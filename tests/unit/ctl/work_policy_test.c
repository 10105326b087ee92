/* The runner's decisions, from tables of events.
 * objects: ctl/work/policy ctl/work/pace ctl/work/suspects */
#include "ctl/work/policy.h"

#include "ctl/work/deadline.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static constexpr int EPOCH_S = 100000;
static constexpr int HOUR_S = 3600;
static constexpr int JOBS = 128;

/* What happens. The ends of a run also release the job. */
enum step { FETCH = 1, EMPTY, START, RESUME, ANSWER, CRASH, SHARED_CRASH, TIMEOUT, THROTTLE };

/* What is decided. */
enum verdict { GO, WAIT, BACK, GIVE_UP, DONE, FREE, CHARGED };

/* Jobs with a capital letter belong to the second queue. FETCH and EMPTY name a queue by a job. */
struct row {
    double at_s;
    enum step step;
    char job;
    enum verdict result;
    double for_s; /* of WAIT or BACK; 0 = it is not checked */
    int expiries;
    struct streak streak; /* in the last error of a delivered job */
    bool fetching;
    bool unacked; /* a job that is given back stays held until RESUME */
};

struct world {
    struct policy policy;
    struct source sources[2];
    struct task tasks[JOBS];
};

static struct world world;

static int world_open(void **)
{
    world = (struct world){.policy = {.slot_count = 10, .source_count = 2}};
    TAILQ_INIT(&world.policy.held);
    world.sources[0].delay_max_s = world.sources[1].delay_max_s = HOUR_S;
    return 0;
}

static int world_close(void **)
{
    suspects_free(&world.sources[0].pace.suspects);
    suspects_free(&world.sources[1].pace.suspects);
    return 0;
}

static void world_release(struct event event)
{
    event.kind = EVENT_RELEASE;
    policy_decide(&world.policy, &event);
    TAILQ_REMOVE(&world.policy.held, event.task, held);
}

static void world_deliver(const struct row *row, struct event event)
{
    *event.task = (struct task){.source = event.source,
                                .id = (uint64_t)row->job,
                                .expiries = row->expiries,
                                .streak = row->streak};
    TAILQ_INSERT_TAIL(&world.policy.held, event.task, held);
}

static enum verdict world_start(const struct row *row, struct event event, double *for_s)
{
    struct task *task = event.task;
    event.kind = EVENT_START;
    if (row->step == START)
        world_deliver(row, event);
    bool returning = row->step == RESUME && !task->waiting;
    enum action action = returning ? ACTION_GIVE_BACK : policy_decide(&world.policy, &event).action;
    task->running = action == ACTION_GO;
    task->waiting = action == ACTION_WAIT;
    *for_s = (double)task->job.delay_s;
    if (action == ACTION_GIVE_BACK)
        task->job.outcome = JOB_UNSTARTED;
    if (action == ACTION_GIVE_BACK && !row->unacked)
        world_release(event);
    return task->running ? GO : task->waiting ? WAIT : BACK;
}

static enum verdict world_end(const struct row *row, struct event event)
{
    struct task *task = event.task;
    assert_true(task->running);
    task->running = false;
    task->duration_ms = event.now_ms - task->start_ms;
    task->answered = row->step == ANSWER || row->step == THROTTLE;
    task->shared_crash = row->step == SHARED_CRASH;
    task->job.outcome = task->answered ? JOB_COMPLETED : JOB_UNAVAILABLE;
    task->job.fault = row->step == TIMEOUT ? FAULT_TIMEOUT : FAULT_CRASH;
    if (row->step == THROTTLE) {
        task->job.outcome = JOB_POSTPONED;
        task->job.throttle_s = task->job.delay_s = HOUR_S;
    }
    event.kind = EVENT_END;
    policy_decide(&world.policy, &event);
    world_release(event);
    return task->answered ? DONE : task->job.outcome == JOB_FAILED ? CHARGED : FREE;
}

static enum verdict world_ask(const struct row *row, struct event event, double *for_s)
{
    event.kind = row->step == FETCH ? EVENT_FETCH : EVENT_EMPTY;
    struct decision decision = policy_decide(&world.policy, &event);
    *for_s = (double)(decision.until_ms - event.now_ms) / SECOND_MS;
    return decision.action == ACTION_GO ? GO : decision.action == ACTION_WAIT ? WAIT : GIVE_UP;
}

static void world_play(const struct row *rows, size_t count)
{
    for (const struct row *row = rows; row < rows + count; row++) {
        struct event event = {.now_ms = (uint64_t)((EPOCH_S + row->at_s) * SECOND_MS),
                              .source = &world.sources[row->job < 'a'],
                              .task = &world.tasks[(int)row->job],
                              .fetching = row->fetching};
        double for_s = 0;
        enum verdict result = row->step <= EMPTY    ? world_ask(row, event, &for_s)
                              : row->step <= RESUME ? world_start(row, event, &for_s)
                                                    : world_end(row, event);
        if (result != row->result || (row->for_s > 0 && for_s != row->for_s))
            fail_msg("step %d of %c at %g s: result %d for %g s", (int)row->step, row->job,
                     row->at_s, (int)result, for_s);
    }
}

#define PLAY(...)                                                                                  \
    do {                                                                                           \
        const struct row rows[] = {__VA_ARGS__};                                                   \
        world_play(rows, sizeof rows / sizeof *rows);                                              \
    } while (0)
#define ON(time, what, which, ...)                                                                 \
    ((struct row){.at_s = (time), .step = (what), .job = (which), .result = __VA_ARGS__})

/* Before the time 0, each of these jobs shares so many crashes. In between, others succeed. */
static void share_crashes(const char *jobs, int count)
{
    double at_s = -HOUR_S / 2.0;
    for (const char *job = jobs; *job != '\0'; job++) {
        char other = *job < 'a' ? 'Z' : 'z';
        for (int i = 0; i < count; i++) {
            at_s += 30;
            PLAY(ON(at_s, START, *job, GO), ON(at_s + 1, SHARED_CRASH, *job, FREE),
                 ON(at_s + 2, START, other, GO), ON(at_s + 3, ANSWER, other, DONE));
        }
    }
}

static void one_shared_crash_makes_no_suspect(void **)
{
    share_crashes("ab", 1);
    PLAY(ON(0, START, 'a', GO), ON(0, START, 'b', GO));
}

static void only_suspects_wait_for_a_trial(void **)
{
    share_crashes("abC", 2);
    PLAY(ON(0, START, 'o', GO), ON(0, START, 'a', GO), /* beside an ordinary job */
         ON(0, FETCH, 'a', GO), ON(0, FETCH, 'A', GO), ON(0, START, 'p', GO),
         ON(0, START, 'b', BACK, .for_s = 1), ON(10, START, 'C', BACK, .for_s = 5),
         ON(19, START, 'b', BACK, .for_s = 9), ON(20, START, 'b', GO), /* a still runs */
         ON(21, START, 'C', BACK), ON(22, ANSWER, 'b', DONE), ON(22, START, 'C', GO));
}

static void the_fifth_shared_crash_in_a_trial_uses_a_retry(void **)
{
    share_crashes("x", 4);
    PLAY(ON(0, START, 'o', GO), ON(5, START, 'x', GO), ON(6, SHARED_CRASH, 'o', FREE),
         ON(6, SHARED_CRASH, 'x', CHARGED));
}

static void a_quick_killer_is_not_taken_for_the_victim_of_a_restart(void **)
{
    share_crashes("x", 4);
    share_crashes("o", 1);
    PLAY(ON(0, START, 'o', GO), ON(5, START, 'x', GO), ON(5, SHARED_CRASH, 'o', FREE),
         ON(5, SHARED_CRASH, 'x', CHARGED));
}

static void a_crash_beside_another_suspect_is_free_in_either_order(void **)
{
    share_crashes("xY", 4);
    PLAY(ON(0, START, 'Y', GO), ON(25, START, 'x', GO), ON(26, SHARED_CRASH, 'x', FREE),
         ON(26, SHARED_CRASH, 'Y', FREE), ON(100, START, 'Y', GO), ON(145, START, 'x', GO),
         ON(146, SHARED_CRASH, 'Y', FREE), ON(146, SHARED_CRASH, 'x', FREE),
         ON(200, START, 'x', GO), ON(201, SHARED_CRASH, 'x', CHARGED));
}

static void a_crash_after_the_trial_doubles_it(void **)
{
    share_crashes("xb", 4);
    PLAY(ON(0, START, 'x', GO), ON(50, SHARED_CRASH, 'x', FREE), ON(100, START, 'x', GO),
         ON(139, START, 'b', BACK), ON(140, START, 'b', GO), ON(141, ANSWER, 'b', DONE),
         ON(150, SHARED_CRASH, 'x', FREE), ON(200, START, 'x', GO),
         ON(250, SHARED_CRASH, 'x', CHARGED));
}

static void a_free_crash_leaves_the_trial_as_it_is(void **)
{
    share_crashes("xb", 2);
    PLAY(ON(0, START, 'x', GO), ON(50, SHARED_CRASH, 'x', FREE), ON(100, START, 'x', GO),
         ON(120, START, 'b', GO));
}

static void a_job_is_not_blamed_while_the_handler_restarts(void **)
{
    PLAY(ON(9.5, START, 'b', GO), ON(11.5, START, 'x', GO), ON(12, SHARED_CRASH, 'x', FREE),
         ON(12, SHARED_CRASH, 'b', FREE), ON(19, START, 'o', GO), ON(20, ANSWER, 'o', DONE),
         ON(20.5, START, 'x', GO), ON(21, CRASH, 'x', CHARGED), ON(22, START, 'b', GO),
         ON(22, CRASH, 'b', FREE), ON(31, START, 'b', GO), ON(31, CRASH, 'b', CHARGED));
}

static void a_suspect_that_returns_during_a_restart_is_not_convicted(void **)
{
    share_crashes("g", 3);
    PLAY(ON(0, START, 'g', GO), ON(15, SHARED_CRASH, 'g', FREE), ON(17, START, 'g', GO),
         ON(17, SHARED_CRASH, 'g', FREE));
}

static void an_answer_ends_the_restart_for_a_quick_killer(void **)
{
    share_crashes("x", 4);
    PLAY(ON(0, START, 'o', GO), ON(5, SHARED_CRASH, 'o', FREE), ON(6, START, 'p', GO),
         ON(7, ANSWER, 'p', DONE), ON(8, START, 'x', GO), ON(8, SHARED_CRASH, 'x', CHARGED));
}

static void one_expired_lease_makes_no_suspect_unless_the_next_is_the_last(void **)
{
    world.sources[1].max_deliveries = 2;
    PLAY(ON(0, START, 'a', GO, .expiries = 1), ON(0, START, 'b', GO, .expiries = 1),
         ON(0, FETCH, 'a', GO), ON(0, START, 'C', BACK, .expiries = 1));
}

static void a_job_that_lost_its_runner_excludes_only_others_that_did(void **)
{
    PLAY(ON(0, START, 'o', GO), ON(0, START, 'x', GO, .expiries = 2),
         ON(0, FETCH, 'A', WAIT, .for_s = 5), ON(5, FETCH, 'A', GO), ON(5, FETCH, 'a', GO),
         ON(5, START, 'p', GO), ON(40, START, 'B', BACK, .expiries = 1, .for_s = 20),
         ON(HOUR_S, START, 'c', BACK, .expiries = 2, .for_s = 60), ON(HOUR_S, ANSWER, 'x', DONE),
         ON(HOUR_S, START, 'c', GO, .expiries = 2));
}

static void it_starts_when_no_other_job_is_on_its_way(void **)
{
    PLAY(ON(0, START, 'x', WAIT, .expiries = 2, .fetching = true), ON(0, FETCH, 'A', WAIT),
         ON(1, START, 'b', BACK, .expiries = 2, .for_s = 1, .unacked = true),
         ON(1, RESUME, 'x', WAIT), ON(2, RESUME, 'b', BACK), ON(2, RESUME, 'x', GO),
         ON(2, FETCH, 'a', WAIT, .for_s = 5), ON(3, ANSWER, 'x', DONE), ON(3, FETCH, 'a', GO));
}

static void a_series_of_pauses_lets_other_jobs_through(void **)
{
    PLAY(ON(0, START, 'a', GO, .expiries = 2), ON(3, ANSWER, 'a', DONE),
         ON(3, START, 'b', GO, .expiries = 2), ON(6, ANSWER, 'b', DONE),
         ON(6, START, 'c', BACK, .expiries = 2, .for_s = 5), ON(6, FETCH, 'A', GO),
         ON(11, START, 'c', GO, .expiries = 2), ON(12, ANSWER, 'c', DONE),
         ON(12, START, 'd', GO, .expiries = 2));
}

static void a_slowed_queue_keeps_to_its_share_of_the_slots(void **)
{
    world.policy.slot_count = 4;
    PLAY(ON(0, START, 'a', GO), ON(0, CRASH, 'a', FREE), ON(1, START, 'b', GO),
         ON(1, FETCH, 'a', WAIT), ON(1, FETCH, 'A', GO), ON(2, FETCH, 'a', GO),
         ON(2, START, 'c', GO), ON(3, FETCH, 'a', WAIT), ON(5, ANSWER, 'c', DONE),
         ON(5, FETCH, 'a', GO));
}

static void a_slowed_queue_yields_the_only_slot(void **)
{
    world.policy.slot_count = 1;
    PLAY(ON(0, START, 'a', GO), ON(30, TIMEOUT, 'a', FREE), ON(30, FETCH, 'a', WAIT, .for_s = 30),
         ON(30, FETCH, 'A', GO), ON(60, FETCH, 'a', GO));
}

static void a_429_pauses_only_its_queue(void **)
{
    PLAY(ON(0, START, 'a', GO), ON(0, THROTTLE, 'a', DONE), ON(0, FETCH, 'a', WAIT, .for_s = 10),
         ON(0, FETCH, 'A', GO), ON(10, FETCH, 'a', GO));
}

static void the_504s_of_other_runners_count(void **)
{
    PLAY(ON(0, START, 'a', GO, .streak.timeouts = 2), ON(1, TIMEOUT, 'a', FREE),
         ON(2, START, 'a', GO), ON(3, TIMEOUT, 'a', CHARGED),
         ON(4, START, 'b', GO, .streak.charged_timeout = true), ON(5, TIMEOUT, 'b', CHARGED));
}

/* Four failures in a row of a job that other runners have seen failing for so long. */
static void fail_alone(char job, uint64_t failing_s, enum verdict fourth)
{
    for (int i = 0; i < 4; i++)
        PLAY(ON(i, START, job, GO, .streak.failing_s = failing_s),
             ON(i, CRASH, job, i < 3 ? FREE : fourth));
}

static void the_time_of_failing_outlasts_a_runner(void **)
{
    fail_alone('a', HOUR_S, CHARGED);
    fail_alone('B', HOUR_S / 2, FREE);
    assert_int_equal(world.tasks['B'].streak.failing_s, HOUR_S / 2 + 3);
}

static void until_empty_waits_for_returned_jobs_unless_the_handler_is_down(void **)
{
    PLAY(ON(0, EMPTY, 'a', GO), ON(0, START, 'a', GO), ON(0, CRASH, 'a', FREE),
         ON(0, EMPTY, 'a', WAIT, .for_s = 3), ON(3, EMPTY, 'a', GO));
    fail_alone('B', 0, FREE);
    PLAY(ON(4, EMPTY, 'B', GIVE_UP));
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, world_open, world_close)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(one_shared_crash_makes_no_suspect),
        TEST(only_suspects_wait_for_a_trial),
        TEST(the_fifth_shared_crash_in_a_trial_uses_a_retry),
        TEST(a_quick_killer_is_not_taken_for_the_victim_of_a_restart),
        TEST(a_crash_beside_another_suspect_is_free_in_either_order),
        TEST(a_crash_after_the_trial_doubles_it),
        TEST(a_free_crash_leaves_the_trial_as_it_is),
        TEST(a_job_is_not_blamed_while_the_handler_restarts),
        TEST(a_suspect_that_returns_during_a_restart_is_not_convicted),
        TEST(an_answer_ends_the_restart_for_a_quick_killer),
        TEST(one_expired_lease_makes_no_suspect_unless_the_next_is_the_last),
        TEST(a_job_that_lost_its_runner_excludes_only_others_that_did),
        TEST(it_starts_when_no_other_job_is_on_its_way),
        TEST(a_series_of_pauses_lets_other_jobs_through),
        TEST(a_slowed_queue_keeps_to_its_share_of_the_slots),
        TEST(a_slowed_queue_yields_the_only_slot),
        TEST(a_429_pauses_only_its_queue),
        TEST(the_504s_of_other_runners_count),
        TEST(the_time_of_failing_outlasts_a_runner),
        TEST(until_empty_waits_for_returned_jobs_unless_the_handler_is_down),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
