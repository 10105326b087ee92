/* Which requests with a key share a statement, and what follows when it stores nothing.
 * objects: worker/batch/batcher */
#include "worker/batch/batcher.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

enum { MOST = 16 };

/* A request is named by a letter, whose mark it has in both cases. */
static struct waiting {
    struct batch_member member;
    struct pg_call call;
    uint64_t mark;
    char name;
} requests[MOST];
static size_t added, batch_count;
static struct worker w;
static struct batcher batcher;
static struct batch *batches[MOST];
static struct pg_call calls[MOST];
static struct buf names;

static void run(struct batch *batch)
{
    batch_call_init(batch, &calls[batch_count]);
    batches[batch_count++] = batch;
    if (names.n > 0)
        buf_putc(&names, ' ');
    for (size_t i = 0; i < batch->count; i++)
        buf_putc(&names, TABLE_OWNER(batch->members[i], struct waiting, member)->name);
}

static int open_batcher(void **)
{
    w.loop = loop_new();
    batcher = (struct batcher){.run = run};
    added = batch_count = 0;
    return 0;
}

static int close_batcher(void **)
{
    for (struct fair_list *list; (list = FAIR_FIRST_LIST(&batcher.queue, struct fair_list));) {
        assert_int_equal(list->length, 0);
        fair_close(&batcher.queue, list);
    }
    table_free(&batcher.queue.by_key);
    buf_free(&names);
    loop_task_cancel(w.loop, &batcher.task);
    loop_free(w.loop);
    return 0;
}

static void add(uint64_t key, const char *letters)
{
    for (; *letters != '\0'; letters++) {
        struct waiting *r = &requests[added++];
        *r = (struct waiting){.name = *letters, .mark = (uint64_t)(*letters | ' ') << 1};
        r->member =
            (struct batch_member){.call = &r->call, .marks = &r->mark, .mark_count = 1, .key = key};
        batcher_add(&batcher, &w, &r->member);
    }
}

/* The batches that start now. The loop does not run, so its clock stands still. */
static const char *started(void)
{
    names.n = 0;
    batcher.task.run(&batcher.task);
    buf_putc(&names, '\0');
    return names.p;
}

/* The same when the latest statement is slow, and all pauses are over. */
static const char *started_later(void)
{
    struct batch_list *list = FAIR_FIRST_LIST(&batcher.queue, struct batch_list);
    for (; list != NULL; list = FAIR_NEXT_LIST(&list->list, struct batch_list))
        list->resume_ms = 0;
    batcher.pacer.fired_at_ms = 0;
    return started();
}

static void end(size_t batch, enum batch_end how)
{
    batch_end(batches[batch], how, NULL);
}

static void keys_share_a_statement_and_have_one_at_a_time(void **)
{
    add(1, "abA");
    add(2, "c");
    assert_string_equal(started(), "abc");
    add(3, "d");
    assert_string_equal(started(), "");
    assert_string_equal(started_later(), "d");
    add(4, "e");
    assert_string_equal(started_later(), "");
    end(0, BATCH_DONE);
    assert_string_equal(started_later(), "Ae");
    end(1, BATCH_DONE);
    end(2, BATCH_DONE);
}

static void large_requests_share_only_in_bulk(void **)
{
    enum { MARKS = 3000 };
    static uint64_t marks[5][MARKS];
    for (size_t i = 0; i < 5; i++) {
        struct waiting *r = &requests[i];
        for (size_t k = 0; k < MARKS; k++)
            marks[i][k] = 2 * (i * MARKS + k);
        *r = (struct waiting){.name = (char)('a' + i)};
        r->member = (struct batch_member){
            .call = &r->call, .marks = marks[i], .mark_count = MARKS, .bytes = 3 << 19, .key = 1};
    }
    marks[3][MARKS - 1] = marks[1][0];
    for (size_t i = 0; i < 5; i++) {
        batcher.bulk = i > 0;
        batcher_add(&batcher, &w, &requests[i].member);
    }
    const char *expected[] = {"a", "bce", "d"};
    for (size_t i = 0; i < 3; i++) {
        assert_string_equal(started(), expected[i]);
        end(i, BATCH_DONE);
    }
}

static void the_oldest_of_a_key_is_not_passed(void **)
{
    add(1, "a");
    add(2, "Ab");
    assert_string_equal(started(), "a Ab");
    end(0, BATCH_DONE);
    end(1, BATCH_DONE);
}

static void a_refused_batch_is_split(void **)
{
    add(1, "abc");
    assert_string_equal(started(), "abc");
    batch_end(batches[0], BATCH_SPLIT, &requests[1].member);
    assert_string_equal(started(), "ac");
    batch_end(batches[1], BATCH_SPLIT, &requests[2].member);
    for (size_t i = 0; i < 3; i++) {
        assert_int_equal(strlen(started()), 1);
        end(2 + i, BATCH_DONE);
    }
}

static void blocked_keys_are_tried_one_request_at_a_time(void **)
{
    add(1, "abc");
    add(2, "d");
    assert_string_equal(started(), "abcd");
    end(0, BATCH_BLOCKED);
    add(3, "e");
    assert_string_equal(started(), "a e");
    end(1, BATCH_BLOCKED);
    end(2, BATCH_DONE);
    assert_string_equal(started(), "d");
    end(3, BATCH_DONE);
    assert_string_equal(started(), "");
    assert_string_equal(started_later(), "b");
    end(4, BATCH_DONE);
    assert_string_equal(started(), "c");
    end(5, BATCH_DONE);
    assert_string_equal(started(), "a");
    end(6, BATCH_DONE);
}

static void held_requests_wait_for_their_owner(void **)
{
    add(1, "a");
    assert_string_equal(started(), "a");
    add(1, "b");
    end(0, BATCH_HELD);
    add(1, "c");
    assert_string_equal(started_later(), "");
    requests[1].member.held = false;
    assert_string_equal(started(), "b");
    end(1, BATCH_DONE);
    requests[0].member.held = requests[2].member.held = false;
    assert_string_equal(started(), "ac");
    end(2, BATCH_DONE);
}

static void a_blocked_request_does_not_pass_a_held_one(void **)
{
    add(1, "a");
    assert_string_equal(started(), "a");
    add(1, "b");
    requests[1].member.held = true;
    end(0, BATCH_BLOCKED);
    assert_string_equal(started_later(), "");
    requests[0].member.held = requests[1].member.held = false;
    assert_string_equal(started(), "b");
    end(1, BATCH_DONE);
    assert_string_equal(started(), "a");
    end(2, BATCH_DONE);
}

int main(void)
{
#define TEST(name) cmocka_unit_test_setup_teardown(name, open_batcher, close_batcher)
    const struct CMUnitTest tests[] = {
        TEST(keys_share_a_statement_and_have_one_at_a_time),
        TEST(large_requests_share_only_in_bulk),
        TEST(the_oldest_of_a_key_is_not_passed),
        TEST(a_refused_batch_is_split),
        TEST(blocked_keys_are_tried_one_request_at_a_time),
        TEST(held_requests_wait_for_their_owner),
        TEST(a_blocked_request_does_not_pass_a_held_one),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
