/* Long outages of a handler, on a simulated clock.
 * objects: ctl/work/policy ctl/work/pace ctl/work/suspects */
#include "ctl/work/policy.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum { JOBS_MAX = 100, RETRY_LIMIT = 3, TICK_MS = 10, MINUTE_S = 60, HOUR_S = 3600 };

/* One slot, and a queue in which new and returning jobs take turns. */
struct model {
    struct policy policy;
    struct source source;
    size_t count, bad; /* the first `bad` jobs always fail */
    int64_t retry_s;   /* the broker makes this pause up to a quarter longer */
    bool ordered;
    enum job_fault fault;
    uint64_t restart_ms, up_ms; /* how long a bad job takes the handler down, and until when */
    uint64_t now_ms, due_ms[JOBS_MAX];
    int failures[JOBS_MAX];
    size_t delivered, runs, retries, completed, dead;
};

/* `count` if no job is ready. */
static size_t model_pop(struct model *m)
{
    size_t oldest = m->count;
    for (size_t i = 0; i < m->delivered; i++)
        if (m->due_ms[i] <= m->now_ms && (oldest == m->count || m->due_ms[i] < m->due_ms[oldest]))
            oldest = i;
    bool has_new =
        m->delivered < m->count && (!m->ordered || m->delivered == m->completed + m->dead);
    return has_new && (oldest == m->count || m->runs % 2 == 0) ? m->delivered++ : oldest;
}

static enum action model_decide(struct model *m, enum event_kind kind, struct task *task)
{
    struct event event = {
        .kind = kind, .now_ms = m->now_ms, .source = &m->source, .task = task, .dead = true};
    m->policy.slot_count = m->policy.source_count = 1;
    return policy_decide(&m->policy, &event).action;
}

static void model_tick(struct model *m, bool up)
{
    m->now_ms += TICK_MS;
    size_t job = model_decide(m, EVENT_FETCH, NULL) == ACTION_GO ? model_pop(m) : m->count;
    if (job == m->count)
        return;
    up &= m->now_ms >= m->up_ms;
    if (up && job < m->bad)
        m->up_ms = m->now_ms + m->restart_ms;
    struct task task = {.source = &m->source,
                        .id = job + 1,
                        .ordered = m->ordered,
                        .answered = up && job >= m->bad};
    task.job.outcome = task.answered ? JOB_COMPLETED : JOB_UNAVAILABLE;
    task.job.fault = m->fault;
    assert_int_equal(model_decide(m, EVENT_START, &task), ACTION_GO);
    model_decide(m, EVENT_END, &task);
    bool dies = task.job.outcome == JOB_FAILED && ++m->failures[job] > RETRY_LIMIT;
    if (dies)
        model_decide(m, EVENT_RELEASE, &task);
    if (task.job.outcome == JOB_FAILED)
        task.job.delay_s = m->retry_s + m->retry_s * (int64_t)(m->runs * m->runs * 7 % 26) / 100;
    m->due_ms[job] =
        dies || task.answered ? UINT64_MAX : m->now_ms + (uint64_t)task.job.delay_s * 1000;
    m->runs++;
    m->retries += task.job.outcome == JOB_FAILED;
    m->completed += task.answered;
    m->dead += dies;
}

static void model_run(struct model *m, int seconds, bool up)
{
    for (int i = 0; i < seconds * (1000 / TICK_MS); i++)
        model_tick(m, up);
}

static void model_end(struct model *m, size_t completed, size_t dead)
{
    assert_int_equal(m->completed, completed);
    assert_int_equal(m->dead, dead);
    assert_int_equal(m->source.pace.suspects.count, 0);
    suspects_free(&m->source.pace.suspects);
}

