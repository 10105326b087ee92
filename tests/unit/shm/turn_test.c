/* Turns to push to a partition: one at a time, in turn, and never lost with a dead owner. */
#include "shm/layout.h"
#include "shm/turn.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <pthread.h>

static struct turn_cell cells[TURN_CELLS];
static struct shm shm = {.turns = cells};

static struct slot slot_number(uint32_t index)
{
    return (struct slot){.shm = &shm, .index = index};
}

static int clear(void **)
{
    memset(cells, 0, sizeof cells);
    return 0;
}

static void one_has_it_and_the_next_is_told(void **)
{
    struct slot a = slot_number(0), b = slot_number(1), c = slot_number(65);
    assert_true(turn_begin(&shm, 7, &a));
    assert_true(turn_begin(&shm, 7, &a));
    assert_true(turn_begin(&shm, 8, &b));
    assert_false(turn_begin(&shm, 7, &b));
    assert_int_equal(turn_end(&shm, 7, &a), 1u << 1);
    /* Who has ended its turn waits as well. */
    assert_true(turn_begin(&shm, 7, &b));
    assert_int_equal(turn_end(&shm, 7, &b), 1u << 0);
    assert_true(turn_begin(&shm, 7, &a));
    assert_false(turn_begin(&shm, 7, &c));
    assert_int_equal(turn_end(&shm, 7, &a), 1u << 1); /* slots 1, 65, ... share a bit */
}

static void nobody_waits_nobody_is_told(void **)
{
    struct slot a = slot_number(3);
    assert_true(turn_begin(&shm, 1, &a));
    assert_int_equal(turn_end(&shm, 1, &a), 0);
    assert_int_equal(turn_end(&shm, 1, &a), 0);
    assert_int_equal(cells[1].waiting, 0);
}

static void a_turn_is_taken_over(void **)
{
    struct slot dead = slot_number(0), next = slot_number(1);
    assert_true(turn_begin(&shm, 5, &dead));
    assert_false(turn_begin(&shm, 5, &next));
    turn_seize(&shm, 5, &next);
    /* It was not dead: its end is not the new owner's. */
    assert_int_equal(turn_end(&shm, 5, &dead), 0);
    assert_false(turn_begin(&shm, 5, &dead));
    assert_int_equal(turn_end(&shm, 5, &next), 1u << 0);
}

/* Whoever is refused is told by the end of the turn that refused it: no thread waits for ever. */
enum { THREADS = 4, ROUNDS = 20000 };
static _Atomic uint64_t told[THREADS];
static _Atomic int inside;
static _Atomic bool met;

static void *take_turns(void *number)
{
    struct slot me = slot_number((uint32_t)(uintptr_t)number);
    for (int i = 0; i < ROUNDS; i++) {
        while (!turn_begin(&shm, 9, &me)) {
            while (!atomic_exchange(&told[me.index], 0))
                ;
        }
        if (atomic_fetch_add(&inside, 1) != 0)
            met = true;
        (void)atomic_fetch_sub(&inside, 1);
        uint64_t others = turn_end(&shm, 9, &me);
        for (uint32_t t = 0; t < THREADS; t++)
            if (others >> t & 1)
                told[t] = 1;
    }
    /* It no longer waits, but may be the only one that knows of others that do. */
    for (uint32_t t = 0; t < THREADS; t++)
        told[t] = 1;
    return NULL;
}

static void nobody_is_forgotten(void **)
{
    pthread_t threads[THREADS];
    for (uintptr_t t = 0; t < THREADS; t++)
        assert_int_equal(pthread_create(&threads[t], NULL, take_turns, (void *)t), 0);
    for (int t = 0; t < THREADS; t++)
        assert_int_equal(pthread_join(threads[t], NULL), 0);
    assert_false(met);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(one_has_it_and_the_next_is_told, clear),
        cmocka_unit_test_setup(nobody_waits_nobody_is_told, clear),
        cmocka_unit_test_setup(a_turn_is_taken_over, clear),
        cmocka_unit_test_setup(nobody_is_forgotten, clear),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
