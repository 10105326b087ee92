/* Segments as the parameters of a statement, and its result as news for the dedup index. */
#include "store/store.h"

#include "base/clock.h"
#include "pg/result.h"

enum {
    STATUS_DUPLICATE = 2,
    STATUS_LIMITED = 3,
    STATUS_CONFLICT = 4,
    STATUS_HISTORY_CHANGED = 5,
};

/* Retention deletes whole segments, so one may take only this share of a queue's retentionBytes. */
enum { PIECES_OF_BYTE_LIMIT = 16 };

static const struct dedup_vouch no_vouch = {.from = 0, .upto = -1};

static const struct store_message *segment_message(const struct store_segment *s, size_t i)
{
    return s->message != NULL ? s->message(s->list, i) : (const struct store_message *)s->list + i;
}

/* Valid until the next call. */
static struct slice segment_hashes(struct store store, const struct store_segment *s)
{
    buf_clear(store.hashes);
    buf_reserve(store.hashes, s->count * TXN_HASH_SIZE);
    for (size_t i = 0; i < s->count; i++)
        buf_put(store.hashes, segment_message(s, i)->hash.bytes, TXN_HASH_SIZE);
    return buf_slice(store.hashes);
}

static void message_append(struct segment_packer *packer, const struct store_message *m)
{
    struct frame frame = {
        .message_id = m->id, .transaction_id = m->transaction_id, .payload = m->payload};
    segment_append(packer, &frame);
}

struct slice store_message_pack(struct segment_packer *packer, const struct store_message *m)
{
    message_append(packer, m);
    return segment_finish(packer);
}

/* Valid until the next call. */
static struct slice segment_blob(struct store store, const struct store_segment *s)
{
    if (s->probe)
        return SLICE_LITERAL("");
    if (s->count > 1) {
        int64_t limit =
            store.byte_limit != NULL ? store.byte_limit(store.limits, s->queue) : s->byte_limit;
        segment_limit_pieces(store.packer,
                             (size_t)(limit + PIECES_OF_BYTE_LIMIT - 1) / PIECES_OF_BYTE_LIMIT);
    }
    for (size_t i = 0; i < s->count; i++)
        message_append(store.packer, segment_message(s, i));
    return segment_finish(store.packer);
}

/* Appends to store.suspects. */
static struct dedup_vouch segment_ask(struct store store, const struct store_segment *s)
{
    if (store.index == NULL)
        return no_vouch;
    const void *hashes = segment_hashes(store, s).p;
    slot_count(&store.counters->dedup_lookups, s->count);
    return dedup_ask(store.index, s->queue, s->partition, hashes, s->count, store.suspects);
}

struct dedup_vouch store_vouch(struct store store, const struct store_segment *segment)
{
    store.suspects->count = 0;
    struct dedup_vouch vouch = segment_ask(store, segment);
    return vouch.suspects == 0 ? vouch : no_vouch;
}

/* A time before all that PostgreSQL can store becomes -infinity. */
static int64_t pg_time(int64_t us)
{
    return us < INT64_MIN + CLOCK_PG_EPOCH_US ? INT64_MIN : us - CLOCK_PG_EPOCH_US;
}

static void bind_nulls(int count, struct pg_params *params)
{
    for (int i = 0; i < count; i++)
        pg_param_null(params);
}

/* The fields of queen.segments. */
static const enum pg_oid field_types[] = {
    /* counts, hashes and names */
    PG_INT4_ARRAY, PG_BYTEA_ARRAY, PG_TEXT_ARRAY, PG_TEXT_ARRAY,
    /* vouches */
    PG_UUID_ARRAY, PG_INT8_ARRAY, PG_INT8_ARRAY, PG_TIMESTAMPTZ_ARRAY, PG_TIMESTAMPTZ_ARRAY,
    /* suspects */
    PG_INT4_ARRAY, PG_INT4_ARRAY, PG_INT4_ARRAY, PG_INT8_ARRAY};

void store_bind_segments(struct store store, const struct store_segment *segments, size_t count,
                         enum store_fields fields, struct pg_params *params)
{
    PG_ARRAY(params, PG_INT4, count, segments[i].probe ? 0 : (int32_t)segments[i].count);
    PG_ARRAY(params, PG_BYTEA, count, segment_hashes(store, &segments[i]));
    if (fields & STORE_NAMES) {
        PG_ARRAY(params, PG_TEXT, count, segments[i].queue);
        PG_ARRAY(params, PG_TEXT, count, segments[i].partition);
    } else {
        bind_nulls(2, params);
    }
    if (fields & STORE_VOUCHES) {
        PG_ARRAY(params, PG_UUID, count, &segments[i].vouch.partition_id);
        PG_ARRAY(params, PG_INT8, count, segments[i].vouch.from);
        PG_ARRAY(params, PG_INT8, count, segments[i].vouch.upto);
        PG_ARRAY(params, PG_TIMESTAMPTZ, count, pg_time(segments[i].vouch.upto_us));
        PG_ARRAY(params, PG_TIMESTAMPTZ, count, pg_time(segments[i].vouch.unknown_us));
    } else {
        bind_nulls(5, params);
    }
    if ((fields & STORE_SUSPECTS) && store.suspects->count > 0) {
        const struct dedup_suspects *suspects = store.suspects;
        PG_ARRAY(params, PG_INT4, suspects->count, suspects->at[i].segment);
        PG_ARRAY(params, PG_INT4, suspects->count, suspects->at[i].item);
        PG_ARRAY(params, PG_INT4, suspects->count, suspects->at[i].count);
        PG_ARRAY(params, PG_INT8, suspects->count, suspects->at[i].offset);
    } else {
        bind_nulls(4, params);
    }
    pg_param_composite(params, field_types, sizeof field_types / sizeof *field_types);
    PG_ARRAY(params, PG_BYTEA, count, segment_blob(store, &segments[i]));
}

