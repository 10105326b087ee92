/* Lanes whose server dies, restarts, is silent, read-only or not there. */
#include "lane_fixture.h"

#include <sys/socket.h>
#include <sys/un.h>

static const struct pg_statement keep = {.name = "keep",
                                         .sql = "insert into kept values ($1) returning n",
                                         .param_count = 1,
                                         .types = {PG_INT8}};

static bool lane_is_down(void)
{
    return !pg_lane_connected(lane);
}

static int lane_backend(void)
{
    return atoi(postgres_ask(&pg, "select pid from pg_stat_activity"
                                  " where application_name ~ '^queen-test '"));
}

/* Until then, lane_backend() may find a backend of the test before. */
static bool no_backend_is_left(void)
{
    return lane_backend() == 0;
}

static struct probe stuck;

static bool stuck_is_built(void)
{
    return stuck.builds == 1;
}

/* The backend dies while most of the statement is still on our side: nothing happened, so the job
 * simply runs again. */
static void lost_while_sending(void **)
{
    stuck = probe_of(&size_of);
    stuck.job.build = bytes_build;
    stuck.size = 1;
    lane = lane_make(1, LONG_MS);
    submit(&stuck);
    run_jobs(1);
    stuck.builds = 0;
    stuck.size = 8 << 20; /* far more than a socket holds */
    int backend = lane_backend();
    assert_int_equal(kill(backend, SIGSTOP), 0);
    submit(&stuck);
    run_until(stuck_is_built);
    assert_int_equal(kill(backend, SIGKILL), 0);
    run_jobs(1);
    assert_string_equal(stuck.text, "");
    assert_int_equal(stuck.status, PG_DONE);
    assert_int_equal(stuck.builds, 2);
    assert_int_equal(pg_lane_lost(lane), 1);
    pg_lane_free(lane);
}

static void backend_killed(void **)
{
    struct probe p = probe_of(&nap), q = probe_of(&one);
    run_until(no_backend_is_left);
    lane = lane_make(1, LONG_MS);
    run_until(lane_is_up);
    submit(&p);
    submit(&q);
    run_until(sleeper_runs);
    assert_int_equal(kill(lane_backend(), SIGKILL), 0);
    run_jobs(2);
    assert_int_equal(p.status, PG_UNKNOWN);
    assert_int_equal(q.status, PG_DONE);
    pg_lane_free(lane);
}

static bool none_is_left(void)
{
    return postgres_is(&pg, "select count(*) = 0 from before join pg_stat_activity using (pid)");
}

/* A statement that gets no answer within the timeout, and then one that does. */
static void time_out(uint64_t timeout_ms)
{
    struct probe p = probe_of(&nap);
    lane = lane_make(2, timeout_ms);
    lane_fill(2);
    postgres_ask(&pg, "drop table if exists before");
    postgres_ask(&pg, "create table before as select pid from pg_stat_activity"
                      " where application_name ~ '^queen-test '");
    submit(&p);
    run_jobs(1);
    assert_int_equal(p.status, PG_UNKNOWN);
    check_works();
}

/* The connections that were silent meanwhile are not trusted: the server may be dead. */
static void silent_connections_are_replaced(void **)
{
    time_out(2500);
    run_until(none_is_left);
    pg_lane_free(lane);
}

/* A statement whose deadline was near tells nothing about the server. */
static void short_silence_is_no_sign(void **)
{
    time_out(300);
    assert_false(none_is_left());
    pg_lane_free(lane);
}

static void backend_terminated(void **)
{
    struct probe p = probe_of(&nap);
    run_until(no_backend_is_left);
    lane = lane_make(1, LONG_MS);
    run_until(lane_is_up);
    submit(&p);
    run_until(sleeper_runs);
    postgres_ask(&pg, "select pg_terminate_backend(%d)", lane_backend());
    run_jobs(1);
    assert_int_equal(p.status, PG_REFUSED);
    assert_string_equal(p.sqlstate, "57P01");
    check_works();
    pg_lane_free(lane);
}

static void server_restarted(void **)
{
    struct probe p = probe_of(&nap), dead = probe_of(&one), later = probe_of(&one);
    lane = lane_make(2, LONG_MS);
    run_until(lane_is_up);
    submit(&p);
    run_until(sleeper_runs);
    postgres_stop(&pg, "immediate");
    run_jobs(1);
    assert_int_equal(p.status, PG_UNKNOWN);
    run_until(lane_is_down);
    dead.job.deadline_ms = clock_mono_ms() + 200;
    submit(&dead);
    run_jobs(1);
    assert_int_equal(dead.status, PG_NOT_SENT);
    later.job.deadline_ms = clock_mono_ms() + LONG_MS;
    submit(&later);
    postgres_start(&pg);
    run_jobs(1);
    assert_int_equal(later.status, PG_DONE);
    pg_lane_free(lane);
}

static bool needs_standby(void)
{
    return postgres_is(&pg, "select current_setting('synchronous_standby_names') <> ''");
}

