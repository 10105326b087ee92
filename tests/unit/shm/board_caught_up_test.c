/* objects: keeper/hint_list */
/* The ready board for consumers that keep up: autopilot, jobs, and what other hosts tell. */
#include "board_steps.h"

#include "keeper/hint_list.h"

static const struct uuid JOBS = {{[6] = 0x80, [8] = 0x80}};

static enum board_answer take_few(uint32_t polls, bool all)
{
    last = board_take(shm, A, TRUST_MS,
                      (struct board_terms){.least = UINT32_MAX, .few = polls, .all = all});
    return last.answer;
}

static bool jobs_claimed(uint64_t asked_us, int64_t upto, int64_t next_ms)
{
    return board_jobs_claimed(shm, A,
                              &(struct board_jobs_claim){JOBS, asked_us, upto, next_ms, true});
}

/* Returns when the claim of the job began. */
static uint64_t push_and_take_job(int64_t offset)
{
    board_pushed(shm, A.queue, &JOBS, offset, 1);
    assert_int_equal(take_few(1, false), BOARD_JOBS);
    return clock_mono_us();
}

static bool hear_release(uint64_t partition, int64_t offset)
{
    return board_heard(
        shm, &(struct board_event){.key = A, .partition = uuid_number(partition), .last = offset});
}

static void test_a_backlog_is_left_to_autopilot(void **)
{
    open_list(A);
    assert_int_equal(take_few(1, false), BOARD_EMPTY);
    push(1, 0);
    push(2, 0);
    assert_int_equal(take_few(1, false), BOARD_CLOSED);
    assert_int_equal(take_few(2, true), BOARD_TAKEN);
    board_written(shm, A.queue);
    assert_int_equal(take_few(2, true), BOARD_CLOSED);
    assert_int_equal(take_few(2, false), BOARD_TAKEN);
}

static void test_busy_consumers_count_once_and_while_their_leases_are_recent(void **)
{
    struct uuid further = uuid_number(3);
    open_list(A);
    for (uint64_t partition = 1; partition <= 3; partition++)
        served(A, partition, 0, false);
    board_served_further(shm, A, &further);
    for (uint64_t partition = 11; partition <= 16; partition++)
        push(partition, 0);
    assert_int_equal(take_few(1, false), BOARD_CLOSED); /* six for three consumers */
    assert_int_equal(take(A), 11);
    assert_int_equal(take_few(0, false), BOARD_CLOSED);
    assert_int_equal(take_few(1, true), BOARD_CLOSED);
    assert_int_equal(take_few(1, false), BOARD_TAKEN);
    pass_ms(TRUST_MS);
    assert_int_equal(take_few(3, false), BOARD_CLOSED);
    assert_int_equal(take_few(4, false), BOARD_TAKEN);
}

static void test_autopilot_does_not_have_a_backlog_listed(void **)
{
    open_list(A);
    push(1, 0);
    push(2, 0);
    assert_false(
        board_take(shm, A, 0, (struct board_terms){.least = UINT32_MAX, .few = 1, .all = false})
            .ask);
    assert_true(
        board_take(shm, A, 0, (struct board_terms){.least = UINT32_MAX, .few = 2, .all = false})
            .ask);
}

static void test_jobs_that_were_served_before_the_first_answer_go_second(void **)
{
    assert_int_equal(take(A), CLOSED);
    uint64_t asked = clock_mono_us();
    assert_true(board_jobs_claimed(shm, A, &(struct board_jobs_claim){JOBS, asked, 0, 0, false}));
    answer(A, asked, 1, 1, -1);
    assert_int_equal(take(A), 1);
    assert_int_equal(take_few(1, false), BOARD_JOBS);
}

static void test_stale_partitions_go_unless_they_were_pushed_to_since(void **)
{
    open_list(A);
    for (uint64_t partition = 1; partition <= 4; partition++)
        push(partition, 0);
    uint64_t asked = clock_mono_us();
    push(3, 2);
    board_missed_all(shm, A, asked);
    assert_int_equal(take(A), 3);
    assert_int_equal(take(A), NOTHING);
}

static void test_one_pop_claims_a_job_and_all_claim_a_backlog(void **)
{
    open_list(A);
    uint64_t asked = push_and_take_job(0);
    assert_int_equal(take(A), NOTHING);
    assert_true(jobs_claimed(asked, 0, 0));
    assert_int_equal(take_few(1, false), BOARD_JOBS);
    assert_int_equal(take_few(1, false), BOARD_JOBS);
    asked = clock_mono_us();
    assert_false(jobs_claimed(asked, 1, 0));
    assert_false(jobs_claimed(asked, 2, -1));
    assert_quiet(A);
}

