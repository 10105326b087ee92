/* When a worker waits for more requests before it commits.
 * objects: worker/batch/pacer */
#include "shm/layout.h"
#include "worker/batch/pacer.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static struct turn_cell cells[TURN_CELLS];
static struct shm shm = {.turns = cells};
static struct slot_counters counters;

/* Arrivals that a worker waits for after one statement. */
static size_t awaited(uint32_t slot, enum pacer_kind kind, size_t served, size_t arrived)
{
    struct worker w = {.shm = &shm, .slot.index = slot, .loop = loop_new()};
    w.slot.counters = &counters;
    struct loop_task task = {0};
    struct pacer pacer = {0};
    pacer_init(&pacer, &w, &w.push_lane, &task);
    pacer_started(&pacer);
    pacer_gather(&pacer, kind, served);
    pacer_arrived(&pacer, arrived);
    loop_task_cancel(w.loop, &task);
    loop_free(w.loop);
    return pacer.expected;
}

static void only_workers_that_share_a_load_wait(void **state)
{
    (void)state;
    assert_int_equal(awaited(0, PACER_PUSH, 10, 0), 0);
    assert_int_equal(awaited(0, PACER_PUSH, 10, 0), 0);
    assert_int_equal(awaited(1, PACER_CLAIM, 10, 0), 0);
    assert_int_equal(awaited(1, PACER_PUSH, 10, 3), 7);
    assert_int_equal(awaited(0, PACER_PUSH, 10, 12), 0);
    assert_int_equal(awaited(1, PACER_PUSH, 1, 0), 0);   /* a light load */
    assert_int_equal(awaited(0, PACER_PUSH, 100, 0), 0); /* a large batch */
}

static void waiting_ends_with_the_load(void **state)
{
    (void)state;
    struct worker w = {.shm = &shm, .slot.counters = &counters};
    struct pacer pacer = {.w = &w};
    pacer_shared(&pacer);
    pacer_gather(&pacer, PACER_PUSH, 30);
    assert_int_equal(pacer.expected, 30);
    pacer_arrived(&pacer, 1);
    pacer_gather(&pacer, PACER_PUSH, 1);
    assert_int_equal(pacer.expected, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_workers_that_share_a_load_wait),
                                       cmocka_unit_test(waiting_ends_with_the_load)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
