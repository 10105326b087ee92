/* What the ready board does for pops of several queues: it keeps a closed key's last empty search,
 * and trusts an idle key for longer while the keeper watches. */
#include "shm/board_tables.h" /* before the fixture, whose `shm` it would shadow */

#include "board_steps.h"

#include "shm/board_hosts.h"

#include <unistd.h>

enum { AGE_MS = 30000, LONG_MS = 3600000 };

static struct board_turn peek(struct board_key key, uint32_t trust_ms, uint32_t idle_trust_ms)
{
    return board_take(
        shm, key, trust_ms,
        (struct board_terms){
            .least = 1, .peek = true, .trusts_search = true, .idle_trust_ms = idle_trust_ms});
}

static void later(void)
{
    for (uint64_t now = clock_mono_us(); clock_mono_us() == now;)
        ;
}

static void close_list(void)
{
    assert_int_equal(take(A), CLOSED);
    later();
    board_looked(shm, A,
                 &(struct board_look){.asked_us = clock_mono_us(),
                                      .from = BOARD_START,
                                      .reached = BOARD_END,
                                      .closed = true,
                                      .next_ms = -1});
}

static void search(int64_t next_ms, bool blocked)
{
    later();
    board_searched(shm, A, &(struct board_search){clock_mono_us(), next_ms, blocked});
}

static bool is_believed(void)
{
    return peek(A, LEASE_MS, 0).answer == BOARD_EMPTY;
}

static void test_a_peek_takes_nothing_and_knows_the_wait_of_a_push(void **)
{
    open_list(A);
    push(1, 0);
    push(2, 0);
    assert_int_not_equal(peek(A, TRUST_MS, 0).since_us, 0);
    assert_int_equal(take(A), 1);
    later();
    answer(A, clock_mono_us(), 3, 1, -1);
    assert_int_equal(peek(A, TRUST_MS, 0).since_us, 0);
}

static void test_an_empty_search_holds_until_something_happens(void **)
{
    close_list();
    assert_false(is_believed());
    for (int event = 0; event < 4; event++) {
        search(-1, false);
        assert_true(is_believed());
        assert_int_equal(take(A), CLOSED);
        if (event == 0)
            push(1, 0);
        else if (event == 1)
            assert_true(released(A, 1, false));
        else
            board_doubt(shm, event == 2 ? A : (struct board_key){0});
        assert_false(is_believed());
    }
    search(0, false);
    assert_false(is_believed());
    search(LEASE_MS, false);
    assert_in_range(peek(A, LEASE_MS, 0).again_ms, 1, LEASE_MS + 1);
    assert_int_equal(peek(A, 0, 0).answer, BOARD_CLOSED);
}

static void test_a_search_without_room_outlasts_pushes_but_no_release(void **)
{
    close_list();
    search(LEASE_MS, true);
    push(1, 0);
    board_written(shm, A.queue);
    assert_true(peek(A, LEASE_MS, 0).blocked);
    board_heard(shm, &(struct board_event){.key = A, .partition = uuid_number(2)});
    assert_false(is_believed());
}

static void test_an_idle_key_is_trusted_for_longer_only_under_watch(void **)
{
    uint64_t began = clock_mono_us(), far = began + UINT64_C(3600000000);
    open_list(A);
    assert_false(board_needs_watch(shm));
    assert_false(peek(A, 0, LEASE_MS).sure);
    assert_true(board_needs_watch(shm));
    board_watched(shm, began, far);
    struct board_turn turn = peek(A, 0, LEASE_MS);
    assert_true(turn.sure && !turn.ask);
    assert_in_range(turn.again_ms, 1, LEASE_MS + 1);
    assert_false(peek(A, 0, 0).sure);
    board_watched(shm, far + 1, far + 2); /* after a gap */
    assert_false(peek(A, 0, LEASE_MS).sure);
}

/* A is empty by an answer of this age, and the keeper has watched ever since. */
static void answer_aged(uint64_t age_ms, int64_t next_ms)
{
    assert_int_equal(take(A), CLOSED);
    while (clock_mono_ms() <= age_ms) /* the clock starts with the machine */
        (void)sleep(1);
    uint64_t asked_us = clock_mono_us() - age_ms * 1000;
    struct board_visit v = board_enter(shm, A.queue);
    struct board_list *list = board_list_find(&v, A);
    list->asked = list->looked = list->doubted = 0;
    board_leave(&v);
    answer(A, asked_us, 0, 0, next_ms);
    board_watched(shm, 0, UINT64_MAX / 2);
}