static int turns_for(uint32_t jobs)
{
    struct board_terms terms = {.least = 1, .jobs = jobs};
    int turns = 0;
    while (turns < 100 && board_take(shm, A, TRUST_MS, terms).answer == BOARD_JOBS)
        turns++;
    return turns;
}

static void test_counted_jobs_get_as_many_turns_as_they_need(void **)
{
    open_list(A);
    board_pushed(shm, A.queue, &JOBS, 4, 5);
    assert_int_equal(turns_for(2), 3);
    assert_false(jobs_claimed(clock_mono_us(), 4, -1));

    board_pushed(shm, A.queue, &JOBS, 9, 0); /* as from another host, so the first claim counts */
    assert_int_equal(turns_for(1), 1);
    assert_true(jobs_claimed(clock_mono_us(), 5, 0));
    assert_int_equal(turns_for(1), 4);
}

static void test_a_claim_hides_no_later_push_or_nack(void **)
{
    open_list(A);
    uint64_t asked = push_and_take_job(0);
    board_pushed(shm, A.queue, &JOBS, 1, 1);
    assert_false(jobs_claimed(asked, 0, -1));
    assert_int_equal(take_few(1, false), BOARD_JOBS);
    asked = clock_mono_us();
    assert_true(board_released(shm, A, &JOBS, true));
    assert_false(jobs_claimed(asked, 1, -1));
    assert_int_equal(take_few(1, false), BOARD_JOBS);
}

static bool list_passes_queue(void)
{
    struct board_terms terms = {.least = 1, .peek = true};
    struct board_turn turn = board_take(shm, A, TRUST_MS, terms);
    return turn.answer == BOARD_EMPTY && turn.sure;
}

static void test_a_list_passes_a_claim_only_if_its_jobs_were_counted(void **)
{
    open_list(A);
    board_pushed(shm, A.queue, &JOBS, 2, 3);
    assert_int_equal(turns_for(10), 1);
    assert_true(list_passes_queue());
    assert_false(jobs_claimed(clock_mono_us(), 2, -1));

    board_pushed(shm, A.queue, &JOBS, 50, 0); /* on another host */
    board_pushed(shm, A.queue, &JOBS, 51, 1);
    assert_int_equal(turns_for(10), 1);
    assert_false(list_passes_queue());
}

static void test_an_older_answer_keeps_the_due_time_of_a_job(void **)
{
    open_list(A);
    pass_ms(TRUST_MS);
    uint64_t asked = push_and_take_job(0);
    assert_true(last.ask);
    assert_false(jobs_claimed(asked, 0, 300));
    answer(A, asked, 0, 0, -1);
    assert_int_equal(take(A), NOTHING);
    assert_in_range(last.again_ms, 299, 301);
    pass_ms(301);
    assert_int_equal(take(A), NOTHING);
    assert_true(last.ask);
}

static void test_an_older_claim_hides_no_job_that_an_answer_names(void **)
{
    open_list(A);
    uint64_t claimed = push_and_take_job(0);
    struct board_look look = {.from = BOARD_START,
                              .reached = BOARD_END,
                              .asked_us = clock_mono_us(),
                              .partitions = &JOBS,
                              .count = 1,
                              .next_ms = -1};
    pass_ms(100);
    board_written(shm, A.queue);
    assert_int_equal(take(A), NOTHING);
    assert_false(jobs_claimed(claimed, 0, -1));
    board_looked(shm, A, &look);
    assert_int_equal(take_few(1, false), BOARD_JOBS);
}

static void test_missed_partitions_make_room_for_a_push(void **)
{
    open_list(A);
    uint64_t count = 0;
    while (stats().entries == count)
        push(++count, 0);
    board_missed_all(shm, A, clock_mono_us());
    push(count, 1);
    assert_int_equal(take(A), count);
}

static void test_a_release_elsewhere_frees_what_was_held(void **)
{
    open_list(A);
    push(1, 5);
    assert_int_equal(take(A), 1);
    uint64_t asked = clock_mono_us();
    missed(A, 1);
    answer(A, asked, 0, 0, -1);
    answer(A, clock_mono_us(), 0, 0, LEASE_MS);
    assert_true(hear_release(1, 4));
    assert_int_equal(take(A), 1);
    served(A, 1, 5, false);
    hear_release(1, 4); /* late, and of the lease before */
    assert_int_equal(stats().entries, 1);
    hear_release(1, 5);
    assert_int_equal(stats().entries, 0);
}

