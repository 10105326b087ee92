/* Binds vouches and suspects, and reads the news in a result. */
#include "store/dedup_params.h"

#include "base/clock.h"
#include "pg/result.h"

/* A time before all that PostgreSQL knows becomes -infinity. */
static int64_t pg_time(int64_t us)
{
    return us < INT64_MIN + CLOCK_PG_EPOCH_US ? INT64_MIN : us - CLOCK_PG_EPOCH_US;
}

void dedup_put_vouches(const struct store_segment *segments, size_t count, struct pg_params *params)
{
    PG_ARRAY(params, PG_UUID, count, &segments[i].vouch.partition_id);
    PG_ARRAY(params, PG_INT8, count, segments[i].vouch.from);
    PG_ARRAY(params, PG_INT8, count, segments[i].vouch.upto);
    PG_ARRAY(params, PG_TIMESTAMPTZ, count, pg_time(segments[i].vouch.upto_us));
    PG_ARRAY(params, PG_TIMESTAMPTZ, count, pg_time(segments[i].vouch.unknown_us));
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

bool dedup_news_is_bare(const PGresult *r, int row, int column)
{
    return pg_is_null(r, row, column + NEWS_ACCEPTED) &&
           !pg_is_null(r, row, column + NEWS_BEHIND) &&
           !pg_get_bool(r, row, column + NEWS_BEHIND) && !pg_is_null(r, row, column + NEWS_CREATED);
}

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
