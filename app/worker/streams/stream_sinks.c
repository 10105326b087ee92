/* Messages of a stream cycle: from push_items to segments, and their results. */
#include "worker/streams/stream_sinks.h"

#include "pg/result.h"
#include "wire/json_write.h"
#include "worker/core/wake.h"
#include "worker/streams/streams.h"

enum { SINK_QUEUED = 1, SINK_DUPLICATE = 2 }; /* status, as log_push_multi_v1 has it */

int stream_sinks_parse(struct worker *w, struct json_value array, struct request *r,
                       struct stream_sinks *out, struct err *err)
{
    struct arena *arena = request_arena(r);
    *out = (struct stream_sinks){.count = streams_count(array)};
    if (json_present(array) && array.type != JSON_ARRAY) {
        (void)err_set(err, "push_items must be an array, found %s", json_type_name(array.type));
        return 400;
    }
    if (out->count > STREAMS_MAX_ELEMENTS) {
        (void)err_set(err, "push_items has %zu elements, the limit is %d", out->count,
                      STREAMS_MAX_ELEMENTS);
        return 413;
    }
    out->items = arena_zarray(arena, out->count, sizeof *out->items);
    struct json_iter it = json_iterate(array);
    for (size_t i = 0; i < out->count && json_more(&it); i++) {
        int status = push_item_parse(w, r, &it, PUSH_SINK, &out->items[i], err);
        if (status != 0) {
            (void)err_prefix(err, "push_items[%zu]", i);
            return status;
        }
    }
    push_items_mark_repeats(arena, out->items, out->count);
    return 0;
}

void stream_sinks_group(struct stream_sinks *sinks, struct arena *arena)
{
    sinks->segments = push_items_group(arena, sinks->items, sinks->count, &sinks->segment_count);
    sinks->vouches = arena_zarray(arena, sinks->segment_count, sizeof *sinks->vouches);
}

void stream_sinks_bind(struct worker *w, struct stream_sinks *sinks, struct pg_params *params)
{
    push_bind(w, sinks->segments, sinks->segment_count, params, sinks->vouches);
    dedup_put_from(sinks->vouches, sinks->segment_count, params);
    dedup_put_ids(sinks->vouches, sinks->segment_count, params);
}

void stream_sinks_bind_last(const struct worker *w, const struct stream_sinks *sinks,
                            struct pg_params *params)
{
    dedup_put_times(sinks->vouches, sinks->segment_count, params);
    dedup_put_suspects(&w->suspects, params);
    pg_param_int4(params, w->settings.dedup_cache ? DEDUP_TELL_MAX : 0);
}

/* The segment of a row; NULL: a row of another kind, or of another status. */
static struct push_group *sinks_row(const struct stream_sinks *sinks, const PGresult *r, int row,
                                    int status)
{
    if (pg_is_null(r, row, SINK_ORDINAL) || pg_get_int4(r, row, SINK_STATUS) != status)
        return NULL;
    size_t i = (size_t)pg_get_int4(r, row, SINK_ORDINAL) - 1;
    if (i >= sinks->segment_count)
        die("streams_cycle_v1 answered segment %zu of %zu", i + 1, sinks->segment_count);
    return &sinks->segments[i];
}

bool stream_sinks_duplicates(struct stream_sinks *sinks, const PGresult *r)
{
    bool any = false;
    for (int row = 0; row < PQntuples(r); row++) {
        struct push_group *s = sinks_row(sinks, r, row, SINK_DUPLICATE);
        if (s == NULL)
            continue;
        size_t n = pg_array_length(r, row, SINK_DUP_INDEX);
        for (size_t k = 0; k < n; k++) {
            size_t index = (size_t)pg_array_int(r, row, SINK_DUP_INDEX, k);
            if (index >= s->count)
                die("streams_cycle_v1 names message %zu of %zu", index, s->count);
            s->items[index]->status = PUSH_DUPLICATE;
            s->items[index]->offset = pg_array_int(r, row, SINK_DUP_OFFSET, k);
            any = true;
        }
    }
    return any;
}

void stream_sinks_committed(struct worker *w, struct stream_sinks *sinks, const PGresult *r)
{
    for (int row = 0; row < PQntuples(r); row++) {
        struct push_group *s = sinks_row(sinks, r, row, SINK_QUEUED);
        if (s == NULL)
            continue;
        int64_t base = pg_get_int8(r, row, SINK_BASE_OFFSET);
        struct uuid id = pg_get_uuid(r, row, SINK_PARTITION_ID);
        struct dedup_news news;
        for (size_t k = 0; k < s->count; k++)
            s->items[k]->offset = base + (int64_t)k;
        if (dedup_news_read(r, row, SINK_PARTITION_ID, &news))
            push_note(w, s, &sinks->vouches[s - sinks->segments], &news);
        wake_pushed(w, s->queue, s->partition, &id, base + (int64_t)s->count - 1);
    }
}

void stream_sinks_write(const struct stream_sinks *sinks, struct buf *out)
{
    buf_putc(out, '[');
    for (size_t i = 0; i < sinks->count; i++) {
        const struct push_item *item = &sinks->items[i];
        const struct push_item *stored = item->leader != NULL ? item->leader : item;
        if (i > 0)
            buf_putc(out, ',');
        BUF_PUT_LITERAL(out, "{\"queue\":");
        json_write_string(out, scope_plain_name(item->queue));
        BUF_PUT_LITERAL(out, ",\"partition\":");
        json_write_string(out, item->partition);
        BUF_PUT_LITERAL(out, ",\"status\":");
        if (item->leader != NULL || item->status == PUSH_DUPLICATE)
            BUF_PUT_LITERAL(out, "\"duplicate\"");
        else
            BUF_PUT_LITERAL(out, "\"queued\"");
        BUF_PUT_LITERAL(out, ",\"baseOffset\":");
        buf_put_int(out, stored->offset);
        BUF_PUT_LITERAL(out, ",\"transactionId\":");
        json_write_string(out, item->transaction_id);
        buf_putc(out, '}');
    }
    buf_putc(out, ']');
}
