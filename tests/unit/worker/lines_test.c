/* Turns among lines, their length, and the number of requests that may run.
 * objects: worker/admission/running */
#include "worker/admission/lines.c" /* NOLINT(bugprone-suspicious-include): a period ends without a clock */
#include "worker/admission/running.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum { MOST = 1000 };

static struct lines lines;
static struct waiter {
    struct line_place place;
    char name;
} waiters[MOST];
static size_t joined, room, refused;
static char started[MOST + 1];
static struct loop_task stop;
static struct loop_timer period_over;

static bool may_start(struct line_place *place)
{
    return room > 0 && TABLE_OWNER(place, struct waiter, place)->name != 'x';
}

static void start(struct line_place *place)
{
    room--;
    started[strlen(started)] = TABLE_OWNER(place, struct waiter, place)->name;
}

static void refuse(struct line_place *place)
{
    TABLE_OWNER(place, struct waiter, place)->name = '-';
    refused++;
}

static void stop_after_round(struct loop_task *)
{
    loop_stop(lines.loop);
}

static void stop_after_period(struct loop_timer *)
{
    loop_stop(lines.loop);
}

static void open_lines(uint64_t period_ms, uint64_t patience_ms)
{
    lines = (struct lines){.loop = loop_new(),
                           .period_ms = period_ms,
                           .patience_ms = {600000, patience_ms},
                           .may_start = may_start,
                           .start = start,
                           .refuse = refuse};
    lines_open(&lines);
    joined = room = refused = 0;
    memset(started, 0, sizeof started);
}

static int close_lines(void **)
{
    for (size_t i = 0; i < joined; i++)
        waiters[i].name = 'a';
    room = MOST;
    lines_stir(&lines);
    if (lines.serve.queued)
        lines.serve.run(&lines.serve);
    assert_int_equal(lines.queue.by_key.count, 0);
    table_free(&lines.queue.by_key);
    loop_free(lines.loop);
    return 0;
}

/* Lines with capital names are patient. Returns how many joined. */
static size_t join(char name, size_t count)
{
    size_t before = joined;
    for (size_t i = 0; i < count; i++) {
        waiters[joined].name = name;
        joined += lines_join(&lines, &waiters[joined].place, (uint64_t)name, name < 'a', MOST);
    }
    return joined - before;
}

static void serve(size_t count)
{
    room = count;
    stop.run = stop_after_round;
    lines_stir(&lines);
    loop_task_queue(lines.loop, &stop);
    loop_run(lines.loop);
}

/* Lets `count` start, then runs until the lines' first period has ended. The loop's clock stands
 * still until it runs, so no period can end early. */
static void serve_for_a_period(size_t count)
{
    room = count;
    lines.serve.run(&lines.serve);
    period_over.fire = stop_after_period;
    loop_timer_set(lines.loop, &period_over, loop_now_ms(lines.loop) + lines.period_ms);
    loop_run(lines.loop);
}

static void lines_take_turns_and_pass_one_that_cannot_start(void **)
{
    open_lines(600000, 600000);
    join('x', 2);
    join('a', 6);
    join('b', 2);
    serve(1);
    serve(1);
    join('c', 1);
    serve(4);
    assert_string_equal(started, "ababca");
    serve(MOST);
    assert_string_equal(started, "ababcaaaa");
}

static void a_line_keeps_what_it_started_in_a_period(void **)
{
    open_lines(5, 600000);
    assert_int_equal(join('a', 900), 900);
    serve_for_a_period(200);
    assert_int_equal(refused, 500);
    assert_int_equal(waiters[399].name, 'a');
    assert_int_equal(waiters[400].name, '-');
    assert_int_equal(join('a', 1), 0);
    lines_leave(&waiters[300].place);
    assert_int_equal(join('a', 2), 1);
    assert_int_equal(join('b', 90), 90);
}

/* Ends the period of the only line. Arrivals find it full in so many eighths of that period. */
static void end_period(unsigned eighths)
{
    struct line *line = FAIR_FIRST_LIST(&lines.queue, struct line);
    line->full_parts = (1u << eighths) - 1;
    loop_timer_cancel(lines.loop, &line->period);
    line->period.fire(&line->period);
}

static void a_flooded_line_is_short_and_outlasts_its_requests(void **)
{
    open_lines(600000, 600000);
    join('a', 600);
    serve(200);
    end_period(4);
    assert_int_equal(refused, 200);
    serve(100);
    end_period(5);
    assert_int_equal(refused, 200 + 100 - 100 / LINE_SHORT_DIVISOR);
    serve(MOST);
    assert_int_equal(join('a', 100), 100 / LINE_SHORT_DIVISOR);
    serve(MOST);
    for (int i = 0; i < 150; i++)
        lines_pass(&lines, 'a');
    end_period(8);
    assert_int_equal(join('a', 100), 200 / LINE_SHORT_DIVISOR);
    serve(MOST);
    end_period(0);
    assert_int_equal(join('a', 100), 100);
}