void store_bind(struct store store, struct store_segment *segments, size_t count,
                const struct uuid *request_id, bool retry, struct pg_params *params)
{
    store.suspects->count = 0;
    for (size_t i = 0; i < count; i++) {
        store.suspects->segment = (int32_t)i + 1;
        segments[i].vouch = segment_ask(store, &segments[i]);
        slot_count(&store.counters->dedup_suspects, segments[i].vouch.suspects);
    }
    store_bind_segments(store, segments, count, STORE_NAMES | STORE_VOUCHES | STORE_SUSPECTS,
                        params);
    pg_param_uuid(params, request_id);
    pg_param_bool(params, retry);
    pg_param_int4(params, store.index != NULL ? STORE_TELL_MAX : 0);
}

size_t store_row_segment(const PGresult *r, int row, size_t count)
{
    size_t i = (size_t)pg_get_int4(r, row, STORE_ORDINAL) - 1;
    if (i >= count)
        die("a push answered ordinal %zu of %zu", i + 1, count);
    return i;
}

size_t store_row_duplicates(const PGresult *r, int row)
{
    if (pg_get_int4(r, row, STORE_STATUS) != STATUS_DUPLICATE)
        return 0;
    size_t count = pg_array_length(r, row, STORE_DUP_INDEX);
    if (count == 0)
        die("log_push_multi_v1 refuses a segment and names no duplicate");
    return count;
}

bool store_row_is_limited(const PGresult *r, int row)
{
    return pg_get_int4(r, row, STORE_STATUS) == STATUS_LIMITED;
}

bool store_row_is_conflict(const PGresult *r, int row)
{
    return pg_get_int4(r, row, STORE_STATUS) == STATUS_CONFLICT ||
           store_row_history_changed(r, row);
}

bool store_row_history_changed(const PGresult *r, int row)
{
    return pg_get_int4(r, row, STORE_STATUS) == STATUS_HISTORY_CHANGED;
}

/* Whether the row says that its queue has no dedup window. */
static bool row_is_bare(const PGresult *r, int row)
{
    return pg_is_null(r, row, STORE_ACCEPTED) && !pg_is_null(r, row, STORE_BEHIND) &&
           !pg_get_bool(r, row, STORE_BEHIND) && !pg_is_null(r, row, STORE_CREATED);
}

bool store_row_news(const PGresult *r, int row, struct dedup_news *news)
{
    if (pg_is_null(r, row, STORE_ACCEPTED))
        return false;
    *news = (struct dedup_news){.partition_id = pg_get_uuid(r, row, STORE_PARTITION_ID),
                                .base = pg_get_int8(r, row, STORE_BASE),
                                .created_us = pg_get_time_us(r, row, STORE_CREATED),
                                .accepted = pg_get_bool(r, row, STORE_ACCEPTED)};
    /* The others are NULL when nothing had to be searched. */
    if (!pg_is_null(r, row, STORE_TOLD))
        news->told = pg_get_bytes(r, row, STORE_TOLD);
    if (!pg_is_null(r, row, STORE_UNKNOWN))
        news->unknown_us = pg_get_time_us(r, row, STORE_UNKNOWN);
    if (!pg_is_null(r, row, STORE_BEHIND))
        news->behind = pg_get_bool(r, row, STORE_BEHIND);
    return true;
}

void store_note(struct store store, const struct store_segment *segment, struct dedup_news news)
{
    if (store.index == NULL)
        return;
    news.stored = segment->probe ? (struct slice){0} : segment_hashes(store, segment);
    dedup_note(store.index, segment->queue, segment->partition, &segment->vouch, &news);
}

bool store_note_row(struct store store, const struct store_segment *segment, const PGresult *r,
                    int row)
{
    struct store_segment stored = *segment;
    struct dedup_news news;
    if (store.index != NULL && row_is_bare(r, row)) {
        struct uuid id = pg_get_uuid(r, row, STORE_PARTITION_ID);
        dedup_note_bare(store.index, segment->queue, segment->partition, &id,
                        pg_get_time_us(r, row, STORE_CREATED));
    }
    if (!store_row_news(r, row, &news))
        return false;
    if (store_row_duplicates(r, row) > 0)
        stored.count = 0;
    store_note(store, &stored, news);
    return news.accepted && news.told.n > 0;
}
