/* When a worker waits for more requests before it commits. */
#include "shm/layout.h"
#include "worker/batch/gather.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static struct turn_cell cells[TURN_CELLS];
static struct slot_cell keeper; /* with a cell_size of 0, it stands for every slot */
static struct shm shm = {.turns = cells, .cells = (char *)&keeper};
static struct slot_counters counters;

/* Arrivals that a worker waits for after one statement. */
static size_t awaited(uint32_t slot, enum shared_load kind, size_t served, size_t arrived)
{
    struct worker w = {.shm = &shm, .slot.index = slot, .loop = loop_new()};
    w.slot.counters = &counters;
    struct loop_task task = {0};
    struct pacer pacer = {0};
    pacer_init(&pacer, w.loop, &task);
    pacer_started(&pacer);
    pacer.alone = false; /* so that a pause of this test does not count as a slow commit */
    worker_gather(&w, &pacer, kind, served);
    pacer_arrived(&pacer, arrived);
    loop_task_cancel(w.loop, &task);
    loop_free(w.loop);
    return pacer.expected;
}

static void only_workers_that_share_a_load_wait(void **)
{
    assert_int_equal(awaited(0, SHARED_PUSHES, 10, 0), 0);
    assert_int_equal(awaited(0, SHARED_PUSHES, 10, 0), 0);
    assert_int_equal(awaited(1, SHARED_CLAIMS, 10, 0), 0);
    assert_int_equal(awaited(1, SHARED_PUSHES, 10, 3), 7);
    assert_int_equal(awaited(0, SHARED_PUSHES, 10, 12), 0);
    assert_int_equal(awaited(1, SHARED_PUSHES, 1, 0), 0);   /* a light load */
    assert_int_equal(awaited(0, SHARED_PUSHES, 100, 0), 0); /* a large batch */
}

static void a_lone_worker_waits_if_its_host_has_peers(void **)
{
    (void)awaited(0, SHARED_CLAIMS, 10, 0);
    assert_int_equal(awaited(0, SHARED_CLAIMS, 10, 3), 0);
    keeper.counters.has_peers = 1;
    assert_int_equal(awaited(0, SHARED_CLAIMS, 10, 3), 7);
    assert_int_equal(awaited(0, SHARED_CLAIMS, 1, 0), 0);
    keeper.counters.has_peers = 0;
}

static void waiting_ends_with_the_load(void **)
{
    struct pacer pacer = {0};
    pacer_shared(&pacer);
    pacer_gather(&pacer, 30);
    assert_int_equal(pacer.expected, 30);
    pacer_arrived(&pacer, 1);
    pacer_gather(&pacer, 1);
    assert_int_equal(pacer.expected, 0);
}

static void hosts_wait_only_while_commits_are_fast(void **)
{
    struct pacer fast = {.commit_us = 500}, slow = {.commit_us = 5000};
    pacer_among_hosts(&fast);
    assert_true(pacer_gather(&fast, 8));
    pacer_among_hosts(&slow);
    assert_int_equal(slow.shared, 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {cmocka_unit_test(only_workers_that_share_a_load_wait),
                                       cmocka_unit_test(a_lone_worker_waits_if_its_host_has_peers),
                                       cmocka_unit_test(hosts_wait_only_while_commits_are_fast),
                                       cmocka_unit_test(waiting_ends_with_the_load)};
    return cmocka_run_group_tests(tests, NULL, NULL);
}
