/* The flusher and the processes at its FIFOs: workers that are slow, die or write rubbish or too
 * much; a flusher that is the second, is killed or stops. */
#include "flusher_fixture.h"

static void test_slow_reader_loses_nothing(void **)
{
    enum { COUNT = 20000 }; /* some five times what its FIFO holds */
    make_leases(1, 1);
    flusher_up();
    for (unsigned i = 0; i < COUNT;) {
        /* The flusher must keep reading acks while this worker reads no verdict. */
        if (counters().flusher_requests + 1000 < i) {
            (void)usleep(200);
            continue;
        }
        worker_send(i++, 1, 1);
    }
    uint64_t until = clock_mono_ms() + PATIENCE_MS;
    while (counters().flusher_requests < COUNT && clock_mono_ms() < until)
        (void)usleep(1000);
    assert_int_equal(answered, 0);
    worker_await(COUNT);
}

static void other_worker(int up)
{
    struct err err;
    char path[128];
    struct slot mine;
    if (!slot_claim(shm, SLOT_WORKER, &mine, &err))
        _exit(2);
    fifo_path_verdict(run_dir, mine.index, path, sizeof path);
    if (fifo_open_reader(path, &err) < 0)
        _exit(3);
    worker_send_as(ack_fd, &mine, 7, 1, 1, SLICE_LITERAL("billing"));
    if (write(up, "x", 1) == 1)
        (void)pause();
    _exit(4);
}

/* A worker is killed while the flusher works for it. */
static void test_dead_worker_harms_nobody(void **)
{
    make_leases(1, 2);
    (void)setenv("QUEEN_FLUSHER_CONNECTIONS", "1", 1); /* verdicts then keep their order */
    flusher_up();
    for (int round = 0; round < 3; round++) {
        make_leases(1, 1); /* only an ack that advances a cursor waits for its lock */
        PGconn *lock = lock_partition(1);
        int up[2];
        char c;
        assert_int_equal(pipe(up), 0);
        pid_t pid = fork();
        if (pid == 0)
            other_worker(up[1]);
        assert_int_equal(read(up[0], &c, 1), 1);
        (void)close(up[0]);
        (void)close(up[1]);
        await_blocked_flush();
        assert_int_equal(kill(pid, SIGKILL), 0);
        assert_int_equal(waitpid(pid, NULL, 0), pid);
        struct slot successor = {0};
        char path[128];
        int fd = -1;
        if (round == 1) {
            struct err err;
            assert_true(slot_claim(shm, SLOT_WORKER, &successor, &err));
            fifo_path_verdict(run_dir, successor.index, path, sizeof path);
            fd = fifo_open_reader(path, &err);
            assert_true(fd >= 0);
        }
        PQfinish(lock);
        worker_send((uint64_t)round, 2, 2);
        worker_await((size_t)round + 1);
        if (round == 1) {
            /* The slot's next owner gets nothing that was meant for the dead one; by now that
             * would be there. */
            assert_int_equal(successor.index, slot.index + 1);
            assert_int_equal(read(fd, path, sizeof path), -1);
            (void)close(fd);
            slot_release(&successor);
        }
    }
    assert_int_equal(verdicts[0], ACK_COMMITTED);
}

static void test_rubbish_in_the_fifo(void **)
{
    static const char rubbish[3000] = {1, 2, 3, 4, 5};
    make_leases(1, 2);
    flusher_up();
    struct ack_record damaged = {.length = sizeof damaged, .worker_slot = 9999};
    assert_int_equal(fifo_write(ack_fd, &damaged, sizeof damaged), FIFO_DONE);
    worker_send(1, 1, 1);
    worker_await(1);
    assert_int_equal(verdicts[1], ACK_COMMITTED);
    assert_true(log_has("an invalid record in the ack FIFO"));
    struct pollfd poller = {.fd = ack_fd, .events = POLLOUT};
    for (int i = 0; i < 50; i++) {
        assert_int_equal(fifo_write(ack_fd, rubbish, sizeof rubbish), FIFO_DONE);
        assert_int_equal(poll(&poller, 1, PATIENCE_MS), 1);
    }
    /* Once the FIFO was empty the next record is one again. */
    uint64_t until = clock_mono_ms() + PATIENCE_MS;
    uint64_t ticket = 2;
    while (answered < 2 && clock_mono_ms() < until) {
        worker_send(ticket++, 2, 2);
        (void)worker_read(100);
    }
    assert_true(answered >= 2);
    while (answered < ticket - 1 && worker_read(1000) > 0)
        ;
    assert_int_equal(committed(2), 100);
}

