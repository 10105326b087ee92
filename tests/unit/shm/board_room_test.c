/* The ready board when its memory runs out, and what is given up then. */
#include "board_steps.h"

static void test_unused_lists_are_given_up(void **)
{
    open_list(A);
    open_list(B);
    push(1, 0);
    pass_ms(50000);
    assert_int_equal(take(B), 1);
    pass_ms(20000);
    push(2, 0);
    assert_int_equal(stats().lists, 1);
    assert_int_equal(take(B), 1); /* its claim never ended */
    assert_int_equal(take(B), 2);
    assert_int_equal(take(A), CLOSED);
}

/* One queue cannot take all the room, what does not fit is asked for, and nothing of it stays. */
static void test_a_full_list(void **)
{
    uint64_t room = stats().capacity / BOARD_SHARDS;
    open_list(A);
    for (uint64_t i = 0; i < room * 2; i++)
        push(i, 0);
    assert_in_range(stats().entries, room / 8, room / 2);
    assert_int_equal(stats().overflows, 0);
    uint64_t named = 0;
    while (take(A) != NOTHING)
        named++;
    assert_int_equal(named, stats().entries);
    pass_ms(50);
    assert_int_equal(take(A), NOTHING);
    assert_true(last.ask);
    for (uint64_t i = 0; i < named; i++)
        missed(A, i);
    answer(A, clock_mono_us(), 0, 0, -1);
    assert_int_equal(stats().entries, 0);
}

static void test_a_full_shard(void **)
{
    uint64_t room = stats().capacity / BOARD_SHARDS;
    struct board_key keys[20];
    for (uint64_t k = 0; k < 20; k++) { /* all in one shard */
        keys[k] = (struct board_key){A.queue + k * BOARD_SHARDS, 1};
        open_list(keys[k]);
    }
    for (uint64_t k = 0; k < 10; k++)
        for (uint64_t i = 0; i < room; i++) {
            struct uuid id = uuid_number(i);
            board_pushed(shm, keys[k].queue, &id, 0, 1);
        }
    struct board_stats full = stats();
    assert_int_equal(full.entries, room);
    assert_true(full.overflows > 0);
    struct uuid id = uuid_number(1);
    board_pushed(shm, keys[15].queue, &id, 0,
                 1); /* not entered, so the list is not sure any more */
    pass_ms(50);
    assert_int_equal(take(keys[15]), NOTHING);
    assert_true(last.ask);
    answer(keys[15], clock_mono_us(), 1, 1, -1); /* cannot be entered either: SQL searches */
    assert_int_equal(take(keys[15]), CLOSED);
    pass_ms(61000); /* nobody takes from the first ten */
    assert_int_equal(take(keys[15]), CLOSED);
    assert_true(last.ask);
    answer(keys[15], clock_mono_us(), 1, 1, -1);
    assert_int_equal(take(keys[15]), 1);
}

/* Leases whose acks go to another host are never told to have ended. */
static void test_lost_leases_make_room(void **)
{
    uint64_t room = stats().capacity / BOARD_SHARDS;
    open_list(A);
    for (uint64_t i = 0; i < room; i++)
        served(A, i, 0, false);
    assert_int_equal(stats().entries, room);
    pass_ms(61000);
    (void)take(A);
    assert_int_equal(stats().entries, 0);
}

static void test_too_many_lists(void **)
{
    uint64_t most = 0;
    for (uint64_t k = 1; stats().overflows == 0; k++, most++)
        assert_int_equal(take((struct board_key){A.queue * k, k}), CLOSED);
    assert_int_equal(take((struct board_key){A.queue, 77777777}), CLOSED);
    assert_false(last.ask); /* the answer could not be entered */
    assert_int_equal(stats().lists, most - 1);
    pass_ms(61000);
    assert_int_equal(take((struct board_key){A.queue, 77777777}), CLOSED);
    assert_true(last.ask);
    assert_int_equal(stats().lists, 1);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(test_##name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(unused_lists_are_given_up), TEST(a_full_list),    TEST(a_full_shard),
        TEST(lost_leases_make_room),     TEST(too_many_lists),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
