/* While commits are slow, the flusher runs a second statement beside the first. */
#include "flusher_fixture.h"

enum { PARTITIONS = 20, LOCKED = 1, SLOW_TICKET = 100, REPEAT_TICKET = 101 };

/* Longer than the pacer lets a statement hold back the next. */
static void pause_past_overlap(void)
{
    (void)usleep(100000);
}

/* The flusher's first statement is its only measure of a commit. */
static void flusher_up_with_slow_commits(void)
{
    make_leases(1, PARTITIONS);
    flusher_up();
    PGconn *lock = lock_partition(PARTITIONS);
    worker_send(SLOW_TICKET, PARTITIONS, PARTITIONS);
    await_blocked_flush();
    pause_past_overlap();
    PQfinish(lock);
    worker_await(1);
}

/* Starts a statement that waits at the partition LOCKED, before it has reached `other`. Their
 * numbers are the tickets. */
static PGconn *block_statement(unsigned other)
{
    PGconn *lock = lock_partition(LOCKED);
    assert_int_equal(kill(flusher, SIGSTOP), 0);
    assert_int_equal(waitpid(flusher, NULL, WUNTRACED), flusher);
    worker_send(LOCKED, LOCKED, LOCKED);
    worker_send(other, other, other);
    assert_int_equal(kill(flusher, SIGCONT), 0);
    await_blocked_flush();
    return lock;
}

static void other_leases_commit_beside_a_waiting_statement(void **)
{
    flusher_up_with_slow_commits();
    PGconn *lock = block_statement(2);
    worker_send(3, 3, 3);
    worker_await(2);
    assert_int_equal(verdicts[3], ACK_COMMITTED);
    assert_int_equal(committed(3), 100);
    assert_int_equal(committed(2), -1);
    PQfinish(lock);
    worker_await(4);
    assert_int_equal(verdicts[LOCKED], ACK_COMMITTED);
    assert_int_equal(verdicts[2], ACK_COMMITTED);
}

/* Starts a second statement, which waits at the partition 3. */
static PGconn *block_second_statement(void)
{
    PGconn *lock = lock_partition(3);
    uint64_t until = clock_mono_ms() + PATIENCE_MS;
    worker_send(3, 3, 3);
    while (!postgres_is(&pg, "select count(*) = 2 from pg_stat_activity"
                             " where wait_event_type = 'Lock'"))
        assert_true(clock_mono_ms() < until);
    pause_past_overlap(); /* or its end could show that commits are fast */
    return lock;
}

/* Repeats the ack of the partition 2, and waits until the flusher has read that. */
static void send_repeat(void)
{
    uint64_t until = clock_mono_ms() + PATIENCE_MS, earlier = counters().flusher_requests;
    worker_send(REPEAT_TICKET, 2, 2);
    while (counters().flusher_requests == earlier) {
        assert_true(clock_mono_ms() < until);
        (void)usleep(1000);
    }
}

/* Releases the statement of block_statement(2). Its ack must win against the repeat. */
static void assert_first_ack_wins(PGconn *lock)
{
    pause_past_overlap();
    PQfinish(lock);
    worker_await(5);
    assert_int_equal(verdicts[2], ACK_COMMITTED);
    assert_int_equal(verdicts[REPEAT_TICKET], ACK_REJECTED);
}

static void an_ack_does_not_overtake_its_own_lease(void **)
{
    flusher_up_with_slow_commits();
    PGconn *lock = block_statement(2);
    PQfinish(block_second_statement()); /* now the second connection is ready */
    worker_await(2);
    send_repeat();
    assert_first_ack_wins(lock);
}

static void nor_does_it_after_a_statement_between_them_has_ended(void **)
{
    flusher_up_with_slow_commits();
    PGconn *lock = block_statement(2), *between = block_second_statement();
    send_repeat();
    PQfinish(between);
    worker_await(2);
    assert_first_ack_wins(lock);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(other_leases_commit_beside_a_waiting_statement, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(an_ack_does_not_overtake_its_own_lease, set_up, tear_down),
        cmocka_unit_test_setup_teardown(nor_does_it_after_a_statement_between_them_has_ended,
                                        set_up, tear_down),
    };
    suite_begin(argc, argv);
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    postgres_destroy(&pg);
    return failed;
}