static void test_second_flusher_is_refused(void **)
{
    int status;
    flusher_up();
    pid_t second = flusher_spawn();
    assert_int_equal(waitpid(second, &status, 0), second);
    assert_true(WIFEXITED(status) && WEXITSTATUS(status) == 1);
    char text[96];
    (void)snprintf(text, sizeof text, "a flusher of this instance already runs: pid %d",
                   (int)flusher);
    assert_true(log_has(text));
}

static void test_killed_flusher_is_seen_and_replaced(void **)
{
    make_leases(1, 2);
    flusher_up();
    PGconn *lock = lock_partition(1);
    worker_send(1, 1, 1);
    await_blocked_flush();
    (void)flusher_end(SIGKILL);
    assert_int_equal(fifo_write(ack_fd, "x", 1), FIFO_GONE);
    (void)close(ack_fd);
    PQfinish(lock);
    flusher_up();
    worker_send(2, 2, 2);
    worker_await(1);
    assert_int_equal(verdicts[2], ACK_COMMITTED);
    assert_int_equal(counters().flusher_requests, 2); /* the killed one's is not lost */
}

static void test_stop_finishes_what_was_read(void **)
{
    make_leases(1, 3);
    flusher_up();
    PGconn *lock = lock_partition(1);
    worker_send(1, 1, 1);
    await_blocked_flush();
    worker_send(2, 2, 2);
    uint64_t until = clock_mono_ms() + PATIENCE_MS;
    while (counters().flusher_requests < 2 && clock_mono_ms() < until)
        (void)usleep(1000);
    assert_int_equal(kill(flusher, SIGTERM), 0);
    while (!log_has("stopping on signal 15") && clock_mono_ms() < until)
        (void)usleep(1000);
    PQfinish(lock);
    worker_await(2);
    assert_int_equal(verdicts[1], ACK_COMMITTED);
    assert_int_equal(verdicts[2], ACK_COMMITTED);
    int status;
    assert_int_equal(waitpid(flusher, &status, 0), flusher);
    flusher = 0;
    assert_true(WIFEXITED(status) && WEXITSTATUS(status) == 0);
    struct slot_info info;
    assert_true(slot_read(shm, 4, &info));
    assert_int_equal(info.kind, SLOT_FREE);
}

/* More acks than the flusher keeps: the FIFO fills, workers see it full, and all that was taken is
 * answered in the end. */
static void test_backpressure(void **)
{
    make_leases(1, 1);
    /* The first flush stays blocked for as long as this machine needs to fill the flusher. */
    (void)setenv("QUEEN_ACK_VERDICT_TIMEOUT_MS", "600000", 1);
    (void)setenv("QUEEN_STMT_TIMEOUT_MS", "600000", 1);
    flusher_up();
    PGconn *lock = lock_partition(1);
    worker_send(0, 1, 1);
    await_blocked_flush();
    struct ack_record r = {.length = sizeof r,
                           .worker_slot = slot.index,
                           .worker_generation = slot.generation,
                           .message_count = 1,
                           .batch_end = 100};
    unsigned sent = 1, full_for = 0;
    uint64_t until = clock_mono_ms() + PATIENCE_MS;
    /* The FIFO also fills when the flusher merely gets no processor time. */
    while ((full_for < 200 || !log_has("too many acks wait")) && clock_mono_ms() < until) {
        r.ticket = sent;
        r.partition_id = partition(sent % 100 == 0 ? 1 : 1000 + sent % 50000);
        r.lease_id = lease(1000 + sent % 50000);
        if (fifo_write(ack_fd, &r, sizeof r) == FIFO_DONE) {
            sent++;
            full_for = 0;
            until = clock_mono_ms() + PATIENCE_MS;
        } else {
            (void)usleep(1000);
            full_for++;
        }
        assert_true(sent < TICKETS);
    }
    assert_true(log_has("too many acks wait"));
    assert_in_range(sent, 200000, 230000);
    PQfinish(lock);
    worker_await(sent);
    assert_int_equal(verdicts[0], ACK_COMMITTED);
    assert_int_equal(verdicts[sent - 1], ACK_REJECTED);
}

int main(int argc, char **argv)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_slow_reader_loses_nothing, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_dead_worker_harms_nobody, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_rubbish_in_the_fifo, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_second_flusher_is_refused, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_killed_flusher_is_seen_and_replaced, set_up,
                                        tear_down),
        cmocka_unit_test_setup_teardown(test_stop_finishes_what_was_read, set_up, tear_down),
        cmocka_unit_test_setup_teardown(test_backpressure, set_up, tear_down),
    };
    suite_begin(argc, argv);
    int failed = cmocka_run_group_tests(tests, NULL, NULL);
    postgres_destroy(&pg);
    return failed;
}
