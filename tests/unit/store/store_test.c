/* Segments as parameters, byte for byte, and news for the dedup index from a result. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/clock.h"
#include "store/store.h"

enum { ARRAY_HEAD = 20 }; /* bytes of a one-dimensional array before its first element */

enum { COUNTS, HASHES, QUEUES, PARTITIONS, IDS, FROM, UPTO, UPTO_AT, UNKNOWN_AT };
enum { SUSPECT_SEGMENTS = UNKNOWN_AT + 1, SUSPECT_ITEMS, SUSPECT_COUNTS, SUSPECT_OFFSETS, FIELDS };

static int64_t number(const char *at, size_t size)
{
    uint64_t v = size == 4 && (unsigned char)at[0] >= 128 ? UINT32_MAX : 0;
    for (size_t k = 0; k < size; k++)
        v = v << 8 | (unsigned char)at[k];
    return (int64_t)v;
}

/* Where a field of the second parameter begins: its type, then its length and its bytes. */
static const char *field(const struct pg_params *p, int index)
{
    const char *at = p->bytes.p + p->offset[1] + 4;
    for (int i = 0; i < index; i++)
        at += 8 + (number(at + 4, 4) > 0 ? number(at + 4, 4) : 0);
    return at;
}

/* Element i of an int8[], timestamptz[] or int4[]. */
static int64_t element(const struct pg_params *p, int index, size_t i, size_t size)
{
    return number(field(p, index) + 8 + ARRAY_HEAD + i * (4 + size) + 4, size);
}

/* Binds probes behind another parameter. */
static void bind(const struct store_segment *probes, size_t count, enum store_fields fields,
                 struct dedup_suspects suspects, struct pg_params *p)
{
    struct buf hashes = {0};
    pg_param_int4(p, 7);
    store_bind_segments((struct store){.hashes = &hashes, .suspects = &suspects}, probes, count,
                        fields, p);
    buf_free(&hashes);
    assert_int_equal(p->count, 3);
    assert_int_equal(number(p->bytes.p, 4), 7);
    assert_int_equal(number(p->bytes.p + p->offset[1], 4), FIELDS);
    assert_ptr_equal(field(p, FIELDS), p->bytes.p + p->offset[1] + p->length[1]);
}

static void vouches(void **)
{
    struct pg_params p = {0};
    const struct store_segment segments[] = {{.probe = true,
                                              .vouch = {.from = 3,
                                                        .upto = 9,
                                                        .upto_us = CLOCK_PG_EPOCH_US + 5,
                                                        .unknown_us = INT64_MIN}},
                                             {.probe = true, .vouch = {.from = 0, .upto = -1}}};
    bind(segments, 2, STORE_VOUCHES, (struct dedup_suspects){0}, &p);
    assert_int_equal(number(field(&p, QUEUES), 4), PG_TEXT_ARRAY);
    assert_int_equal(number(field(&p, QUEUES) + 4, 4), -1); /* NULL */
    assert_int_equal(element(&p, FROM, 0, 8), 3);
    assert_int_equal(element(&p, UPTO, 0, 8), 9);
    assert_int_equal(element(&p, UPTO, 1, 8), -1);
    assert_int_equal(element(&p, UPTO_AT, 0, 8), 5);
    assert_int_equal(element(&p, UNKNOWN_AT, 0, 8), INT64_MIN); /* -infinity */
    assert_int_equal(element(&p, UNKNOWN_AT, 1, 8), -CLOCK_PG_EPOCH_US);
    pg_params_free(&p);
}

static void suspects(void **)
{
    struct pg_params p = {0};
    struct dedup_suspect at[] = {{1, 0, 2, INT64_C(1) << 40}, {2, 7, 1, 5}};
    bind(NULL, 0, STORE_SUSPECTS, (struct dedup_suspects){.at = at, .count = 2}, &p);
    assert_int_equal(element(&p, SUSPECT_SEGMENTS, 1, 4), 2);
    assert_int_equal(element(&p, SUSPECT_ITEMS, 1, 4), 7);
    assert_int_equal(element(&p, SUSPECT_COUNTS, 0, 4), 2);
    assert_int_equal(element(&p, SUSPECT_OFFSETS, 0, 8), INT64_C(1) << 40);
    pg_params_free(&p);
}

enum { NEWS_COLUMNS = STORE_COLUMN_COUNT - STORE_PARTITION_ID };

/* A row that has only the news. */
static PGresult *news_row(const char *const values[NEWS_COLUMNS], const int *lengths)
{
    PGresult *r = PQmakeEmptyPGresult(NULL, PGRES_TUPLES_OK);
    static char column[] = "column";
    PGresAttDesc columns[STORE_COLUMN_COUNT] = {{0}};
    for (int i = 0; i < STORE_COLUMN_COUNT; i++) {
        columns[i].name = column;
        columns[i].format = 1;
    }
    assert_true(PQsetResultAttrs(r, STORE_COLUMN_COUNT, columns));
    for (int i = 0; i < NEWS_COLUMNS; i++)
        assert_true(PQsetvalue(r, 0, STORE_PARTITION_ID + i, (char *)(uintptr_t)values[i],
                               values[i] == NULL ? -1 : lengths[i]));
    return r;
}

static void news(void **)
{
    static const int lengths[] = {16, 8, 8, 1, 32, 8, 1};
    const char *values[] = {"0123456789abcdef",
                            "\0\0\0\0\0\0\0\7",
                            "\0\0\0\0\0\0\0\1",
                            "\1",
                            "0123456789abcdef0123456789abcdef",
                            "\0\0\0\0\0\0\0\2",
                            "\1"};
    struct dedup_news n;
    PGresult *r = news_row(values, lengths);
    assert_true(store_row_news(r, 0, &n));
    assert_memory_equal(n.partition_id.bytes, values[0], 16);
    assert_int_equal(n.base, 7);
    assert_int_equal(n.created_us, CLOCK_PG_EPOCH_US + 1);
    assert_int_equal(n.told.n, 32);
    assert_int_equal(n.unknown_us, CLOCK_PG_EPOCH_US + 2);
    assert_true(n.accepted && n.behind);
    PQclear(r);

    values[4] = values[5] = values[6] = NULL; /* nothing had to be searched */
    r = news_row(values, lengths);
    assert_true(store_row_news(r, 0, &n));
    assert_int_equal(n.told.n, 0);
    assert_true(n.accepted && !n.behind);
    PQclear(r);

    values[3] = NULL; /* deduplication is off */
    r = news_row(values, lengths);
    assert_false(store_row_news(r, 0, &n));
    PQclear(r);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(vouches),
        cmocka_unit_test(suspects),
        cmocka_unit_test(news),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
