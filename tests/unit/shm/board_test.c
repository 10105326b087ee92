/* The ready board: every transition. */
#include "board_steps.h"

static void test_first_contact_is_for_sql(void **)
{
    assert_int_equal(take(A), CLOSED);
    assert_true(last.ask);
    assert_int_equal(take(A), CLOSED);
    assert_false(last.ask); /* somebody does already */
    uint64_t asked = clock_mono_us();
    push(7, 0); /* before the answer, and not in it */
    assert_int_equal(take(A), CLOSED);
    answer(A, asked, 1, 2, -1);
    assert_int_equal(take(A), 1);
    assert_int_equal(take(A), 2);
    assert_int_equal(take(A), 7);
    assert_int_equal(take(A), NOTHING);
}

static void test_in_the_order_of_pushes_for_each_group(void **)
{
    open_list(A);
    open_list(B);
    assert_quiet(A);
    push(3, 0);
    push(1, 0);
    push(3, 1);
    push(2, 0);
    assert_int_equal(take(A), 3);
    assert_int_equal(take(A), 1);
    assert_int_equal(take(B), 3);
    assert_int_equal(take(A), 2);
    assert_int_equal(take(B), 1);
    assert_int_equal(take(OTHER), CLOSED);
}

/* Whether a push to partition 1 may be leased to a call of the key that waits. */
static bool drained(struct board_key key)
{
    struct uuid id = uuid_number(1);
    return board_is_drained(shm, key, &id);
}

static void test_who_may_have_the_next_push(void **)
{
    assert_false(drained(A)); /* nothing is known */
    open_list(A);
    open_list(B);
    assert_true(drained(A));
    push(1, 0);
    assert_false(drained(A));
    assert_int_equal(take(A), 1);
    assert_false(drained(A)); /* a claim is on its way */
    served(A, 1, 0, false);
    assert_false(drained(A)); /* leased */
    assert_false(drained(B));
    assert_false(released(A, 1, false));
    assert_true(drained(A));
    served(A, 1, 1, true);
    assert_true(released(A, 1, false));
    assert_false(drained(A)); /* something is left */
    board_looked(shm, A,
                 &(struct board_look){.asked_us = clock_mono_us(),
                                      .closed = true,
                                      .from = BOARD_START,
                                      .reached = BOARD_END});
    assert_false(drained(A)); /* SQL decides by rules of its own */
}

static void test_after_a_lease(void **)
{
    open_list(A);
    push(1, 4);
    assert_int_equal(take(A), 1);
    served(A, 1, 4, false);
    assert_int_equal(take(A), NOTHING);
    assert_false(released(A, 1, false)); /* nobody has to be woken */
    assert_int_equal(stats().entries, 0);
    push(1, 5);
    assert_int_equal(take(A), 1);
    served(A, 1, 5, false);
    assert_true(released(A, 1, true)); /* a nack */
    assert_int_equal(take(A), 1);
    served(A, 1, 5, true); /* PostgreSQL has more */
    assert_true(released(A, 1, false));
    assert_int_equal(take(A), 1);
    served(A, 1, 9, false);
    push(1, 10);
    assert_true(released(A, 1, false));
    assert_int_equal(take(A), 1);
}

static void test_a_push_during_the_claim(void **)
{
    open_list(A);
    push(1, 0);
    assert_int_equal(take(A), 1);
    push(1, 1);
    served(A, 1, 1, false); /* it was in time for the batch */
    push(1, 1);             /* told once more */
    assert_false(released(A, 1, false));
    push(1, 2);
    assert_int_equal(take(A), 1);
    push(1, 3);
    served(A, 1, 2, false); /* it was not */
    assert_true(released(A, 1, false));
    assert_int_equal(take(A), 1);
    push(1, 4);
    missed(A, 1);
    assert_int_equal(take(A), 1);
}

static void test_a_claim_in_vain(void **)
{
    open_list(A);
    push(1, 0);
    pass_ms(50);
    assert_int_equal(take(A), 1);
    missed(A, 1);
    assert_int_equal(take(A), NOTHING); /* but PostgreSQL is asked why */
    assert_true(last.ask);
    answer(A, clock_mono_us(), 0, 0, -1);
    assert_quiet(A);
}

/* A partition that is leased to somebody else is claimed, and the lease ends just then: whoever has
 * claimed it comes back with nothing, and must not take that for the last word. */
