/* What a committed stream cycle reports and tells the dedup index.
 * objects: worker/streams/stream_sinks worker/push/push_group */
#include "worker/push/push_params.h"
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

void dedup_note(struct shm *shm, struct slice queue, struct slice partition,
                const struct dedup_vouch *vouch, const struct dedup_news *news)
{
    (void)shm, (void)queue, (void)partition, (void)vouch, (void)news;
    notes++;
}

void wake_pushed(struct worker *w, struct slice queue, struct slice partition,
                 const struct uuid *partition_id, int64_t base, size_t count)
{
    (void)w, (void)queue, (void)partition, (void)partition_id, (void)base, (void)count;
    wakes++;
}

void push_links_warn_dropped(const struct push_links *links, const char *noun)
{
    (void)noun;
    assert_null(links->first);
}

/* The linker needs these; the tests do not reach them. */
struct dedup_vouch dedup_ask(struct shm *shm, struct slice queue, struct slice partition,
                             const struct txn_hash *hashes, size_t count,
                             struct dedup_suspects *suspects)
{
    (void)shm, (void)queue, (void)partition, (void)hashes, (void)count, (void)suspects;
    abort();
}

void dedup_note_bare(struct shm *shm, struct slice queue, struct slice partition,
                     const struct uuid *partition_id, int64_t created_us)
{
    (void)shm, (void)queue, (void)partition, (void)partition_id, (void)created_us;
    abort();
}

void push_links_add(struct push_links *links, struct push_item *item, size_t index)
{
    (void)links, (void)item, (void)index;
    abort();
}

int push_item_parse(struct worker *w, struct request *r, struct json_iter *at,
                    enum push_origin origin, const struct uuid *source, struct push_item *item,
                    struct err *err)
{
    (void)w, (void)r, (void)at, (void)origin, (void)source, (void)item, (void)err;
    abort();
}

struct slice scope_plain_name(struct slice stored)
{
    (void)stored;
    abort();
}

size_t streams_count(struct json_value array)
{
    (void)array;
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

static void first_try_is_noted(void **state)
{
    (void)state;
    PGresult *r = result_new();
    result_add(r, QUEUED, 7, true);
    assert_int_equal(committed(r, false), 7);
    assert_int_equal(notes, 1);
}

static void push_of_a_rolled_back_retry_is_not_noted(void **state)
{
    (void)state;
    PGresult *r = result_new();
    result_add(r, QUEUED, 8, true);
    result_add(r, QUEUED, 7, false);
    assert_int_equal(committed(r, true), 7);
    assert_int_equal(notes, 0);
}

static void duplicate_of_a_rolled_back_retry_is_ignored(void **state)
{
    (void)state;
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
