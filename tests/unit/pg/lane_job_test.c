/* Jobs of a lane: parameters and results, errors, deadlines, freeing, order, notifications. */
#include "lane_fixture.h"

static const struct pg_statement echo = {
    .name = "echo", .sql = "select $1", .param_count = 1, .types = {PG_INT8}};

static void sleepers_end(void)
{
    postgres_ask(&pg, "select pg_terminate_backend(pid, 10000) from pg_stat_activity"
                      " where wait_event = 'PgSleep'");
}

static bool sleeper_is_gone(void)
{
    return !sleeper_runs();
}

static const char types_text[] = "t|-5|-6000000000|h\xc3\xa9|\\x00ff|"
                                 "0a000000-0000-0000-0000-0000000000ff||{1,NULL,-3}|{4,5}|"
                                 "{a,NULL,\"\"}|{\"\\\\x01\"}|{}|{t,f}";

static void types_build(struct pg_job *, struct pg_params *p)
{
    struct uuid u = {{10, [15] = 255}};
    pg_param_bool(p, true);
    pg_param_int4(p, -5);
    pg_param_int8(p, INT64_C(-6000000000));
    pg_param_text(p, SLICE_LITERAL("h\xc3\xa9"));
    pg_param_bytea(p, SLICE_LITERAL("\0\xff"));
    pg_param_uuid(p, &u);
    pg_param_null(p);
    pg_array_begin(p, PG_INT4);
    pg_array_int4(p, 1);
    pg_array_null(p);
    pg_array_int4(p, -3);
    pg_array_end(p);
    pg_array_begin(p, PG_INT8);
    pg_array_int8(p, 4);
    pg_array_int8(p, 5);
    pg_array_end(p);
    pg_array_begin(p, PG_TEXT);
    pg_array_bytes(p, SLICE_LITERAL("a"));
    pg_array_null(p);
    pg_array_bytes(p, SLICE_LITERAL(""));
    pg_array_end(p);
    pg_array_begin(p, PG_BYTEA);
    pg_array_bytes(p, SLICE_LITERAL("\1"));
    pg_array_end(p);
    pg_array_begin(p, PG_UUID);
    pg_array_end(p);
    pg_array_begin(p, PG_BOOL);
    pg_array_bool(p, true);
    pg_array_bool(p, false);
    pg_array_end(p);
}

static void types_check(const struct pg_outcome *outcome)
{
    const PGresult *r = outcome->result;
    assert_string_equal(outcome->text, "");
    struct uuid u = pg_get_uuid(r, 0, 6);
    assert_true(slice_is(pg_get_bytes(r, 0, 0), types_text));
    assert_true(pg_get_bool(r, 0, 1));
    assert_int_equal(pg_get_int4(r, 0, 2), -5);
    assert_int_equal(pg_get_int8(r, 0, 3), INT64_C(-6000000000));
    assert_true(slice_is(pg_get_bytes(r, 0, 4), "h\xc3\xa9"));
    assert_true(slice_equal(pg_get_bytes(r, 0, 5), SLICE_LITERAL("\0\xff")));
    assert_int_equal(u.bytes[0], 10);
    assert_int_equal(u.bytes[15], 255);
    assert_true(pg_is_null(r, 0, 7));
    assert_int_equal(pg_array_length(r, 0, 8), 2);
    assert_int_equal(pg_array_int(r, 0, 8, 1), 5);
    assert_int_equal(pg_array_length(r, 0, 9), 3);
    assert_int_equal(pg_array_int(r, 0, 9, 2), -8);
    assert_int_equal(pg_array_length(r, 0, 10), 0);
    assert_int_equal(pg_get_time_us(r, 0, 11), INT64_C(1000001));
    assert_true(slice_is(pg_get_jsonb(r, 0, 12), "{\"a\": 1}"));
    assert_true(slice_is(pg_get_bytes(r, 0, 13), "UTC|UTF8|queen-test"));
}

static void every_type(void **)
{
    static const struct pg_statement types = {
        .name = "types",
        .sql = "select concat_ws('|', $1, $2, $3, $4, $5, $6, coalesce($7, ''), $8::text, $9::text,"
               " $10::text, $11::text, $12::text, $13::text), $1, $2, $3, $4, $5, $6, $7, $9,"
               " array[7, 6, -8], '{}'::int8[], '1970-01-01 00:00:01.000001'::timestamptz,"
               " '{\"a\":1}'::jsonb, concat_ws('|', current_setting('timezone'),"
               " current_setting('client_encoding'),"
               " substring(current_setting('application_name') from '^(.*) r[0-9]+ '))",
        .param_count = 13,
        .types = {PG_BOOL, PG_INT4, PG_INT8, PG_TEXT, PG_BYTEA, PG_UUID, PG_TEXT, PG_INT4_ARRAY,
                  PG_INT8_ARRAY, PG_TEXT_ARRAY, PG_BYTEA_ARRAY, PG_UUID_ARRAY, PG_BOOL_ARRAY}};
    struct probe p = probe_of(&types);
    p.job.build = types_build;
    lane = lane_make(1, LONG_MS);
    for (int again = 0; again < 2; again++) { /* prepared now, and then */
        checker = types_check;
        submit(&p);
        run_jobs(1);
        checker = NULL;
        assert_string_equal(p.text, "");
    }
    pg_lane_free(lane);
}