static bool asks(uint32_t trust_ms, uint32_t idle_trust_ms, bool early)
{
    struct board_terms terms = {
        .least = 1, .peek = true, .early = early, .idle_trust_ms = idle_trust_ms};
    return board_take(shm, A, trust_ms, terms).ask;
}

static void claim_job(int64_t next_ms)
{
    struct board_jobs_claim claim = {uuid_number(9), clock_mono_us(), 0, next_ms, false};
    assert_false(board_jobs_claimed(shm, A, &claim));
}

static void test_an_idle_answer_outlasts_a_claim_that_brings_a_look_in_time(void **)
{
    answer_aged(AGE_MS, -1);
    push(1, 0);
    assert_false(asks(AGE_MS, LONG_MS, false));
    claim_job(AGE_MS);
    assert_false(asks(AGE_MS, LONG_MS, false));
    assert_true(asks(AGE_MS / 4, LONG_MS, false));
}

static void test_an_idle_answer_outlasts_no_lease(void **)
{
    answer_aged(AGE_MS, -1);
    claim_job(AGE_MS);
    served(A, 1, 0, true);
    assert_true(asks(AGE_MS, LONG_MS, false));
}

static void test_an_answer_with_something_pending_is_not_idle(void **)
{
    answer_aged(AGE_MS, AGE_MS);
    assert_true(asks(AGE_MS, LONG_MS, false));
}

/* The keeper announces a push once. A claim from before that push must not use up the answer. */
static void test_an_answer_that_names_a_partition_is_not_the_last(void **)
{
    struct uuid partition = uuid_number(1);
    answer_aged(AGE_MS, -1);
    push(1, 0);
    assert_int_equal(take(A), 1);
    board_written(shm, A.queue);
    (void)usleep(1); /* the question comes later */
    answer(A, clock_mono_us(), 1, 1, -1);
    board_served(shm, A, &partition, 0, 0, false); /* with autoAck */
    struct board_turn turn = peek(A, LONG_MS, LONG_MS);
    assert_int_equal(turn.answer, BOARD_EMPTY);
    assert_true(turn.again_ms >= 0);
    assert_false(peek(A, 0, LONG_MS).sure);
}

static void test_an_answer_in_its_last_third_is_renewed_early_once(void **)
{
    answer_aged(AGE_MS, -1);
    assert_false(asks(TRUST_MS, LONG_MS, true));
    assert_false(asks(TRUST_MS, AGE_MS / 10 * 14, false));
    assert_true(asks(TRUST_MS, AGE_MS / 10 * 14, true));
    assert_false(asks(TRUST_MS, AGE_MS / 10 * 14, true));
}

static void test_polls_are_woken_when_a_key_closes_or_opens(void **)
{
    open_list(A);
    struct board_look look = {
        .asked_us = 1, .from = BOARD_START, .reached = BOARD_END, .closed = true};
    assert_true(board_looked(shm, A, &look)); /* too old to close it */
    const bool closed[] = {true, true, false, false}, wakes[] = {true, false, true, false};
    for (size_t i = 0; i < 4; i++) {
        later();
        look.asked_us = clock_mono_us();
        look.closed = closed[i];
        assert_int_equal(board_looked(shm, A, &look), wakes[i]);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(test_##name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(a_peek_takes_nothing_and_knows_the_wait_of_a_push),
        TEST(polls_are_woken_when_a_key_closes_or_opens),
        TEST(an_empty_search_holds_until_something_happens),
        TEST(a_search_without_room_outlasts_pushes_but_no_release),
        TEST(an_idle_key_is_trusted_for_longer_only_under_watch),
        TEST(an_idle_answer_outlasts_a_claim_that_brings_a_look_in_time),
        TEST(an_idle_answer_outlasts_no_lease),
        TEST(an_answer_with_something_pending_is_not_idle),
        TEST(an_answer_that_names_a_partition_is_not_the_last),
        TEST(an_answer_in_its_last_third_is_renewed_early_once),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
