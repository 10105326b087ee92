/* For tests of the flusher: the real one against a real PostgreSQL; the test plays the workers. Run
 * from the top of the source tree, after `make build/bin/queen-flusher` (the same build directory
 * as the test's). */
#ifndef TESTS_FLUSHER_FIXTURE_H
#define TESTS_FLUSHER_FIXTURE_H

#include "base/clock.h"
#include "../postgres_fixture.h"
#include "shm/fifo.h"
#include "shm/slots.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <sys/wait.h>

enum { PATIENCE_MS = 30000, TICKETS = 300000 };

static struct postgres pg;
static char program[PATH_MAX], run_dir[64], log_path[128];
static struct settings settings;
static struct shm *shm;
static struct slot slot;
static int verdict_fd, ack_fd;
static pid_t flusher;
static enum ack_verdict verdicts[TICKETS]; /* by ticket; 0 = none yet */
static size_t answered;

/* Partition, and lease, number n. */
static inline struct uuid numbered(uint32_t kind, uint32_t n)
{
    struct uuid u = {{0}};
    for (int i = 0; i < 4; i++) {
        u.bytes[i] = (uint8_t)(kind >> (24 - 8 * i));
        u.bytes[12 + i] = (uint8_t)(n >> (24 - 8 * i));
    }
    return u;
}

static inline struct uuid partition(uint32_t n)
{
    return numbered(0x9a000000, n);
}

static inline struct uuid lease(uint32_t n)
{
    return numbered(0x1ea5e000, n);
}

/* Partitions first..first+count-1 of one queue, each leased up to offset 100 to the lease of its
 * number; again, if it was acked. */
static inline void make_leases(unsigned first, unsigned count)
{
    (void)postgres_ask(&pg,
                       "insert into queen.queues(name) values ('orders') on conflict do nothing");
    (void)postgres_ask(&pg,
                       "insert into queen.log_partitions(id, queue_id, name, last_offset)"
                       " select ('9a000000-0000-0000-0000-0000' || lpad(to_hex(n), 8, '0'))::uuid,"
                       "        q.id, 'p' || n, 100 from queen.queues q, generate_series(%u, %u) n"
                       " where q.name = 'orders' on conflict do nothing",
                       first, first + count - 1);
    (void)postgres_ask(
        &pg,
        "insert into queen.log_consumers(partition_id, consumer_group, committed, batch_end,"
        "                                worker_id, lease_expires_at)"
        " select ('9a000000-0000-0000-0000-0000' || lpad(to_hex(n), 8, '0'))::uuid, 'billing', -1,"
        "        100, '1ea5e000-0000-0000-0000-0000' || lpad(to_hex(n), 8, '0'),"
        "        now() + interval '1 hour' from generate_series(%u, %u) n"
        " on conflict (partition_id, consumer_group, generation) do update"
        " set batch_end = excluded.batch_end, worker_id = excluded.worker_id,"
        "     lease_expires_at = excluded.lease_expires_at, committed = -1, total_consumed = 0",
        first, first + count - 1);
}

static inline long committed(unsigned n)
{
    return atol(postgres_ask(&pg,
                             "select committed from queen.log_consumers where partition_id ="
                             " '9a000000-0000-0000-0000-0000%08x'",
                             n));
}

/* Like a worker, sends again while the FIFO is full: it is small until the flusher enlarges it. */
static inline void worker_send_as(int fd, const struct slot *worker, uint64_t ticket, unsigned p,
                                  unsigned l, struct slice group)
{
    struct {
        struct ack_record record;
        char group[64];
    } m = {.record = {.length = (uint32_t)(sizeof m.record + group.n),
                      .worker_slot = worker->index,
                      .worker_generation = worker->generation,
                      .message_count = 101,
                      .ticket = ticket,
                      .batch_end = 100,
                      .partition_id = partition(p),
                      .lease_id = lease(l),
                      .group_length = (uint16_t)group.n}};
    memcpy(m.group, group.p, group.n);
    enum fifo_result result;
    uint64_t until = clock_mono_ms() + PATIENCE_MS;
    while ((result = fifo_write(fd, &m, m.record.length)) == FIFO_FULL && clock_mono_ms() < until)
        (void)usleep(200);
    assert_int_equal(result, FIFO_DONE);
}