static void test_released_during_a_claim(void **)
{
    open_list(A);
    push(1, 0);
    pass_ms(50);
    assert_int_equal(take(A), 1);
    assert_true(released(A, 1, false));
    missed(A, 1);
    assert_int_equal(take(A), NOTHING);
    assert_true(last.ask);
}

static void test_released_by_who_did_not_tell(void **)
{
    assert_true(released(A, 1, false));
    open_list(A);
    assert_true(released(A, 1, false));
    assert_int_equal(take(A), 1);
}

static void test_committed_at_delivery(void **)
{
    struct uuid id = uuid_number(1);
    open_list(A);
    push(1, 5);
    assert_int_equal(take(A), 1);
    board_served(shm, A, &id, 0, 3, true);
    assert_int_equal(take(A), 1);
    board_served(shm, A, &id, 0, 5, false);
    assert_quiet(A);
    assert_int_equal(stats().entries, 0);
}

static void test_the_end_of_a_lease(void **)
{
    open_list(A);
    push(1, 0);
    assert_int_equal(take(A), 1);
    assert_int_equal(take(A), NOTHING);
    assert_in_range(last.again_ms, 1, 50); /* what becomes of the claim will soon be known */
    struct uuid id = uuid_number(1);
    board_served(shm, A, &id, 300, 0, false);
    assert_int_equal(take(A), NOTHING);
    assert_in_range(last.again_ms, 299, 301);
    pass_ms(301);
    assert_int_equal(take(A), NOTHING);
    assert_true(last.ask);
    answer(A, clock_mono_us(), 1, 1, -1);
    assert_int_equal(take(A), 1);
}

/* A lease that another host gave: PostgreSQL says when it ends. */
static void test_the_end_of_a_foreign_lease(void **)
{
    assert_int_equal(take(A), CLOSED);
    answer(A, clock_mono_us(), 0, 0, 400);
    assert_int_equal(take(A), NOTHING);
    assert_in_range(last.again_ms, 399, 401);
    uint64_t asked = clock_mono_us();
    served(A, 2, 0, false);
    answer(A, asked, 0, 0, 100000); /* does not know of the lease on 2 */
    assert_int_equal(take(A), NOTHING);
    assert_in_range(last.again_ms, 0, LEASE_MS + 1);
}

static void test_a_claim_that_never_ends(void **)
{
    open_list(A);
    push(1, 0);
    assert_int_equal(take(A), 1); /* its process is killed */
    pass_ms(TRUST_MS - 1);
    assert_int_equal(take(A), NOTHING);
    pass_ms(2);
    assert_int_equal(take(A), 1);
}

static void test_answers_get_old(void **)
{
    open_list(A);
    assert_quiet(A);
    pass_ms(TRUST_MS);
    assert_int_equal(take(A), NOTHING);
    assert_true(last.ask);
    assert_int_equal(last.again_ms, TRUST_MS); /* the answer wakes */
    assert_int_equal(take(A), NOTHING);
    assert_false(last.ask);
    assert_in_range(last.again_ms, 1, 50); /* the other one's answer is there by then */
    push(1, 0);
    push(2, 0);
    pass_ms(TRUST_MS);
    assert_int_equal(take(A), 1);
    assert_true(last.ask); /* also while there is something: another host may have older work */
    assert_int_equal(take(A), 2);
    assert_false(last.ask);
}

static void test_an_answer_changes_nothing_that_came_later(void **)
{
    open_list(A);
    push(1, 0);
    push(2, 0);
    push(3, 0);
    assert_int_equal(take(A), 1);
    served(A, 1, 0, false);
    uint64_t asked = clock_mono_us();
    assert_int_equal(take(A), 2);
    served(A, 2, 0, false);
    assert_int_equal(take(A), 3);
    answer(A, asked, 1, 3, -1); /* says that all three are claimable */
    assert_int_equal(take(A), 1);
    assert_int_equal(take(A), NOTHING);
    answer(A, asked - 1, 2, 1, -1); /* an older one that was late */
    assert_int_equal(take(A), NOTHING);
}