static void many_statements(void **)
{
    enum { COUNT = 300 };
    static struct pg_statement statements[COUNT];
    static char names[COUNT][16];
    lane = lane_make(1, LONG_MS);
    for (int round = 0; round < 2 * COUNT; round++) {
        int i = round % COUNT;
        (void)snprintf(names[i], sizeof names[i], "s%d", i);
        statements[i] = (struct pg_statement){.name = names[i], .sql = "select 1::int8"};
        struct probe p = probe_of(&statements[i]);
        submit(&p);
        run_jobs(1);
        assert_string_equal(p.text, "");
    }
    pg_lane_free(lane);
}

static void server_errors(void **)
{
    static const struct pg_statement bad = {
        .name = "bad", .sql = "select 1 / $1", .param_count = 1, .types = {PG_INT8}};
    static const struct pg_statement wrong = {.name = "wrong", .sql = "select nonsense"};
    static const struct pg_statement late = {.name = "late",
                                             .sql = "insert into twice values (1) returning 1"};
    struct probe p = probe_of(&bad), q = probe_of(&wrong), r = probe_of(&late);
    lane = lane_make(1, LONG_MS);
    submit(&p);
    submit(&q);
    submit(&r);
    run_jobs(3);
    assert_int_equal(p.status, PG_REFUSED);
    assert_string_equal(p.sqlstate, "22012");
    assert_string_equal(p.text, "division by zero");
    assert_int_equal(q.status, PG_REFUSED);
    assert_string_equal(q.sqlstate, "42703");
    /* Rows were returned, then the commit failed: a deferred constraint. */
    assert_int_equal(r.status, PG_REFUSED);
    assert_string_equal(r.sqlstate, "23505");
    assert_int_equal(pg_lane_lost(lane), 0);
    check_works();
    pg_lane_free(lane);
}

static void deadlines(void **)
{
    struct probe running = probe_of(&nap), waiting = probe_of(&one), late = probe_of(&one);
    lane = lane_make(1, LONG_MS);
    run_until(lane_is_up);
    submit(&running);
    run_until(sleeper_runs);
    waiting.job.deadline_ms = clock_mono_ms() + 30;
    submit(&waiting);
    run_jobs(1);
    assert_int_equal(waiting.status, PG_NOT_SENT);
    assert_int_equal(waiting.builds, 0);
    pg_lane_free(lane);
    assert_int_equal(running.status, PG_UNKNOWN); /* freed while it ran */
    sleepers_end();

    lane = lane_make(1, 300);
    run_until(lane_is_up);
    running = probe_of(&nap);
    submit(&running);
    run_jobs(1);
    assert_int_equal(running.status, PG_UNKNOWN);
    assert_int_equal(running.builds, 1);
    check_works();
    /* The server was told: the nap ends long before its 600 s. */
    run_until(sleeper_is_gone);
    late.job.deadline_ms = 1;
    submit(&late);
    run_jobs(1);
    assert_true(late.status == PG_NOT_SENT || late.status == PG_DONE);
    pg_lane_free(lane);
}

static void freeing(void **)
{
    struct probe running = probe_of(&nap), a = probe_of(&one), b = probe_of(&one);
    lane = lane_make(1, LONG_MS);
    run_until(lane_is_up);
    submit(&running);
    run_until(sleeper_runs);
    submit(&a);
    submit(&b);
    assert_int_equal(pg_lane_queued(lane), 2);
    pg_lane_free(lane);
    assert_int_equal(a.status, PG_NOT_SENT);
    assert_int_equal(b.status, PG_NOT_SENT);
    assert_int_equal(running.status, PG_UNKNOWN);
    sleepers_end();
}

/* Work that the owner hands out only when the lane says that it is idle. */
static struct probe idle_jobs[500];
static size_t idle_next;

static void idle_call(void *owner)
{
    assert_ptr_equal(owner, &idle_next);
    while (idle_next < 500 && pg_lane_has_idle(lane))
        submit(&idle_jobs[idle_next++]);
    assert_true(pg_lane_queued(lane) <= 3);
}

static void idle_owner(void **)
{
    struct pg_lane_config config = {.name = "test",
                                    .conninfo = pg.conninfo,
                                    .connections = 3,
                                    .statement_timeout_ms = LONG_MS,
                                    .idle = idle_call,
                                    .owner = &idle_next};
    for (size_t i = 0; i < 500; i++)
        idle_jobs[i] = probe_of(&one);
    lane = pg_lane_new(loop, &config);
    run_jobs(500);
    for (size_t i = 0; i < 500; i++)
        assert_int_equal(idle_jobs[i].status, PG_DONE);
    pg_lane_free(lane);
}

static int heard_count;

static void heard(void *owner, const char *payload)
{
    assert_ptr_equal(owner, &heard_count);
    assert_string_equal(payload, "theirs");
    heard_count++;
}

