/* Opens the timers of one step of a search, and writes their hits. */
#include "worker/messages/search_timers.h"

#include "base/logger.h"
#include "wire/json_write.h"
#include "worker/core/listing.h"

enum {
    ROW_ROUND,
    ROW_QUEUE_ID,
    ROW_QUEUE,
    ROW_KEY,
    ROW_PASSED,
    ROW_ROWS_READ,
    ROW_STARTED,
    ROW_BLOB,
    ROW_PARTITION,
    ROW_CREATED,
    ROW_STATE,
    ROW_RUN_AT,
    ROW_IS_JOB,
    ROW_GROUP,
};

static void timer_write(const PGresult *r, int row, struct buf *out)
{
    BUF_PUT_LITERAL(out, ",\"timer\":{\"state\":");
    json_write_string(out, pg_get_bytes(r, row, ROW_STATE));
    listing_write_time(out, "runAt", r, row, ROW_RUN_AT);
    BUF_PUT_LITERAL(out, ",\"isJob\":");
    json_write_bool(out, pg_get_bool(r, row, ROW_IS_JOB));
    if (pg_get_int4(r, row, ROW_ROUND) == SEARCH_TIMERS_WAITING)
        listing_write_text(out, "timerKey", r, row, ROW_KEY);
    else
        listing_write_text(out, "cancelledId", r, row, ROW_KEY);
    if (!pg_is_null(r, row, ROW_GROUP))
        listing_write_text(out, "consumerGroup", r, row, ROW_GROUP);
    buf_putc(out, '}');
}

static void timer_add_hit(struct search_scan *scan, const PGresult *r, int row,
                          const struct frame *frame)
{
    struct buf out = {0};
    BUF_PUT_LITERAL(&out, "\"queue\":");
    json_write_string(&out, pg_get_bytes(r, row, ROW_QUEUE));
    listing_write_text(&out, "partition", r, row, ROW_PARTITION);
    BUF_PUT_LITERAL(&out, ",\"partitionId\":null,\"offset\":null,\"id\":");
    json_write_uuid(&out, &frame->message_id);
    BUF_PUT_LITERAL(&out, ",\"transactionId\":");
    json_write_string(&out, frame->transaction_id);
    listing_write_time(&out, "createdAt", r, row, ROW_CREATED);
    BUF_PUT_LITERAL(&out, ",\"inLog\":false");
    timer_write(r, row, &out);
    search_scan_keep(scan, (struct search_hit){0}, frame, &out);
}

static void timer_scan(struct search_scan *scan, const PGresult *r, int row)
{
    struct segment_iter it;
    struct frame frame = {0};
    struct err err;
    bool opened = segment_open(scan->w->unpacker, pg_get_bytes(r, row, ROW_BLOB), &it, &err);
    if (!opened && scan->cursor.damaged == 0) /* one line for a search, however many follow */
        LOGGER_EVENT(LOGGER_ERROR, "search", "the message of a timer cannot be read",
                     {"queue", pg_get_bytes(r, row, ROW_QUEUE)},
                     {"partition", pg_get_bytes(r, row, ROW_PARTITION)},
                     {"reason", slice_of(err.text)});
    scan->unpacked_bytes += it.frames.n;
    bool readable = opened && segment_next(&it, &frame);
    if (search_scan_judge(scan, readable ? &frame : NULL))
        timer_add_hit(scan, r, row, &frame);
}

static struct search_timer_place timer_place_of(const PGresult *r, int row, struct arena *arena)
{
    int32_t round = pg_get_int4(r, row, ROW_ROUND);
    if (round == SEARCH_TIMERS_END)
        return (struct search_timer_place){.round = SEARCH_TIMERS_NONE};
    return (struct search_timer_place){.round = (uint8_t)round,
                                       .queue_id = pg_get_uuid(r, row, ROW_QUEUE_ID),
                                       .queue = arena_copy(arena, pg_get_bytes(r, row, ROW_QUEUE)),
                                       .key = arena_copy(arena, pg_get_bytes(r, row, ROW_KEY))};
}

void search_timers_scan(struct search_scan *scan, const PGresult *r)
{
    struct search_cursor *cursor = &scan->cursor;
    int64_t scanned_before = cursor->scanned;
    int last = PQntuples(r) - 1; /* it has no timer */
    int row = 0;
    for (; row < last && search_scan_can_continue(scan); row++) {
        cursor->scanned += pg_get_int8(r, row, ROW_PASSED);
        timer_scan(scan, r, row);
    }
    if (row == last)
        cursor->scanned += pg_get_int8(r, last, ROW_PASSED);
    /* A step begins with the timers, so it has searched at least one. */
    cursor->timers = timer_place_of(r, row == last ? last : row - 1, scan->arena);
    cursor->total += cursor->scanned - scanned_before;
    cursor->started_us = pg_get_time_us(r, last, ROW_STARTED);
    scan->timer_rows = pg_get_int4(r, last, ROW_ROWS_READ);
    scan->timers_left = last - row;
}