static void test_a_lease_that_was_acked_elsewhere_hides_no_push(void **)
{
    struct uuid id = uuid_number(1);
    open_list(A);
    push(1, 5);
    served(A, 1, 5, false);
    board_lease_was_last(shm, A, &id, 6);
    assert_int_equal(board_lease_end(shm, A, &id), 6);
    hear_release(1, 5);
    push(1, 7);
    pass_ms(100);
    assert_int_equal(take(A), NOTHING);
    assert_true(last.ask);
}

static void test_a_push_elsewhere_is_ready_for_the_groups_that_did_not_take_it(void **)
{
    static struct hint_list hints;
    uint64_t words[HINT_WORDS_MAX];
    struct wake_record records[HINT_WORDS_MAX];
    open_list(A);
    hint_list_add_event(&hints,
                        &(struct board_event){.key = {A.queue, 0}, .partition = uuid_number(7)});
    size_t count = hint_list_take(&hints, shm, words);
    open_list(B);
    assert_int_equal(hint_words_enter(&hints, shm, words, count, records), 1);
    assert_quiet(A);
    assert_int_equal(take(B), 7);
}

static void test_hints_that_do_not_fit_still_name_their_queues(void **)
{
    enum { QUEUES = 150 };
    static struct hint_list hints;
    uint64_t words[HINT_WORDS_MAX];
    struct wake_record records[HINT_WORDS_MAX];
    bool woken[QUEUES + 1] = {false};
    for (uint64_t queue = 1; queue <= QUEUES; queue++)
        hint_list_add_event(
            &hints, &(struct board_event){.key = {queue, 0}, .partition = JOBS, .last = -1});
    size_t count = hint_list_take(&hints, shm, words);
    assert_int_equal(hint_words_enter(&hints, shm, words, count, records), QUEUES);
    for (size_t i = 0; i < QUEUES; i++) {
        assert_in_range(records[i].queue, 1, QUEUES);
        assert_false(woken[records[i].queue]);
        woken[records[i].queue] = true;
    }
}

static void test_jobs_keep_their_turn_across_an_answer(void **)
{
    open_list(A);
    for (int i = 0; i < 6; i++) {
        uint64_t first = 10 + (uint64_t)(i + 1) / 2;
        const struct uuid named[] = {uuid_number(first), uuid_number(first + 1), JOBS};
        for (uint64_t now = clock_mono_us(); clock_mono_us() == now;)
            ;
        board_looked(shm, A,
                     &(struct board_look){.asked_us = clock_mono_us(),
                                          .from = BOARD_START,
                                          .reached = BOARD_END,
                                          .partitions = named,
                                          .count = 3,
                                          .next_ms = -1});
        (void)take(A);
        assert_int_equal(last.answer, i % 2 ? BOARD_JOBS : BOARD_TAKEN);
    }
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(test_##name, set_up, tear_down)
    const struct CMUnitTest tests[] = {
        TEST(a_backlog_is_left_to_autopilot),
        TEST(busy_consumers_count_once_and_while_their_leases_are_recent),
        TEST(autopilot_does_not_have_a_backlog_listed),
        TEST(jobs_that_were_served_before_the_first_answer_go_second),
        TEST(stale_partitions_go_unless_they_were_pushed_to_since),
        TEST(one_pop_claims_a_job_and_all_claim_a_backlog),
        TEST(counted_jobs_get_as_many_turns_as_they_need),
        TEST(a_claim_hides_no_later_push_or_nack),
        TEST(a_list_passes_a_claim_only_if_its_jobs_were_counted),
        TEST(an_older_answer_keeps_the_due_time_of_a_job),
        TEST(an_older_claim_hides_no_job_that_an_answer_names),
        TEST(jobs_keep_their_turn_across_an_answer),
        TEST(missed_partitions_make_room_for_a_push),
        TEST(a_release_elsewhere_frees_what_was_held),
        TEST(a_lease_that_was_acked_elsewhere_hides_no_push),
        TEST(a_push_elsewhere_is_ready_for_the_groups_that_did_not_take_it),
        TEST(hints_that_do_not_fit_still_name_their_queues),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
