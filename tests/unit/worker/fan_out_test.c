/* One event for many partitions, under one transaction id: looking for repeats stays linear.
 * objects: worker/append/push_group keeper/spool_batch */
#include "keeper/spool_batch.h"
#include "worker/append/push_item.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <stdio.h>
#include <sys/resource.h>

enum { PARTITIONS = 200000, HANGS_CPU_S = 15 }; /* quadratic, it would take minutes */

static struct slice partition_name(struct arena *arena, size_t i)
{
    char name[32];
    int n = snprintf(name, sizeof name, "customer-%zu", i);
    return arena_copy(arena, (struct slice){name, (size_t)n});
}

static void push_items(void **)
{
    struct arena arena = {0};
    struct push_item *items = arena_zarray(&arena, PARTITIONS + 1, sizeof *items);
    for (size_t i = 0; i <= PARTITIONS; i++)
        items[i] = (struct push_item){.queue = SLICE_LITERAL("orders"),
                                      .partition = partition_name(&arena, i % PARTITIONS),
                                      .message.hash = txn_hash_of(SLICE_LITERAL("event-1"))};
    push_items_mark_repeats(&arena, items, PARTITIONS + 1);
    for (size_t i = 0; i < PARTITIONS; i++)
        assert_null(items[i].leader);
    assert_ptr_equal(items[PARTITIONS].leader, &items[0]);
    arena_free(&arena);
}

static void spooled_records(void **)
{
    struct arena arena = {0};
    struct spool_batch batch = {0};
    for (size_t i = 0; i <= PARTITIONS; i++) {
        struct spool_record r = {.queue = SLICE_LITERAL("orders"),
                                 .partition = partition_name(&arena, i % PARTITIONS),
                                 .transaction_id = SLICE_LITERAL("event-1"),
                                 .payload = SLICE_LITERAL("1")};
        assert_int_equal(spool_batch_add(&batch, &r), i < PARTITIONS);
    }
    spool_batch_clear(&batch);
    arena_free(&arena);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(push_items),
        cmocka_unit_test(spooled_records),
    };
    if (setrlimit(RLIMIT_CPU, &(struct rlimit){HANGS_CPU_S, HANGS_CPU_S}) != 0)
        return 2;
    return cmocka_run_group_tests(tests, NULL, NULL);
}
