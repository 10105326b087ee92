/* Vouches as parameters, byte for byte, and news of the dedup index from a result. */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "base/clock.h"
#include "store/dedup_params.h"

enum { ARRAY_HEAD = 20 }; /* bytes of a one-dimensional array before its first element */

/* Element i of an int8[], timestamptz[] or int4[]. */
static int64_t element(const struct pg_params *p, int param, size_t i, size_t size)
{
    const unsigned char *at =
        (const unsigned char *)p->bytes.p + p->offset[param] + ARRAY_HEAD + i * (4 + size) + 4;
    uint64_t v = size == 4 && at[0] >= 128 ? UINT32_MAX : 0;
    for (size_t k = 0; k < size; k++)
        v = v << 8 | at[k];
    return (int64_t)v;
}

static void vouches(void **)
{
    struct pg_params p = {0};
    const struct store_segment segments[] = {{.vouch = {.from = 3,
                                                        .upto = 9,
                                                        .upto_us = CLOCK_PG_EPOCH_US + 5,
                                                        .unknown_us = INT64_MIN}},
                                             {.vouch = {.from = 0, .upto = -1}}};
    dedup_put_vouches(segments, 2, &p);
    assert_int_equal(p.count, 5);
    assert_int_equal(element(&p, 1, 0, 8), 3);
    assert_int_equal(element(&p, 2, 0, 8), 9);
    assert_int_equal(element(&p, 2, 1, 8), -1);
    assert_int_equal(element(&p, 3, 0, 8), 5);
    assert_int_equal(element(&p, 4, 0, 8), INT64_MIN); /* -infinity */
    assert_int_equal(element(&p, 4, 1, 8), -CLOCK_PG_EPOCH_US);
    pg_params_free(&p);
}

static void suspects(void **)
{
    struct pg_params p = {0};
    struct dedup_suspect at[] = {{1, 0, 2, INT64_C(1) << 40}, {2, 7, 1, 5}};
    dedup_put_suspects(&(struct dedup_suspects){.at = at, .count = 2}, &p);
    assert_int_equal(p.count, 4);
    assert_int_equal(element(&p, 0, 1, 4), 2);
    assert_int_equal(element(&p, 1, 1, 4), 7);
    assert_int_equal(element(&p, 2, 0, 4), 2);
    assert_int_equal(element(&p, 3, 0, 8), INT64_C(1) << 40);
    pg_params_free(&p);
}

/* A row of the news columns, behind one other; NULL = NULL. */
static PGresult *news_row(const char *const values[DEDUP_NEWS_COLUMNS], const int *lengths)
{
    PGresult *r = PQmakeEmptyPGresult(NULL, PGRES_TUPLES_OK);
    static char column[] = "column";
    PGresAttDesc columns[1 + DEDUP_NEWS_COLUMNS] = {{0}};
    for (int i = 0; i < 1 + DEDUP_NEWS_COLUMNS; i++) {
        columns[i].name = column;
        columns[i].format = 1;
    }
    assert_true(PQsetResultAttrs(r, 1 + DEDUP_NEWS_COLUMNS, columns));
    for (int i = 0; i < DEDUP_NEWS_COLUMNS; i++)
        assert_true(PQsetvalue(r, 0, 1 + i, (char *)(uintptr_t)values[i],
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
    assert_true(dedup_news_read(r, 0, 1, &n));
    assert_memory_equal(n.partition_id.bytes, values[0], 16);
    assert_int_equal(n.base, 7);
    assert_int_equal(n.created_us, CLOCK_PG_EPOCH_US + 1);
    assert_int_equal(n.told.n, 32);
    assert_int_equal(n.unknown_us, CLOCK_PG_EPOCH_US + 2);
    assert_true(n.accepted && n.behind);
    PQclear(r);

    values[4] = values[5] = values[6] = NULL; /* nothing had to be searched */
    r = news_row(values, lengths);
    assert_true(dedup_news_read(r, 0, 1, &n));
    assert_int_equal(n.told.n, 0);
    assert_true(n.accepted && !n.behind);
    PQclear(r);

    values[3] = NULL; /* deduplication is off */
    r = news_row(values, lengths);
    assert_false(dedup_news_read(r, 0, 1, &n));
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
