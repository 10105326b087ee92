/* The flusher and PostgreSQL: which verdict an ack gets, whatever becomes of its commit. */
#include "flusher_fixture.h"

static void test_verdict_follows_the_commit(void **)
{
    make_leases(1, 2);
    flusher_up();
    worker_send(1, 1, 1);
    worker_await(1);
    assert_int_equal(verdicts[1], ACK_COMMITTED);
    assert_int_equal(committed(1), 100);
    assert_int_equal(committed(2), -1);
    assert_true(postgres_is(&pg, "select worker_id is null from queen.log_consumers"
                                 " where partition_id = '9a000000-0000-0000-0000-000000000001'"));
    worker_send(2, 2, 1); /* not its lease */
    worker_send(3, 3, 3); /* no such partition */
    worker_await(3);
    assert_int_equal(verdicts[2], ACK_REJECTED);
    assert_int_equal(verdicts[3], ACK_REJECTED);
    assert_int_equal(committed(2), -1);
    assert_int_equal(counters().flusher_requests, 3);
    assert_int_equal(counters().flusher_rows, 1);
}

/* While one commit waits, all that comes gathers into the next. */
static void test_busy_flusher_accumulates(void **)
{
    enum { COUNT = 400 };
    make_leases(1, COUNT);
    flusher_up();
    PGconn *lock = lock_partition(1);
    worker_send(1, 1, 1);
    await_blocked_flush();
    for (unsigned i = 2; i <= COUNT; i++)
        worker_send(i, i, i);
    for (unsigned i = 2; i <= COUNT; i++)
        worker_send(COUNT + i, i, i); /* a repeat is for the worker to ask */
    uint64_t until = clock_mono_ms() + PATIENCE_MS;
    while (counters().flusher_requests < 2 * COUNT - 1 && clock_mono_ms() < until)
        (void)usleep(1000);
    assert_int_equal(answered, 0);
    PQfinish(lock);
    worker_await(2 * COUNT - 1);
    for (unsigned i = 1; i <= COUNT; i++)
        assert_int_equal(verdicts[i], ACK_COMMITTED);
    for (unsigned i = 2; i <= COUNT; i++)
        assert_int_equal(verdicts[COUNT + i], ACK_REJECTED);
    struct slot_counters c = counters();
    assert_int_equal(c.flusher_commits, 2);
    assert_int_equal(c.flusher_rows, COUNT);
    assert_true(postgres_is(&pg, "select count(*) = 400 and min(committed) = 100 from"
                                 " queen.log_consumers"));
    int status = flusher_end(SIGTERM);
    assert_true(WIFEXITED(status) && WEXITSTATUS(status) == 0);
    assert_true(log_has("ack-fusion: coalesce summary commits=2 rows=400 rows_per_commit=200.0"));
    assert_int_equal(counters().flusher_commits, 2); /* carried over */
}

/* An ack by hash that PostgreSQL will not find. */
static void worker_send_hash(uint64_t ticket, unsigned n)
{
    struct ack_record record = {.length = sizeof record + 16,
                                .worker_slot = slot.index,
                                .worker_generation = slot.generation,
                                .ticket = ticket,
                                .partition_id = partition(n),
                                .lease_id = lease(n),
                                .hashes_length = 16};
    char message[sizeof record + 16] = {0};
    memcpy(message, &record, sizeof record);
    assert_int_equal(fifo_write(ack_fd, message, sizeof message), FIFO_DONE);
}

/* Acks by hash share a statement, unless one would overtake an ack by offset of its own lease. */
static void test_acks_of_a_lease_keep_their_order(void **)
{
    make_leases(1, 1);
    flusher_up();
    PGconn *lock = lock_partition(1);
    worker_send(1, 1, 1);
    await_blocked_flush();
    worker_send_hash(2, 2);
    worker_send_as(ack_fd, &slot, 3, 3, 3, SLICE_LITERAL(""));
    worker_send_hash(4, 4);
    worker_send_hash(5, 3);
    PQfinish(lock);
    worker_await(5);
    assert_int_equal(flusher_end(SIGTERM), 0);
    assert_int_equal(counters().flusher_commits, 4); /* 1; 2 and 4; 3; 5 */
}

