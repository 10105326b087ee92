/* Which workers a busy host uses.
 * objects: worker/admission/gathering_rule */
#include "worker/admission/gathering_rule.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum { WORKERS = 4 };

/* Lets the workers look in turn, and returns how many are in use then. */
static uint64_t settle(bool in_use[WORKERS], uint64_t permille, uint64_t overloaded)
{
    struct slot_load host = {.engine_permille = permille, .overloaded = overloaded};
    for (size_t i = 0; i < WORKERS; i++) {
        in_use[i] = gathering_needs(&host, in_use[i]);
        host.in_use_before += in_use[i];
    }
    return host.in_use_before;
}

static void a_few_requests_are_no_load(void **)
{
    assert_false(gathering_is_busy(&(struct slot_load){.running = 1, .engine_permille = 900}));
    assert_true(gathering_is_busy(&(struct slot_load){.running = 16}));
}

static void workers_join_when_the_others_are_full(void **)
{
    bool in_use[WORKERS] = {true, true, true, true};
    assert_int_equal(settle(in_use, 0, 0), 1);
    assert_true(in_use[0]);
    assert_int_equal(settle(in_use, 500, 0), 1);
    assert_int_equal(settle(in_use, 900, 0), 2);
    assert_int_equal(settle(in_use, 1800, 0), 3);
    assert_int_equal(settle(in_use, 4000, 0), 4);
    assert_int_equal(settle(in_use, 900, 0), 2);
}

static void a_load_near_the_limit_moves_nothing(void **)
{
    bool in_use[WORKERS] = {true};
    assert_int_equal(settle(in_use, 650, 0), 1);
    assert_int_equal(settle(in_use, 700, 0), 2);
    assert_int_equal(settle(in_use, 650, 0), 2);
}

static void an_overloaded_worker_gets_all_the_help(void **)
{
    bool in_use[WORKERS] = {true};
    assert_int_equal(settle(in_use, 100, 1), WORKERS);
}

static void workers_in_use_even_out(void **)
{
    struct slot_load host = {.engine_permille = 1000, .in_use = 2};
    size_t connections = 100; /* each makes 10 of the 1000 */
    for (int look = 0; look < 10; look++)
        connections -= gathering_surplus(&host, 10 * connections, false, connections);
    assert_in_range(connections, 50, 63);
    assert_int_equal(gathering_surplus(&host, 400, false, 40), 0);

    host.in_use = 1;
    assert_int_equal(gathering_surplus(&host, 1000, false, 100), 0);
}

static void a_healthy_worker_gives_nothing_to_an_overloaded_one(void **)
{
    struct slot_load host = {.engine_permille = 500, .in_use = 2, .overloaded = 1};
    assert_int_equal(gathering_surplus(&host, 500, false, 100), 0);
    assert_int_equal(gathering_surplus(&host, 500, true, 100), 25);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_few_requests_are_no_load),
        cmocka_unit_test(workers_join_when_the_others_are_full),
        cmocka_unit_test(a_load_near_the_limit_moves_nothing),
        cmocka_unit_test(an_overloaded_worker_gets_all_the_help),
        cmocka_unit_test(workers_in_use_even_out),
        cmocka_unit_test(a_healthy_worker_gives_nothing_to_an_overloaded_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
