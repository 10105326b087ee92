/* The rate and the polls of tenants, also when their table is full. */
#include "shm/layout.h"
#include "shm/tenant_limits.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

enum { SECOND_US = 1000000 };

static char run_dir[] = "/tmp/queen-tenants-test-XXXXXX";
static struct settings settings;
static struct shm *shm;
static struct err err;

static int set_up(void **)
{
    assert_non_null(mkdtemp(run_dir));
    assert_true(settings_load(&settings, &err));
    settings.run_dir = run_dir;
    settings.ack_registry_mb = 1;
    assert_true(shm_attach(&settings, &shm, &err));
    return 0;
}

static int tear_down(void **)
{
    char path[128];
    shm_detach(shm);
    assert_true(shm_remove(&settings, &err));
    (void)snprintf(path, sizeof path, "%s/shm.lock", run_dir);
    assert_int_equal(unlink(path), 0);
    return rmdir(run_dir);
}

static int taken(uint64_t tenant, uint64_t per_second, uint64_t now_us)
{
    int n = 0;
    while (tenant_take_request(shm, tenant, per_second, now_us))
        n++;
    return n;
}

static void the_rate_allows_a_burst_of_one_second(void **)
{
    assert_int_equal(taken(1, 30, SECOND_US), 30);
    assert_int_equal(taken(1 + TENANT_BUCKETS, 30, SECOND_US), 30);
    assert_int_equal(taken(1, 30, SECOND_US + SECOND_US / 10), 3);
    assert_int_equal(taken(1, 30, (uint64_t)60 * SECOND_US), 30);
    assert_int_equal(taken(2, 1, SECOND_US), 1);
}

static void a_full_bucket_refuses_until_a_tenant_is_idle(void **)
{
    uint64_t now = (uint64_t)100 * SECOND_US, last = 3 + (uint64_t)TENANT_CELLS * TENANT_BUCKETS;
    for (uint64_t tenant = 3; tenant < last; tenant += TENANT_BUCKETS)
        assert_true(tenant_take_request(shm, tenant, 10, now));
    assert_int_equal(taken(last, 10, now), 0);
    assert_int_equal(taken(last, 10, now + SECOND_US / 10), 10);
}

static void polls_add_up_over_workers_and_end_with_them(void **)
{
    struct slot a, b;
    assert_true(slot_claim(shm, SLOT_WORKER, &a, &err));
    assert_true(slot_claim(shm, SLOT_WORKER, &b, &err));
    assert_true(tenant_add_poll(&a, 4, 3));
    assert_true(tenant_add_poll(&a, 4, 3));
    assert_true(tenant_add_poll(&b, 4, 3));
    assert_false(tenant_add_poll(&b, 4, 3));
    assert_true(tenant_add_poll(&b, 4 + TENANT_BUCKETS, 3));
    tenant_remove_poll(&b, 4);
    assert_true(tenant_add_poll(&a, 4, 3));
    assert_false(tenant_add_poll(&b, 4, 3));
    slot_release(&a);
    assert_true(tenant_add_poll(&b, 4, 1));
    slot_release(&b);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(the_rate_allows_a_burst_of_one_second),
        cmocka_unit_test(a_full_bucket_refuses_until_a_tenant_is_idle),
        cmocka_unit_test(polls_add_up_over_workers_and_end_with_them),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
