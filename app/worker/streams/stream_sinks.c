/* Messages of a stream cycle: from push_items to segments, and their results. */
#include "worker/streams/stream_sinks.h"

#include "pg/result.h"
#include "wire/json_write.h"
#include "worker/items/item_params.h"
#include "worker/streams/streams.h"
#include "worker/wait/wake.h"

int stream_sinks_parse(struct worker *w, struct json_value array, struct request *r,
                       const struct uuid *source, struct stream_sinks *out, struct err *err)
{
    struct arena *arena = request_arena(r);
    *out = (struct stream_sinks){.count = json_count(array)};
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
        int status = push_item_parse(w, r, &it, PUSH_SINK, source, &out->items[i], err);
        if (status != 0) {
            (void)err_prefix(err, "push_items[%zu]", i);
            return status;
        }
        push_links_add(&out->links, &out->items[i], i);
    }
    return 0;
}

void stream_sinks_group(struct stream_sinks *sinks, struct arena *arena)
{
    push_links_mark_repeats(&sinks->links, arena, sinks->items, sinks->count);
    sinks->groups = push_items_group(arena, sinks->items, sinks->count, &sinks->segment_count);
    sinks->segments = push_groups_segments(arena, sinks->groups, sinks->segment_count);
}

bool stream_sinks_duplicates(struct stream_sinks *sinks, const PGresult *r)
{
    bool any = false;
    for (int row = 0; row < PQntuples(r) - 1; row++) {
        struct push_group *s = &sinks->groups[store_row_segment(r, row, sinks->segment_count)];
        size_t n = store_row_duplicates(r, row);
        for (size_t k = 0; k < n; k++) {
            size_t index = (size_t)pg_array_int(r, row, STORE_DUP_INDEX, k);
            if (index >= s->count)
                die("streams_cycle_v1 names message %zu of %zu", index, s->count);
            s->items[index]->status = PUSH_DUPLICATE;
            push_item_locate(s->items[index], pg_array_int(r, row, STORE_DUP_OFFSET, k));
            any = true;
        }
    }
    return any;
}

void stream_sinks_committed(struct worker *w, struct stream_sinks *sinks, const PGresult *r,
                            bool retry)
{
    for (int row = 0; row < PQntuples(r) - 1; row++) {
        if (store_row_duplicates(r, row) > 0)
            continue; /* of a retry that was rolled back; the rows of the earlier try follow */
        size_t i = store_row_segment(r, row, sinks->segment_count);
        struct push_group *s = &sinks->groups[i];
        int64_t base = pg_get_int8(r, row, STORE_BASE);
        struct uuid id = pg_get_uuid(r, row, STORE_PARTITION_ID);
        push_items_locate(s->items, s->count, base);
        if (!retry)
            (void)store_note_row(push_store(w), &sinks->segments[i], r, row);
        wake_pushed(w, s->queue, s->partition, &id, base, s->count);
    }
}

void stream_sinks_write(const struct stream_sinks *sinks, struct buf *out)
{
    buf_putc(out, '[');
    for (size_t i = 0; i < sinks->count; i++) {
        const struct push_item *item = &sinks->items[i];
        const struct push_item *stored = push_item_original(item);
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
        buf_put_int(out, stored->logged ? stored->offset : -1);
        BUF_PUT_LITERAL(out, ",\"transactionId\":");
        json_write_string(out, item->message.transaction_id);
        buf_putc(out, '}');
    }
    buf_putc(out, ']');
}