static bool waits_for_standby(void)
{
    return postgres_is(&pg, "select count(*) > 0 from pg_stat_activity where wait_event ="
                            " 'SyncRep' and application_name ~ '^queen-test '");
}

/* A cancelled wait for the standbys looks like success, yet a failover may lose the commit. */
static void standby_wait_cancelled(void **)
{
    struct probe p = probe_of(&keep);
    run_until(no_backend_is_left);
    lane = lane_make(1, LONG_MS);
    run_until(lane_is_up);
    postgres_ask(&pg, "alter system set synchronous_standby_names = 'nobody'");
    postgres_ask(&pg, "select pg_reload_conf()");
    run_until(needs_standby);
    postgres_ask(&pg, "checkpoint"); /* commits wait once the checkpointer has reloaded */
    submit(&p);
    run_until(waits_for_standby);
    postgres_ask(&pg, "select pg_cancel_backend(%d)", lane_backend());
    run_jobs(1);
    postgres_ask(&pg, "alter system reset synchronous_standby_names");
    postgres_ask(&pg, "select pg_reload_conf()");
    assert_int_equal(p.status, PG_UNKNOWN);
    check_works();
    pg_lane_free(lane);
}

static bool is_read_only(void)
{
    return postgres_is(&pg, "select current_setting('transaction_read_only') = 'on'");
}

static bool is_writable(void)
{
    return !is_read_only();
}

static void read_only_server(void **)
{
    struct probe p = probe_of(&keep), q = probe_of(&keep);
    lane = lane_make(1, LONG_MS);
    run_until(lane_is_up);
    postgres_ask(&pg, "alter system set default_transaction_read_only = on");
    postgres_ask(&pg, "select pg_reload_conf()");
    run_until(is_read_only);
    do { /* the lane's session may hear of it a little later */
        p = probe_of(&keep);
        submit(&p);
        run_jobs(1);
    } while (p.status == PG_DONE);
    assert_int_equal(p.status, PG_REFUSED);
    assert_string_equal(p.sqlstate, "25006");
    assert_false(pg_lane_connected(lane)); /* nothing writable to be had */
    q.job.deadline_ms = clock_mono_ms() + LONG_MS;
    submit(&q);
    PGconn *conn = PQconnectdb(pg.conninfo);
    PQclear(PQexec(conn, "set default_transaction_read_only = off"));
    PGresult *r = PQexec(conn, "alter system reset default_transaction_read_only");
    assert_int_equal(PQresultStatus(r), PGRES_COMMAND_OK);
    PQclear(r);
    PQclear(PQexec(conn, "select pg_reload_conf()"));
    PQfinish(conn);
    run_until(is_writable);
    if (q.dones == 0)
        run_jobs(1);
    assert_int_equal(q.status, PG_DONE);
    pg_lane_free(lane);
}

/* The first host accepts and never answers; the second is the server. */
static void silent_host(void **)
{
    char dir[] = "/tmp/queen-silent-XXXXXX", conninfo[300];
    assert_non_null(mkdtemp(dir));
    struct sockaddr_un at = {.sun_family = AF_UNIX};
    (void)snprintf(at.sun_path, sizeof at.sun_path, "%s/.s.PGSQL.5432", dir);
    int silent = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0);
    assert_int_equal(bind(silent, (struct sockaddr *)&at, sizeof at), 0);
    assert_int_equal(listen(silent, 100), 0);
    (void)snprintf(conninfo, sizeof conninfo,
                   "host=%s,%s user=queen dbname=postgres target_session_attrs=read-write", dir,
                   pg.dir);
    struct pg_lane_config config = {
        .name = "test", .conninfo = conninfo, .connections = 1, .statement_timeout_ms = LONG_MS};
    lane = pg_lane_new(loop, &config);
    check_works();
    pg_lane_free(lane);
    (void)close(silent);
    (void)unlink(at.sun_path);
    (void)rmdir(dir);
}

static void no_server(void **)
{
    static const char *const conninfos[] = {"host=/nonexistent user=queen", "host='unbalanced",
                                            "postgresql://%%%"};
    for (size_t i = 0; i < 3; i++) {
        struct pg_lane_config config = {.name = "test",
                                        .conninfo = conninfos[i],
                                        .connections = 2,
                                        .statement_timeout_ms = 200};
        struct probe p = probe_of(&one);
        lane = pg_lane_new(loop, &config);
        submit(&p);
        run_jobs(1);
        assert_int_equal(p.status, PG_NOT_SENT);
        assert_false(pg_lane_connected(lane));
        assert_int_equal(pg_lane_lost(lane), 0);
        pg_lane_free(lane);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(lost_while_sending),
        cmocka_unit_test(backend_killed),
        cmocka_unit_test(silent_connections_are_replaced),
        cmocka_unit_test(short_silence_is_no_sign),
        cmocka_unit_test(backend_terminated),
        cmocka_unit_test(server_restarted),
        cmocka_unit_test(standby_wait_cancelled),
        cmocka_unit_test(read_only_server),
        cmocka_unit_test(silent_host),
        cmocka_unit_test(no_server),
    };
    return cmocka_run_group_tests_name("lane servers", tests, setup, teardown);
}
