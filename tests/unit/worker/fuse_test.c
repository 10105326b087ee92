/* When a worker waits for more requests before it commits.
 * objects: worker/batch/fuse */
#include "shm/layout.h"
#include "worker/batch/fuse.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static struct turn_cell cells[TURN_CELLS];
static struct shm shm = {.turns = cells};
static struct slot_counters counters;

/* Arrivals that a worker waits for after one statement. */
static size_t awaited(uint32_t slot, enum fuse_kind kind, size_t served, size_t arrived)
{
    struct worker w = {.shm = &shm, .slot.index = slot, .loop = loop_new()};
    w.slot.counters = &counters;
    struct loop_task task = {0};
    struct fuse fuse = {0};
    fuse_init(&fuse, &w, &w.push_lane, &task);
    fuse_fired(&fuse);
    fuse_gather(&fuse, kind, served);
    fuse_arrived(&fuse, arrived);
    loop_task_cancel(w.loop, &task);
    loop_free(w.loop);
    return fuse.expected;
}

static void only_workers_that_share_a_load_wait(void **state)
{
    (void)state;
    assert_int_equal(awaited(0, FUSE_PUSH, 10, 0), 0);
    assert_int_equal(awaited(0, FUSE_PUSH, 10, 0), 0);
    assert_int_equal(awaited(1, FUSE_CLAIM, 10, 0), 0);
    assert_int_equal(awaited(1, FUSE_PUSH, 10, 3), 7);
    assert_int_equal(awaited(0, FUSE_PUSH, 10, 12), 0);
    assert_int_equal(awaited(1, FUSE_PUSH, 1, 0), 0);   /* a light load */
    assert_int_equal(awaited(0, FUSE_PUSH, 100, 0), 0); /* a large batch */
}

static void waiting_ends_with_the_load(void **state)
{
    (void)state;
    struct worker w = {.shm = &shm, .slot.counters = &counters};
    struct fuse fuse = {.w = &w};
    fuse_shared(&fuse);
    fuse_gather(&fuse, FUSE_PUSH, 30);
    assert_int_equal(fuse.expected, 30);
    fuse_arrived(&fuse, 1);
    fuse_gather(&fuse, FUSE_PUSH, 1);
    assert_int_equal(fuse.expected, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_workers_that_share_a_load_wait),
                                       cmocka_unit_test(waiting_ends_with_the_load)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