static bool heard_once(void)
{
    return heard_count == 1;
}

static bool lane_lost_one(void)
{
    return pg_lane_lost(lane) > 0;
}

/* Also on the connection that follows one that was lost. */
static void notifications(void **)
{
    static const struct pg_statement own = {.name = "own", .sql = "notify spoken, 'mine'"};
    struct pg_lane_config config = {.name = "test",
                                    .conninfo = pg.conninfo,
                                    .connections = 1,
                                    .statement_timeout_ms = LONG_MS,
                                    .channel = "spoken",
                                    .notified = heard,
                                    .owner = &heard_count};
    lane = pg_lane_new(loop, &config);
    for (int round = 0; round < 2; round++) {
        struct probe p = probe_of(&own);
        heard_count = 0;
        submit(&p);
        run_jobs(1);
        assert_int_equal(p.status, PG_DONE);
        postgres_ask(&pg, "notify spoken, 'theirs'");
        run_until(heard_once);
        /* One read brings a result and a notification behind it. The pauses only arrange that. */
        p = probe_of(&own);
        heard_count = 0;
        submit(&p);
        pg_lane_dispatch(lane);
        postgres_ask(&pg, "select pg_sleep(0.1); notify spoken, 'theirs'");
        postgres_ask(&pg, "select pg_sleep(0.1)");
        run_jobs(1);
        run_until(heard_once);
        postgres_ask(&pg, "select pg_terminate_backend(pid, 10000) from pg_stat_activity"
                          " where application_name ~ '^queen-test '");
        run_until(lane_lost_one);
    }
    pg_lane_free(lane);
}

static void thousands(void **)
{
    enum { COUNT = 5000 };
    struct probe *p = mem_zalloc(COUNT * sizeof *p);
    for (int connections = 1; connections <= 3; connections += 2) {
        lane = lane_make(connections, LONG_MS);
        for (size_t i = 0; i < COUNT; i++) {
            p[i] = probe_of(&echo);
            p[i].number = i;
            submit(&p[i]);
        }
        run_jobs(COUNT);
        for (size_t i = 0; i < COUNT; i++) {
            assert_int_equal(p[i].dones, 1);
            assert_int_equal(p[i].builds, 1);
            assert_int_equal(p[i].value, i);
            if (connections == 1 && i > 0)
                assert_true(p[i].order > p[i - 1].order);
        }
        pg_lane_free(lane);
    }
    free(p);
}

static void large_parameters(void **)
{
    static const size_t sizes[] = {0, 1, 65536, 1 << 20, 10 << 20};
    enum { COUNT = sizeof sizes / sizeof *sizes };
    struct probe p[COUNT];
    lane = lane_make(2, LONG_MS);
    for (size_t i = 0; i < COUNT; i++) {
        p[i] = probe_of(&size_of);
        p[i].job.build = bytes_build;
        p[i].size = sizes[i];
        submit(&p[i]);
    }
    run_jobs(COUNT);
    for (size_t i = 0; i < COUNT; i++) {
        assert_string_equal(p[i].text, "");
        assert_int_equal(p[i].value, sizes[i]);
    }
    pg_lane_free(lane);
}

/* A schema upgrade below a prepared statement. */
static void plan_changed(void **)
{
    static const struct pg_statement star = {.name = "star", .sql = "select * from shape"};
    struct probe p = probe_of(&star);
    lane = lane_make(1, LONG_MS);
    submit(&p);
    run_jobs(1);
    assert_int_equal(p.status, PG_DONE);
    postgres_ask(&pg, "alter table shape add column more int");
    submit(&p);
    run_jobs(1);
    assert_string_equal(p.text, "");
    assert_int_equal(p.status, PG_DONE);
    pg_lane_free(lane);
}

static bool gate_is_open(void *is_open)
{
    return *(const bool *)is_open;
}

static void closed_gate(void **)
{
    bool is_open = false;
    struct probe gated = probe_of(&one), free_job = probe_of(&one);
    gated.job.gate = (struct pg_gate){gate_is_open, &is_open};
    lane = lane_make(1, LONG_MS);
    submit(&gated);
    submit(&free_job);
    run_jobs(1);
    assert_int_equal(free_job.dones, 1);
    assert_int_equal(gated.builds, 0);
    assert_int_equal(pg_lane_queued(lane), 1);
    assert_false(pg_lane_has_idle(lane)); /* or admission would let more and more in */
    is_open = true;
    run_jobs(1);
    assert_int_equal(gated.status, PG_DONE);
    pg_lane_free(lane);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(many_statements),  cmocka_unit_test(every_type),
        cmocka_unit_test(server_errors),    cmocka_unit_test(deadlines),
        cmocka_unit_test(freeing),          cmocka_unit_test(idle_owner),
        cmocka_unit_test(notifications),    cmocka_unit_test(thousands),
        cmocka_unit_test(large_parameters), cmocka_unit_test(plan_changed),
        cmocka_unit_test(closed_gate),
    };
    return cmocka_run_group_tests_name("lane jobs", tests, setup, teardown);
}