static void an_outage_of_ten_minutes_kills_no_job(void **)
{
    struct model models[] = {
        {.count = 1, .source.delay_max_s = HOUR_S},
        {.count = 2, .source.delay_max_s = 1},
        {.count = JOBS_MAX, .source.delay_max_s = 1, .fault = FAULT_REFUSAL},
        {.count = JOBS_MAX, .source.delay_max_s = 300, .ordered = true},
    };
    for (size_t i = 0; i < sizeof models / sizeof *models; i++) {
        struct model *m = &models[i];
        model_run(m, 10 * MINUTE_S, false);
        assert_in_range(m->runs, 50, 750);
        assert_int_equal(m->retries, m->ordered);
        model_run(m, MINUTE_S, true);
        model_end(m, m->count, 0);
    }
}

static void a_short_recovery_between_two_outages_kills_no_job(void **)
{
    struct model m = {.count = 20, .fault = FAULT_CRASH, .source.delay_max_s = HOUR_S};
    model_run(&m, 5 * MINUTE_S, false);
    for (int i = 0; i < 10000 && m.completed < 5; i++)
        model_tick(&m, true);
    model_run(&m, 10 * MINUTE_S, false);
    model_run(&m, MINUTE_S, true);
    model_end(&m, m.count, 0);
}

static void good_jobs_pass_fifty_bad_ones_within_a_minute(void **)
{
    struct model m = {.count = 70, .bad = 50, .fault = FAULT_CRASH, .source.delay_max_s = HOUR_S};
    model_run(&m, MINUTE_S, true);
    model_end(&m, 20, 50);
}

static void a_lone_job_uses_retries_after_the_longest_delay(void **)
{
    struct model m = {.count = 1, .bad = 1, .source.delay_max_s = HOUR_S};
    model_run(&m, HOUR_S, true);
    assert_int_equal(m.retries, 0);
    model_run(&m, MINUTE_S, true);
    model_end(&m, 0, 1);
}

static void several_bad_jobs_use_one_retry_in_each_period(void **)
{
    struct model m = {.count = 2, .bad = 2, .source.delay_max_s = 1};
    model_run(&m, HOUR_S + 10 * MINUTE_S, true);
    assert_int_equal(m.retries, 4);
    model_run(&m, HOUR_S, true);
    model_end(&m, 0, 2);
}

static void each_job_has_three_free_timeouts(void **)
{
    struct model m = {.count = 11, .bad = 10, .source.delay_max_s = HOUR_S, .fault = FAULT_TIMEOUT};
    model_run(&m, 10 * MINUTE_S, true);
    assert_int_equal(m.runs, 1 + 10 * (3 + 1 + RETRY_LIMIT));
    model_end(&m, 1, 10);
}

static void a_job_gets_ahead_of_one_that_takes_the_handler_down(void **)
{
    struct model m = {
        .count = 2, .bad = 1, .restart_ms = 2000, .retry_s = 60, .source.delay_max_s = HOUR_S};
    model_run(&m, 5 * MINUTE_S, true);
    model_end(&m, 1, 1);
}

static void a_full_list_of_suspects_takes_new_ones(void **)
{
    struct suspects suspects = {0};
    for (uint64_t id = 1; id < SUSPECTS_MAX + 10; id++) {
        const struct suspect *added = suspects_get(&suspects, id, 0);
        assert_ptr_equal(suspects_find(&suspects, id), added);
    }
    assert_int_equal(suspects.count, SUSPECTS_MAX);
    suspects_free(&suspects);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(an_outage_of_ten_minutes_kills_no_job),
        cmocka_unit_test(a_short_recovery_between_two_outages_kills_no_job),
        cmocka_unit_test(good_jobs_pass_fifty_bad_ones_within_a_minute),
        cmocka_unit_test(a_lone_job_uses_retries_after_the_longest_delay),
        cmocka_unit_test(several_bad_jobs_use_one_retry_in_each_period),
        cmocka_unit_test(each_job_has_three_free_timeouts),
        cmocka_unit_test(a_job_gets_ahead_of_one_that_takes_the_handler_down),
        cmocka_unit_test(a_full_list_of_suspects_takes_new_ones),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
