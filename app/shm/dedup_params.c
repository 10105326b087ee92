/* See dedup_params.h. */
#include "shm/dedup_params.h"

#include "base/clock.h"
#include "pg/result.h"

/* Before all times that PostgreSQL knows: -infinity. */
static void put_time(struct pg_params *params, int64_t us)
{
    pg_array_int8(params, us < INT64_MIN + CLOCK_PG_EPOCH_US ? INT64_MIN : us - CLOCK_PG_EPOCH_US);
}

void dedup_put_upto(const struct dedup_vouch *vouches, size_t count, struct pg_params *params)
{
    PG_ARRAY(params, PG_INT8, count, vouches[i].upto);
}

void dedup_put_from(const struct dedup_vouch *vouches, size_t count, struct pg_params *params)
{
    PG_ARRAY(params, PG_INT8, count, vouches[i].from);
}

void dedup_put_ids(const struct dedup_vouch *vouches, size_t count, struct pg_params *params)
{
    PG_ARRAY(params, PG_UUID, count, &vouches[i].partition_id);
}

void dedup_put_times(const struct dedup_vouch *vouches, size_t count, struct pg_params *params)
{
    pg_array_begin(params, PG_TIMESTAMPTZ);
    for (size_t i = 0; i < count; i++)
        put_time(params, vouches[i].upto_us);
    pg_array_end(params);
    pg_array_begin(params, PG_TIMESTAMPTZ);
    for (size_t i = 0; i < count; i++)
        put_time(params, vouches[i].unknown_us);
    pg_array_end(params);
}

void dedup_put_suspects(const struct dedup_suspects *suspects, struct pg_params *params)
{
    PG_ARRAY(params, PG_INT4, suspects->count, suspects->at[i].segment);
    PG_ARRAY(params, PG_INT4, suspects->count, suspects->at[i].item);
    PG_ARRAY(params, PG_INT4, suspects->count, suspects->at[i].count);
    PG_ARRAY(params, PG_INT8, suspects->count, suspects->at[i].offset);
}

enum {
    NEWS_PARTITION,
    NEWS_BASE,
    NEWS_CREATED,
    NEWS_ACCEPTED,
    NEWS_TOLD,
    NEWS_UNKNOWN,
    NEWS_BEHIND
};

bool dedup_news_read(const PGresult *r, int row, int column, struct dedup_news *news)
{
    if (pg_is_null(r, row, column + NEWS_ACCEPTED))
        return false;
    *news = (struct dedup_news){.partition_id = pg_get_uuid(r, row, column + NEWS_PARTITION),
                                .base = pg_get_int8(r, row, column + NEWS_BASE),
                                .created_us = pg_get_time_us(r, row, column + NEWS_CREATED),
                                .accepted = pg_get_bool(r, row, column + NEWS_ACCEPTED)};
    /* The others are NULL when nothing had to be searched. */
    if (!pg_is_null(r, row, column + NEWS_TOLD))
        news->told = pg_get_bytes(r, row, column + NEWS_TOLD);
    if (!pg_is_null(r, row, column + NEWS_UNKNOWN))
        news->unknown_us = pg_get_time_us(r, row, column + NEWS_UNKNOWN);
    if (!pg_is_null(r, row, column + NEWS_BEHIND))
        news->behind = pg_get_bool(r, row, column + NEWS_BEHIND);
    return true;
}
