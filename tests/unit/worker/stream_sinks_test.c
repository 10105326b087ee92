/* What a committed stream cycle reports and tells the dedup index.
 * objects: worker/streams/stream_sinks worker/append/push_group */
#include "worker/items/item_params.h"
#include "worker/streams/stream_sinks.h"
#include "worker/streams/streams.h"
#include "worker/wait/wake.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <endian.h>
#include <stdlib.h>

enum { QUEUED = 1, DUPLICATE = 2, CREATED = STORE_BASE + 1, ACCEPTED };

static int notes, wakes;

void dedup_note(struct shm *, struct slice, struct slice, const struct dedup_vouch *,
                const struct dedup_news *)
{
    notes++;
}

void wake_pushed(struct worker *, struct slice, struct slice, const struct uuid *, int64_t, size_t)
{
    wakes++;
}

void push_links_mark_repeats(const struct push_links *links, struct arena *arena,
                             struct push_item *items, size_t count)
{
    assert_null(links->first);
    push_items_mark_repeats(arena, items, count);
}

/* The linker needs these; the tests do not reach them. */
int64_t queue_list_byte_limit(const void *, struct slice)
{
    abort();
}

struct dedup_vouch dedup_ask(struct shm *, struct slice, struct slice, const struct txn_hash *,
                             size_t, struct dedup_suspects *)
{
    abort();
}

void dedup_note_bare(struct shm *, struct slice, struct slice, const struct uuid *, int64_t)
{
    abort();
}

void push_links_add(struct push_links *, struct push_item *, size_t)
{
    abort();
}

int push_item_parse(struct worker *, struct request *, struct json_iter *, enum push_origin,
                    const struct uuid *, struct push_item *, struct err *)
{
    abort();
}

struct slice scope_plain_name(struct slice)
{
    abort();
}

size_t streams_count(struct json_value)
{
    abort();
}

static PGresult *result_new(void)
{
    static char name[] = "column";
    PGresAttDesc columns[STORE_COLUMN_COUNT];
    for (int i = 0; i < STORE_COLUMN_COUNT; i++)
        columns[i] = (PGresAttDesc){.name = name, .format = 1};
    PGresult *r = PQmakeEmptyPGresult(NULL, PGRES_TUPLES_OK);
    assert_true(PQsetResultAttrs(r, STORE_COLUMN_COUNT, columns));
    return r;
}

/* A row of the only segment. Rows from the record of an earlier try have no news. */
static void result_add(PGresult *r, uint32_t status, uint64_t base, bool news)
{
    int row = PQntuples(r);
    uint32_t ordinal = htobe32(1);
    uint32_t first_item[] = {htobe32(1), 0, htobe32(PG_INT4), htobe32(1), htobe32(1),
                             htobe32(4), 0};
    char zeros[sizeof(struct uuid)] = {0};
    status = htobe32(status);
    base = htobe64(base);
    assert_true(PQsetvalue(r, row, STORE_ORDINAL, (char *)&ordinal, sizeof ordinal));
    assert_true(PQsetvalue(r, row, STORE_STATUS, (char *)&status, sizeof status));
    assert_true(PQsetvalue(r, row, STORE_DUP_INDEX, (char *)first_item, sizeof first_item));
    assert_true(PQsetvalue(r, row, STORE_PARTITION_ID, zeros, sizeof zeros));
    assert_true(PQsetvalue(r, row, STORE_BASE, (char *)&base, sizeof base));
    assert_true(PQsetvalue(r, row, CREATED, zeros, sizeof(int64_t)));
    assert_true(PQsetvalue(r, row, ACCEPTED, zeros, news ? 1 : -1));
}

/* Ends the result with the cycle's own row, and frees it. Returns the message's offset. */
static int64_t committed(PGresult *r, bool retry)
{
    static struct worker w;
    struct arena arena = {0};
    struct push_item item = {.queue = SLICE_LITERAL("q"), .partition = SLICE_LITERAL("p")};
    struct stream_sinks sinks = {.count = 1, .items = &item};
    w.settings.dedup_cache = true;
    w.shm = (struct shm *)(void *)&notes; /* only dedup_note() above receives it */
    notes = wakes = 0;
    assert_true(PQsetvalue(r, PQntuples(r), STORE_ORDINAL, NULL, -1));
    stream_sinks_group(&sinks, &arena);
    stream_sinks_committed(&w, &sinks, r, retry);
    arena_free(&arena);
    PQclear(r);
    return item.offset;
}

static void first_try_is_noted(void **)
{
    PGresult *r = result_new();
    result_add(r, QUEUED, 7, true);
    assert_int_equal(committed(r, false), 7);
    assert_int_equal(notes, 1);
}

static void push_of_a_rolled_back_retry_is_not_noted(void **)
{
    PGresult *r = result_new();
    result_add(r, QUEUED, 8, true);
    result_add(r, QUEUED, 7, false);
    assert_int_equal(committed(r, true), 7);
    assert_int_equal(notes, 0);
}

static void duplicate_of_a_rolled_back_retry_is_ignored(void **)
{
    PGresult *r = result_new();
    result_add(r, DUPLICATE, 8, true);
    result_add(r, QUEUED, 7, false);
    assert_int_equal(committed(r, true), 7);
    assert_int_equal(wakes, 1);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(first_try_is_noted),
        cmocka_unit_test(push_of_a_rolled_back_retry_is_not_noted),
        cmocka_unit_test(duplicate_of_a_rolled_back_retry_is_ignored),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
