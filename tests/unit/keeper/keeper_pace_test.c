/* The pacing rule, on a simulated clock.
 * objects: keeper/pace */
#include "keeper/pace.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>

#include <cmocka.h>

enum { START_MS = 5000, MESSAGES = 2000, BATCH = 100 };

static const uint64_t intervals[] = {PACE_TIMERS_MS, PACE_OUTBOX_MS};

static void the_first_message_after_a_quiet_interval_does_not_wait(void **)
{
    struct pace pace = {.interval_ms = PACE_TIMERS_MS};
    assert_int_equal(pace_begin_ms(&pace, START_MS), START_MS);
    pace_note_round(&pace, START_MS, true, false);
    assert_int_equal(pace_begin_ms(&pace, START_MS + 99), START_MS + 100);
    assert_int_equal(pace_begin_ms(&pace, START_MS + 101), START_MS + 101);
    assert_int_equal(pace_pause_ms(&pace, START_MS + 30, 0), 70);
    assert_int_equal(pace_pause_ms(&pace, START_MS + 30, 500), 500);
    assert_int_equal(pace_pause_ms(&pace, START_MS + 300, 0), 0); /* the round was slow */
}

static void an_empty_round_neither_starts_nor_ends_a_pause(void **)
{
    struct pace pace = {.interval_ms = PACE_OUTBOX_MS};
    pace_note_round(&pace, START_MS, false, false);
    assert_int_equal(pace_begin_ms(&pace, START_MS + 1), START_MS + 1);
    pace_note_round(&pace, START_MS + 1, true, false);
    pace_note_round(&pace, START_MS + 20, false, false);
    assert_int_equal(pace_begin_ms(&pace, START_MS + 21), START_MS + 51);
}

static void a_full_batch_is_followed_at_once(void **)
{
    struct pace pace = {.interval_ms = PACE_TIMERS_MS};
    pace_note_round(&pace, START_MS, true, false);
    pace_note_round(&pace, START_MS + 10, true, true);
    assert_int_equal(pace_pause_ms(&pace, START_MS + 11, 0), 0);
}

/* Moves messages that are ready at these times. Returns the number of rounds that were not full. */
static uint64_t move_all(uint64_t interval_ms, const uint64_t *ready_ms)
{
    struct pace pace = {.interval_ms = interval_ms};
    uint64_t now_ms = START_MS, short_rounds = 0;
    for (size_t next = 0; next < MESSAGES;) {
        now_ms = pace_begin_ms(&pace, ready_ms[next] > now_ms ? ready_ms[next] : now_ms);
        for (size_t end = next + BATCH; next < end && next < MESSAGES && ready_ms[next] <= now_ms;)
            assert_in_range(now_ms - ready_ms[next++], 0, interval_ms);
        bool left = next < MESSAGES && ready_ms[next] <= now_ms;
        pace_note_round(&pace, now_ms, true, left);
        short_rounds += !left;
    }
    return short_rounds;
}

static void waits_and_rounds_are_bounded_at_any_rate(void **)
{
    for (size_t i = 0; i < sizeof intervals / sizeof *intervals; i++) {
        for (uint64_t most_gap_us = 10; most_gap_us <= 1000000; most_gap_us *= 10) {
            uint64_t ready_ms[MESSAGES], elapsed_us = 0, seed = 1;
            for (size_t n = 0; n < MESSAGES; n++) {
                seed = seed * 6364136223846793005U + 1442695040888963407U;
                elapsed_us += (seed >> 33) % most_gap_us;
                ready_ms[n] = START_MS + elapsed_us / 1000;
            }
            assert_in_range(move_all(intervals[i], ready_ms), 1,
                            elapsed_us / 1000 / intervals[i] + 2);
        }
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_first_message_after_a_quiet_interval_does_not_wait),
        cmocka_unit_test(an_empty_round_neither_starts_nor_ends_a_pause),
        cmocka_unit_test(a_full_batch_is_followed_at_once),
        cmocka_unit_test(waits_and_rounds_are_bounded_at_any_rate),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
