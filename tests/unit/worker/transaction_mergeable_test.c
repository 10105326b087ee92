/* Which transactions may be merged.
 * objects: worker/transaction/transaction_mergeable */
#include "worker/transaction/transaction_mergeable.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

static struct txn_cursor cursor;
static struct txn_cursor *cursors[] = {&cursor};
static struct transaction t;

/* Two acks, a delayed push, a key/value operation and a timer. */
static int make_step(void **)
{
    cursor = (struct txn_cursor){.count = 2, .all_completed = true, .lease = SLICE_LITERAL("l")};
    t = (struct transaction){.request = {.entry_count = 3,
                                         .push_count = 1,
                                         .ack_count = 2,
                                         .cursors = cursors,
                                         .cursor_count = 1,
                                         .names_leases = true,
                                         .rider_count = 2,
                                         .kv = {.count = 1},
                                         .timers = {.count = 2, .pushed = 1}}};
    assert_true(transaction_can_merge(&t));
    return 0;
}

static void a_new_kind_of_entry_runs_alone(void **)
{
    t.request.entry_count++;
    assert_false(transaction_can_merge(&t));
}

static void a_new_kind_of_rider_runs_alone(void **)
{
    t.request.rider_count++;
    assert_false(transaction_can_merge(&t));
}

static void a_nack_runs_alone(void **)
{
    cursor.all_completed = false;
    assert_false(transaction_can_merge(&t));
}

static void a_link_runs_alone(void **)
{
    t.request.links.count = 1;
    assert_false(transaction_can_merge(&t));
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup(a_new_kind_of_entry_runs_alone, make_step),
        cmocka_unit_test_setup(a_new_kind_of_rider_runs_alone, make_step),
        cmocka_unit_test_setup(a_nack_runs_alone, make_step),
        cmocka_unit_test_setup(a_link_runs_alone, make_step),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