static inline void worker_send(uint64_t ticket, unsigned p, unsigned l)
{
    worker_send_as(ack_fd, &slot, ticket, p, l, SLICE_LITERAL("billing"));
}

static inline size_t worker_read(int timeout_ms)
{
    struct verdict_record v[256];
    struct pollfd poller = {.fd = verdict_fd, .events = POLLIN};
    if (poll(&poller, 1, timeout_ms) <= 0)
        return 0;
    ssize_t n = read(verdict_fd, v, sizeof v);
    assert_true(n > 0 && (size_t)n % sizeof v[0] == 0);
    size_t count = (size_t)n / sizeof v[0];
    for (size_t i = 0; i < count; i++) {
        assert_int_equal(v[i].worker_generation, slot.generation);
        assert_true(v[i].ticket < TICKETS);
        assert_int_equal(verdicts[v[i].ticket], 0); /* nobody is answered twice */
        verdicts[v[i].ticket] = (enum ack_verdict)v[i].verdict;
        answered++;
    }
    return count;
}

static inline void worker_await(size_t count)
{
    uint64_t until = clock_mono_ms() + PATIENCE_MS;
    while (answered < count && clock_mono_ms() < until)
        if (worker_read(100) > 0)
            until = clock_mono_ms() + PATIENCE_MS;
    assert_int_equal(answered, count);
}

/* Waits until a statement of the flusher waits for a row lock. */
static inline void await_blocked_flush(void)
{
    uint64_t until = clock_mono_ms() + PATIENCE_MS;
    while (clock_mono_ms() < until) {
        if (postgres_is(&pg, "select exists(select from pg_stat_activity where wait_event_type ="
                             " 'Lock' and query like '%log_ack_multi%')"))
            return;
        (void)usleep(20000);
    }
    fail_msg("no flush is blocked");
}

static inline PGconn *lock_partition(unsigned n)
{
    char sql[256];
    PGconn *conn = PQconnectdb(pg.conninfo);
    (void)snprintf(sql, sizeof sql,
                   "begin; select from queen.log_consumers where partition_id ="
                   " '9a000000-0000-0000-0000-0000%08x' for update",
                   n);
    PGresult *r = PQexec(conn, sql);
    assert_int_equal(PQresultStatus(r), PGRES_TUPLES_OK);
    assert_int_equal(PQntuples(r), 1);
    PQclear(r);
    return conn;
}

static inline pid_t flusher_spawn(void)
{
    pid_t pid = fork();
    if (pid == 0) {
        int fd = open(log_path, O_WRONLY | O_CREAT | O_APPEND, 0600);
        if (fd >= 0 && dup2(fd, STDERR_FILENO) >= 0)
            (void)execl(program, program, (char *)NULL);
        _exit(127);
    }
    return pid;
}

static inline void flusher_up(void)
{
    char path[128];
    uint64_t until = clock_mono_ms() + PATIENCE_MS;
    flusher = flusher_spawn();
    fifo_path_ack(run_dir, path, sizeof path);
    while ((ack_fd = fifo_open_writer(path)) < 0 && clock_mono_ms() < until)
        (void)usleep(1000);
    assert_true(ack_fd >= 0);
}

static inline int flusher_end(int signal_number)
{
    int status;
    assert_int_equal(kill(flusher, signal_number), 0);
    assert_int_equal(waitpid(flusher, &status, 0), flusher);
    flusher = 0;
    return status;
}

static inline bool log_has(const char *text)
{
    char command[256];
    (void)snprintf(command, sizeof command, "grep -qF '%s' %s", text, log_path);
    return system(command) == 0;
}