static void test_the_oldest_come_first(void **)
{
    open_list(A);
    push(5, 0);
    push(6, 0);
    push(7, 0);
    answer(A, clock_mono_us(), 1, 6, 0); /* 1 to 4 are another host's, and there are others */
    for (int i = 1; i <= 7; i++)
        assert_int_equal(take(A), i);
    assert_int_equal(take(A), NOTHING);
    pass_ms(50);
    assert_int_equal(take(A), NOTHING);
    assert_true(last.ask);
}

static void test_doubts(void **)
{
    const struct board_key doubts[] = {A, {A.queue, 0}, {0, 0}, {0, A.group}};
    for (size_t i = 0; i < sizeof doubts / sizeof *doubts; i++) {
        (void)take(A);
        answer(A, clock_mono_us(), 0, 0, -1);
        assert_quiet(A);
        board_doubt(shm, OTHER);
        board_doubt(shm, B);
        assert_quiet(A);
        uint64_t asked = clock_mono_us();
        board_doubt(shm, doubts[i]);
        answer(A, asked, 0, 0, -1); /* too old to know */
        pass_ms(50);
        assert_int_equal(take(A), NOTHING);
        assert_true(last.ask);
    }
}

/* Somebody else may have ended a lease: a push to the partition asks, once. */
static void test_a_push_to_a_leased_partition(void **)
{
    open_list(A);
    push(1, 0);
    assert_int_equal(take(A), 1);
    served(A, 1, 0, false);
    for (int i = 0; i < 2; i++) {
        board_written(shm, A.queue);
        if (i == 1)
            board_doubt(shm, A);
        answer(A, clock_mono_us(), 0, 0, -1);
        push(1, 1);
        pass_ms(50);
        assert_int_equal(take(A), NOTHING);
        assert_int_equal(last.ask, i == 1);
    }
    answer(A, clock_mono_us(), 0, 0, -1); /* it is leased indeed */
    push(1, 2);
    pass_ms(50);
    assert_int_equal(take(A), NOTHING);
    assert_false(last.ask);
}

static void test_closed(void **)
{
    open_list(A);
    push(1, 0);
    board_looked(shm, A,
                 &(struct board_look){.from = BOARD_START,
                                      .reached = BOARD_END,
                                      .asked_us = clock_mono_us(),
                                      .closed = true,
                                      .next_ms = -1});
    assert_int_equal(take(A), CLOSED);
    assert_false(last.ask);
    assert_int_equal(stats().entries, 0);
    assert_true(released(A, 1, false)); /* its parked pops are always woken */
    uint64_t asked = clock_mono_us();
    push(2, 0);
    served(A, 3, 0, false);
    pass_ms(TRUST_MS);
    assert_int_equal(take(A), CLOSED);
    assert_true(last.ask);
    answer(A, asked, 0, 0, -1); /* opens it, but does not know of the push */
    pass_ms(50);
    assert_int_equal(take(A), NOTHING);
    assert_true(last.ask);
}

static void test_forgotten(void **)
{
    open_list(A);
    push(1, 0);
    uint64_t asked = clock_mono_us();
    answer(A, clock_mono_us(), 1, 1, -1);
    board_forget(shm, A, asked); /* older than the last answer */
    assert_int_equal(take(A), 1);
    board_forget(shm, A, clock_mono_us());
    assert_int_equal(stats().lists, 0);
    assert_int_equal(stats().entries, 0);
    missed(A, 1);
    assert_int_equal(take(A), CLOSED);
    assert_true(last.ask);
    answer(A, asked, 0, 0, -1); /* what was pushed since may have gone with the old list */
    pass_ms(50);
    assert_int_equal(take(A), NOTHING);
    assert_true(last.ask);
    served(A, 1, 0, false);
    assert_true(released(A, 1, false)); /* the same about pushes during the claim */
}

/* PostgreSQL looks at a large queue in parts: the next is asked for before the last has run out. */
static void test_a_queue_in_parts(void **)
{
    open_list(A);
    board_doubt(shm, A);
    pass_ms(50);
    assert_int_equal(take(A), NOTHING);
    assert_true(last.ask && last.from == BOARD_START);
    answer_part(A, BOARD_START, 7, 1, 3);
    assert_int_equal(take(A), 1);
    assert_true(last.ask && last.from == 7);
    assert_int_equal(take(A), 2);
    assert_false(last.ask); /* it is on its way */
    answer_part(A, 7, 9, 4, 2);
    answer_part(A, 7, 9, 90, 1); /* another worker had asked too */
    assert_int_equal(take(A), 3);
    assert_true(last.ask && last.from == 9);
    answer_part(A, 9, BOARD_END, 0, 0);
    assert_int_equal(take(A), 4);
    assert_int_equal(take(A), 5);
    assert_int_equal(take(A), NOTHING);
    assert_false(last.ask);
}

