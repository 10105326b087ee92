/* Lanes open connections when jobs need them, and give them back. */
#include "lane_fixture.h"

static char limited[300]; /* connects as a role that has a limit */

static struct pg_lane *lane_of_role(int limit, int connections, enum pg_lane_kind kind)
{
    struct pg_lane_config config = {.name = "test",
                                    .conninfo = limited,
                                    .connections = connections,
                                    .kind = kind,
                                    .statement_timeout_ms = LONG_MS};
    static int roles;
    roles++;
    postgres_ask(&pg, "create role role%d login connection limit %d", roles, limit);
    (void)snprintf(limited, sizeof limited, "%s user=role%d", pg.conninfo, roles);
    return pg_lane_new(loop, &config);
}

static struct pg_lane *seldom;

static bool all_is_given_back(void)
{
    pg_lanes_trim(false);
    return pg_lane_up(lane) == 1 && pg_lane_up(seldom) == 0;
}

static void opened_and_given_back(void **)
{
    lane = seldom = lane_of_role(10, 1, PG_LANE_ON_DEMAND);
    check_works();
    lane = lane_make(4, LONG_MS);
    check_works();
    check_works();
    assert_int_equal(pg_lane_up(lane), 1);
    lane_fill(3);
    run_until(all_is_given_back);
    assert_int_equal(pg_lane_lost(lane) + pg_lane_lost(seldom), 0);
    lane_fill(4);
    pg_lane_free(lane);
    lane = seldom;
    check_works();
    pg_lane_free(lane);
}

static bool growth_has_stopped(void)
{
    return pg_lane_up(lane) > 0 && pg_lane_queued(lane) == 1 && !pg_lane_has_idle(lane);
}

/* With a limit of four, a third connection would leave fewer than two free. */
static void spare_connections_stay_free(void **)
{
    struct probe p[3];
    lane = lane_of_role(4, 4, PG_LANE_STANDING);
    lane_fill(2);
    PGconn *holder = hold();
    for (size_t i = 0; i < 3; i++) {
        p[i] = probe_of(&held);
        submit(&p[i]);
    }
    run_until(growth_has_stopped);
    assert_int_equal(pg_lane_up(lane), 2);
    assert_int_equal(pg_lanes_shortage().at_limit + pg_lanes_shortage().other, 0);
    PQfinish(holder);
    run_jobs(3);
    assert_int_equal(p[2].status, PG_DONE);
    pg_lane_free(lane);
}

static void yielding(void **)
{
    struct probe p = probe_of(&held), q = probe_of(&held);
    lane = lane_make(2, LONG_MS);
    lane_fill(2);
    PGconn *holder = hold();
    submit(&p);
    submit(&q);
    run_until(jobs_are_running);
    pg_lanes_trim(true);
    assert_int_equal(pg_lane_up(lane), 2); /* no statement is interrupted */
    PQfinish(holder);
    run_jobs(2);
    check_works();
    assert_int_equal(pg_lane_up(lane), 1);
    pg_lanes_trim(false);
    lane_fill(2);
    pg_lane_free(lane);
}

/* Otherwise it could keep the connection that a standing lane lacks. */
static void optional_lane_yields_its_only_connection(void **)
{
    struct probe p = probe_of(&one);
    lane = lane_of_role(10, 1, PG_LANE_OPTIONAL);
    check_works();
    pg_lanes_trim(true);
    assert_int_equal(pg_lane_up(lane), 0);
    p.job.deadline_ms = clock_mono_ms() + 200;
    submit(&p);
    run_jobs(1);
    assert_int_equal(p.status, PG_NOT_SENT);

    p = probe_of(&one);
    submit(&p);
    pg_lane_dispatch(lane);
    pg_lanes_trim(false);
    run_jobs(1);
    assert_int_equal(p.status, PG_DONE);
    pg_lane_free(lane);
}

/* Pushes that have waited long go to the spool as soon as their lane is not connected. */
static void deadline_is_no_outage(void **)
{
    struct probe p = probe_of(&nap);
    lane = lane_make(2, LONG_MS);
    check_works();
    p.job.deadline_ms = clock_mono_ms() + 100;
    submit(&p);
    run_jobs(1);
    assert_int_not_equal(p.status, PG_DONE);
    assert_true(pg_lane_connected(lane));
    check_works();
    pg_lane_free(lane);
}

static bool limit_is_reported(void)
{
    return pg_lanes_shortage().at_limit > 0;
}

static void shortage(void **)
{
    struct probe p = probe_of(&one);
    struct pg_lane *optional = lane_of_role(0, 1, PG_LANE_OPTIONAL);
    pg_lane_submit(optional, &p.job);
    struct pg_lane *unused = lane_of_role(0, 1, PG_LANE_ON_DEMAND);
    lane = lane_of_role(0, 2, PG_LANE_STANDING);
    run_until(limit_is_reported);
    assert_int_equal(pg_lanes_shortage().at_limit, 1);
    assert_int_equal(pg_lanes_shortage().other, 0);
    pg_lane_free(optional);
    pg_lane_free(unused);
    pg_lane_free(lane);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(opened_and_given_back),
        cmocka_unit_test(spare_connections_stay_free),
        cmocka_unit_test(yielding),
        cmocka_unit_test(optional_lane_yields_its_only_connection),
        cmocka_unit_test(deadline_is_no_outage),
        cmocka_unit_test(shortage),
    };
    return cmocka_run_group_tests_name("lanes on demand", tests, setup, teardown);
}
