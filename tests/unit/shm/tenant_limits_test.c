/* Rates, and the polls of tenants, also when their table is full. */
#include "shm/layout.h"
#include "shm/rates.h"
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

static int taken(uint64_t key, int64_t per_second, uint64_t now_us)
{
    int n = 0;
    while (rates_take(shm, key, (struct rate){per_second, 1}, 1, now_us) == 0)
        n++;
    return n;
}

static void the_rate_allows_a_burst_of_one_second(void **)
{
    assert_int_equal(taken(1, 30, SECOND_US), 30);
    assert_int_equal(taken(1 + RATE_BUCKETS, 30, SECOND_US), 30);
    assert_int_equal(taken(1, 30, SECOND_US + SECOND_US / 10), 3);
    assert_int_equal(taken(1, 30, (uint64_t)60 * SECOND_US), 30);
    assert_int_equal(taken(2, 1, SECOND_US), 1);
}

static void a_batch_is_taken_whole_or_told_when_it_fits(void **)
{
    const struct rate per_minute = {600, 60};
    assert_int_equal(rates_take(shm, 5, per_minute, 590, SECOND_US), 0);
    assert_int_equal(rates_take(shm, 5, per_minute, 30, SECOND_US), 2 * SECOND_US);
    assert_int_equal(rates_take(shm, 5, per_minute, 30, (uint64_t)3 * SECOND_US - 1), 1);
    assert_int_equal(rates_take(shm, 5, per_minute, 30, (uint64_t)3 * SECOND_US), 0);
}

static void a_full_bucket_forgets_who_owes_least(void **)
{
    uint64_t now = (uint64_t)100 * SECOND_US, last = 3 + (uint64_t)2 * RATE_CELLS * RATE_BUCKETS;
    assert_int_equal(taken(3, 10, now), 10);
    for (uint64_t key = 3 + RATE_BUCKETS; key < last; key += RATE_BUCKETS)
        assert_int_equal(rates_take(shm, key, (struct rate){10, 1}, 1, now), 0);
    assert_int_equal(taken(last, 10, now), 10);
    assert_int_equal(taken(3, 10, now), 0);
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
        cmocka_unit_test(a_batch_is_taken_whole_or_told_when_it_fits),
        cmocka_unit_test(a_full_bucket_forgets_who_owes_least),
        cmocka_unit_test(polls_add_up_over_workers_and_end_with_them),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