static inline struct slot_counters counters(void)
{
    struct slot_counters c;
    slot_counters_sum(shm, &c);
    return c;
}

static inline int set_up(void **)
{
    struct err err;
    char path[128];
    (void)strcpy(run_dir, "/tmp/queen-flusher-test-XXXXXX");
    assert_non_null(mkdtemp(run_dir));
    (void)snprintf(log_path, sizeof log_path, "%s/log", run_dir);
    (void)setenv("QUEEN_RUN_DIR", run_dir, 1);
    (void)setenv("QUEEN_DATABASE_URL", pg.conninfo, 1);
    (void)setenv("QUEEN_ACK_REGISTRY_MB", "1", 1);
    (void)setenv("QUEEN_WORKER_SLOTS", "4", 1);
    (void)unsetenv("QUEEN_ACK_VERDICT_TIMEOUT_MS");
    (void)unsetenv("QUEEN_FLUSHER_CONNECTIONS");
    (void)unsetenv("QUEEN_STMT_TIMEOUT_MS");
    assert_true(settings_load(&settings, &err));
    assert_true(shm_attach(&settings, &shm, &err));
    assert_true(slot_claim(shm, SLOT_WORKER, &slot, &err));
    fifo_path_verdict(run_dir, slot.index, path, sizeof path);
    verdict_fd = fifo_open_reader(path, &err);
    assert_true(verdict_fd >= 0);
    memset(verdicts, 0, sizeof verdicts);
    answered = 0;
    (void)postgres_ask(&pg, "delete from queen.log_consumers");
    (void)postgres_ask(&pg, "delete from queen.log_partitions");
    return 0;
}

static inline int tear_down(void **)
{
    struct err err;
    char command[128];
    if (flusher > 0) {
        int status = flusher_end(SIGTERM);
        assert_true(WIFEXITED(status) && WEXITSTATUS(status) == 0);
    }
    (void)close(ack_fd);
    (void)close(verdict_fd);
    shm_detach(shm);
    assert_true(shm_remove(&settings, &err));
    (void)snprintf(command, sizeof command, "rm -rf %s", run_dir);
    assert_int_equal(system(command), 0);
    return 0;
}

/* All files in one psql: one for each of the 150 takes ten times as long. */
static inline void apply(const char *pattern)
{
    char command[512];
    (void)snprintf(command, sizeof command,
                   "PGOPTIONS='-c client_min_messages=warning -c check_function_bodies=off'"
                   " psql -qX1 -v ON_ERROR_STOP=1 -d '%s' $(printf ' -f %%s' %s)",
                   pg.conninfo, pattern);
    if (system(command) != 0) {
        postgres_destroy(&pg);
        (void)fprintf(stderr, "cannot apply %s\n", pattern);
        exit(2);
    }
}

/* Finds the flusher and makes the database. An argument names the tests to run. */
static inline void suite_begin(int argc, char **argv)
{
    (void)signal(SIGPIPE, SIG_IGN);
    ssize_t n = readlink("/proc/self/exe", program, sizeof program - 32);
    for (int up = 0; up < 2 && n > 0; up++)
        while (n > 0 && program[--n] != '/')
            ;
    (void)strcpy(program + (n < 0 ? 0 : n), "/bin/queen-flusher");
    if (access(program, X_OK) != 0) {
        (void)fprintf(stderr, "%s: make it first\n", program);
        exit(2);
    }
    postgres_make(&pg);
    apply("sql/migrations/*.sql");
    apply("sql/functions/*/*.sql");
    /* Tests hold locks for as long as they like. */
    (void)postgres_ask(&pg, "alter function queen.log_ack_multi_v2 set lock_timeout = 0");
    (void)postgres_ask(&pg, "alter function queen.log_ack_completed_v1 set lock_timeout = 0");
    if (argc > 1)
        cmocka_set_test_filter(argv[1]);
}

#endif