static void stalled_lines_share_the_spare_places(void **)
{
    open_lines(5, 600000);
    join('a', 100);
    join('P', 100);
    serve_for_a_period(0);
    assert_int_equal(refused, 100 - LINES_SPARE_PLACES / 2);
    assert_int_equal(join('P', 100), 100);
}

static bool work_stalls;

static bool stalled(struct line_place *)
{
    return work_stalls;
}

static void the_backlog_of_a_stall_is_kept_however_slowly_it_is_served(void **)
{
    open_lines(600000, 600000);
    lines.stalled = stalled;
    join('a', 600);
    work_stalls = true;
    end_period(0);
    work_stalls = false;
    for (int period = 0; period < 5; period++) {
        serve(100);
        end_period(0);
    }
    assert_int_equal(refused, 0);
    assert_int_equal(join('a', 300), 100);
    serve(150);
    end_period(0);
    assert_int_equal(join('a', 200), 150 - 50);
}

static void a_stall_that_lasts_is_overload(void **)
{
    open_lines(600000, 600000);
    lines.stalled = stalled;
    join('a', 600);
    work_stalls = true;
    for (int period = 0; period < LINE_STALL_PERIODS; period++)
        end_period(0);
    assert_int_equal(refused, 0);
    end_period(0);
    assert_int_equal(refused, 600 - LINES_SPARE_PLACES);
}

static void nobody_waits_beyond_the_patience(void **)
{
    open_lines(5, 5);
    join('P', 3);
    join('a', 2);
    serve_for_a_period(0);
    assert_int_equal(refused, 3);
}

/* Starts requests of that size at `now` until there is no room. Returns how many. */
static size_t fill(struct running *running, struct runner *runners, uint64_t bytes, uint64_t now)
{
    size_t n = 0;
    for (; running_has_room(running, now); n++)
        running_add(running, &runners[n], 7, bytes, now);
    return n;
}

static void as_many_run_as_finished_lately(void **)
{
    static struct runner runners[RUNNING_MAX_LIMIT];
    static const struct {
        uint64_t now, bytes;
        size_t count;
    } steps[] = {{1000, 0, 128},     {1010, 0, 128},     {1020, 0, 256},  {1030, 0, 512},
                 {1040, 0, 1024},    {1050, 0, 1024},    {1500, 0, 1024}, {2500, 0, 128},
                 {5000, 800000, 10}, {7000, 64 << 20, 2}};
    struct running running;
    running_init(&running, 500);
    for (size_t i = 0; i < sizeof steps / sizeof *steps; i++) {
        assert_int_equal(fill(&running, runners, steps[i].bytes, steps[i].now), steps[i].count);
        for (size_t n = 0; n < steps[i].count; n++)
            runner_finished(&runners[n], steps[i].now);
    }
    assert_int_equal(fill(&running, runners, 0, 9000), 128);
    running_forget_old(&running, 9500);
    assert_int_equal(running.arriving, 128);
    running_forget_old(&running, 9501);
    assert_int_equal(running.units + running.arriving, 0);
    for (size_t n = 1; n < 4; n++) {
        assert_false(running_is_stuck(&running, 7));
        assert_int_equal(fill(&running, &runners[128 * n], 0, 10000 * n), 128);
        running_forget_old(&running, 10000 * n + 501);
    }
    assert_true(running_is_stuck(&running, 7));
    assert_false(running_is_stuck(&running, 8));
    runner_finished(&runners[0], 40000);
    assert_false(running_is_stuck(&running, 7));
    assert_int_equal(running.units, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_teardown(lines_take_turns_and_pass_one_that_cannot_start, close_lines),
        cmocka_unit_test_teardown(a_line_keeps_what_it_started_in_a_period, close_lines),
        cmocka_unit_test_teardown(a_flooded_line_is_short_and_outlasts_its_requests, close_lines),
        cmocka_unit_test_teardown(stalled_lines_share_the_spare_places, close_lines),
        cmocka_unit_test_teardown(the_backlog_of_a_stall_is_kept_however_slowly_it_is_served,
                                  close_lines),
        cmocka_unit_test_teardown(a_stall_that_lasts_is_overload, close_lines),
        cmocka_unit_test_teardown(nobody_waits_beyond_the_patience, close_lines),
        cmocka_unit_test(as_many_run_as_finished_lately),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