/* A row that PostgreSQL cannot even read makes it refuse the statement: its neighbours commit. */
static void test_bad_row_fails_alone(void **)
{
    make_leases(1, 5);
    flusher_up();
    PGconn *lock = lock_partition(1);
    worker_send(1, 1, 1);
    await_blocked_flush();
    worker_send(2, 2, 2);
    worker_send_as(ack_fd, &slot, 3, 3, 3, (struct slice){"bill\xff", 5});
    worker_send(4, 4, 4);
    worker_send(5, 5, 1);
    PQfinish(lock);
    worker_await(5);
    assert_int_equal(verdicts[2], ACK_COMMITTED);
    assert_int_equal(verdicts[3], ACK_FLUSH_ERROR);
    assert_int_equal(verdicts[4], ACK_COMMITTED);
    assert_int_equal(verdicts[5], ACK_REJECTED);
    assert_int_equal(committed(3), -1);
    worker_send_as(ack_fd, &slot, 6, 3, 3, (struct slice){"\xff", 1}); /* alone */
    worker_send(7, 3, 3);
    worker_await(7);
    assert_int_equal(verdicts[6], ACK_FLUSH_ERROR);
    assert_int_equal(verdicts[7], ACK_COMMITTED);
}

/* The connection dies under a running statement: the same rows are tried again. */
static void test_broken_connection_is_settled(void **)
{
    make_leases(1, 2);
    flusher_up();
    PGconn *lock = lock_partition(1);
    worker_send(1, 1, 1);
    await_blocked_flush();
    assert_true(postgres_is(&pg, "select bool_and(pg_terminate_backend(pid)) from pg_stat_activity"
                                 " where query like '%log_ack_multi%' and pid <>"
                                 " pg_backend_pid()"));
    worker_send(2, 2, 2);
    PQfinish(lock);
    worker_await(2);
    assert_int_equal(verdicts[1], ACK_COMMITTED);
    assert_int_equal(verdicts[2], ACK_COMMITTED);
    assert_true(counters().flusher_errors >= 1);
    assert_int_equal(committed(1), 100);
}

/* PostgreSQL crashes with acks in flight and comes back: every ack is answered as it is. */
static void test_postgres_crash(void **)
{
    make_leases(1, 50);
    flusher_up();
    PGconn *lock = lock_partition(1);
    worker_send(1, 1, 1);
    await_blocked_flush();
    for (unsigned i = 2; i <= 50; i++)
        worker_send(i, i, i);
    postgres_stop(&pg, "immediate");
    PQfinish(lock);
    postgres_start(&pg);
    worker_await(50);
    for (unsigned i = 1; i <= 50; i++) {
        assert_int_equal(verdicts[i], ACK_COMMITTED);
        assert_int_equal(committed(i), 100);
    }
}

/* With a short timeout, the first tries may end before the flusher has connected again. */
static void assert_commits_again(unsigned partition)
{
    uint64_t until = clock_mono_ms() + PATIENCE_MS;
    while (committed(partition) != 100) {
        size_t ticket = answered + 1;
        assert_true(clock_mono_ms() < until);
        worker_send(ticket, partition, partition);
        worker_await(ticket);
    }
}

/* PostgreSQL is away for longer than anybody waits. What was never sent has not happened; what was
 * under way may have. */
static void test_postgres_away(void **)
{
    (void)setenv("QUEEN_ACK_VERDICT_TIMEOUT_MS", "700", 1);
    make_leases(1, 2);
    flusher_up();
    PGconn *lock = lock_partition(1);
    worker_send(1, 1, 1);
    await_blocked_flush();
    postgres_stop(&pg, "immediate");
    PQfinish(lock);
    worker_send(2, 2, 2);
    worker_await(2);
    postgres_start(&pg);
    assert_true(verdicts[1] == ACK_UNKNOWN || verdicts[1] == ACK_NOT_TRIED);
    assert_int_equal(verdicts[2], ACK_NOT_TRIED);
    assert_int_equal(committed(1), -1);
    assert_int_equal(committed(2), -1);
    assert_commits_again(2);
}

/* A statement that runs into its deadline may still commit: unknown. */
static void test_deadline_is_unknown(void **)
{
    (void)setenv("QUEEN_STMT_TIMEOUT_MS", "500", 1);
    make_leases(1, 2);
    flusher_up();
    PGconn *lock = lock_partition(1);
    worker_send(1, 1, 1);
    worker_await(1);
    assert_int_equal(verdicts[1], ACK_UNKNOWN);
    PQfinish(lock);
    assert_commits_again(2);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_verdict_follows_the_commit, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_busy_flusher_accumulates, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_acks_of_a_lease_keep_their_order, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_bad_row_fails_alone, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_broken_connection_is_settled, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_postgres_crash, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_postgres_away, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_deadline_is_unknown, set_up, tear_down),
    };
    suite_begin(argc, argv);
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    postgres_destroy(&pg);
    return failed;
}