/* What was consumed while a question was on its way is not named again by the answer. */
static void test_an_answer_that_is_late(void **)
{
    open_list(A);
    push(1, 0);
    push(2, 0);
    pass_ms(TRUST_MS);
    assert_int_equal(take(A), 1);
    assert_true(last.ask);
    uint64_t asked_us = clock_mono_us();
    served(A, 1, 0, false);
    assert_false(released(A, 1, false));
    answer(A, asked_us, 1, 2, -1);
    assert_int_equal(take(A), 2);
    assert_int_equal(take(A), NOTHING);
    push(1, 1);
    assert_int_equal(take(A), 1);
}

static void test_several_for_one_call(void **)
{
    open_list(A);
    for (uint64_t i = 0; i < 3; i++)
        push(i, 0);
    assert_int_equal(board_take(shm, A, TRUST_MS, (struct board_terms){.least = 4}).answer,
                     BOARD_CLOSED);
    assert_int_equal(board_take(shm, A, TRUST_MS, (struct board_terms){.least = 3}).answer,
                     BOARD_TAKEN);
    assert_int_equal(take(A), 1);
    struct uuid id = uuid_number(1);
    board_returned(shm, A, &id);
    assert_int_equal(take(A), 1);
    assert_int_equal(take(A), 2);
}

static void test_acks_on_another_host(void **)
{
    open_list(A);
    for (int round = 0; round < 2; round++) {
        pass_ms(1);
        answer(A, clock_mono_us(), 0, 2, LEASE_MS);
        for (int i = 0; i < 2; i++) {
            assert_int_equal(take(A), i);
            served(A, (uint64_t)i, round, true);
        }
        assert_int_equal(take(A), NOTHING);
        assert_int_equal(last.ask, round == 1);
    }
    pass_ms(1);
    answer(A, clock_mono_us(), 0, 0, LEASE_MS);
    assert_int_equal(take(A), NOTHING);
    assert_false(last.ask);
}

static bool may_continue(uint64_t partition)
{
    struct uuid id = uuid_number(partition);
    return board_may_continue(shm, A, &id, TRUST_MS, false);
}

static void test_a_partition_continues_until_another_has_waited(void **)
{
    open_list(A);
    push(1, 0);
    assert_false(may_continue(1));
    assert_int_equal(take(A), 1);
    served(A, 1, 0, false);
    assert_false(may_continue(1)); /* nothing is left there */
    push(1, 1);
    pass_ms(300);
    assert_true(may_continue(1));
    push(2, 0);
    pass_ms(240);
    assert_true(may_continue(1));
    answer(A, clock_mono_us(), 2, 1, -1); /* naming it again does not restart its wait */
    pass_ms(20);
    assert_false(may_continue(1));
    assert_int_equal(take(A), 2);
    assert_true(may_continue(1));
    pass_ms(TRUST_MS); /* another host may have pushed */
    assert_false(may_continue(1));
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(test_##name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(first_contact_is_for_sql),
        TEST(in_the_order_of_pushes_for_each_group),
        TEST(who_may_have_the_next_push),
        TEST(after_a_lease),
        TEST(a_partition_continues_until_another_has_waited),
        TEST(a_push_during_the_claim),
        TEST(a_claim_in_vain),
        TEST(released_during_a_claim),
        TEST(released_by_who_did_not_tell),
        TEST(committed_at_delivery),
        TEST(the_end_of_a_lease),
        TEST(the_end_of_a_foreign_lease),
        TEST(a_claim_that_never_ends),
        TEST(answers_get_old),
        TEST(an_answer_changes_nothing_that_came_later),
        TEST(the_oldest_come_first),
        TEST(doubts),
        TEST(a_push_to_a_leased_partition),
        TEST(closed),
        TEST(forgotten),
        TEST(a_queue_in_parts),
        TEST(an_answer_that_is_late),
        TEST(several_for_one_call),
        TEST(acks_on_another_host),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
