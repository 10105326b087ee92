/* Opens the sources of one step of a search, and writes its hits. */
#include "worker/messages/search_scan.h"

#include "log/job_id.h"
#include "log/spread.h"
#include "wire/json_write.h"
#include "worker/core/listing.h"
#include "worker/core/observe.h"
#include "worker/core/payload.h"

enum {
    DATA_MAX_BYTES = 256 << 10, /* a larger payload is searched, but not shown */
    HITS_MAX_BYTES = 2 << 20,   /* the step ends with the hit that reaches this */
};

enum {
    ROW_ROUND,
    ROW_QUEUE_ID,
    ROW_PARTITION,
    ROW_BELOW,
    ROW_PASSED,
    ROW_BASE,
    ROW_QUEUE,
    ROW_PARTITION_ID,
    ROW_CREATED,
    ROW_IN_LOG,
    ROW_BLOB,
    ROW_MESSAGE_ID,
    ROW_TRANSACTION_ID,
    ROW_IS_REPLAY,
    ROW_PAYLOAD_EXPIRED,
};

static bool scan_has_room(const struct search_scan *scan)
{
    return scan->hit_count < scan->limit && scan->hit_bytes < HITS_MAX_BYTES;
}

bool search_scan_can_continue(const struct search_scan *scan)
{
    /* SQL only estimates the unpacked sizes. */
    return scan_has_room(scan) && scan->unpacked_bytes < SEARCH_STEP_BYTES;
}

static void hit_write_content(struct worker *w, const struct frame *frame, struct buf *out)
{
    struct payload payload;
    payload_open(frame, &payload);
    if (payload.content.n > DATA_MAX_BYTES)
        buf_printf(out, ",\"data\":null,\"dataOmitted\":true,\"dataBytes\":%zu", payload.content.n);
    else
        payload_write_data(w, &payload, out);
    payload_write_attributes(&payload, SHOW_ALL, SHOW_HEADERS, out);
    if (payload.encrypted)
        BUF_PUT_LITERAL(out, ",\"isEncrypted\":true");
}

void search_scan_keep(struct search_scan *scan, struct search_hit hit, const struct frame *frame,
                      struct buf *members)
{
    hit_write_content(scan->w, frame, members);
    hit.members = arena_copy(scan->arena, buf_slice(members));
    scan->hits[scan->hit_count++] = hit;
    scan->hit_bytes += members->n;
    buf_free(members);
}

bool search_scan_judge(struct search_scan *scan, const struct frame *frame)
{
    scan->cursor.scanned++;
    if (frame == NULL) {
        scan->cursor.damaged++;
        return false;
    }
    enum search_verdict verdict = search_criteria_judge(&scan->criteria, scan->w, frame);
    if (verdict == SEARCH_UNDECRYPTABLE)
        scan->cursor.undecryptable++;
    return verdict == SEARCH_HIT;
}

/* Adds the message at the cursor. */
static void hit_add(struct search_scan *scan, const PGresult *r, int row, const struct frame *frame)
{
    struct search_hit hit = {.partition_id = pg_get_uuid(r, row, ROW_PARTITION_ID),
                             .offset = scan->cursor.below,
                             .created_us = pg_get_time_us(r, row, ROW_CREATED)};
    bool is_replay = pg_get_bool(r, row, ROW_IS_REPLAY);
    bool in_log = pg_get_bool(r, row, ROW_IN_LOG);
    struct buf out = {0};
    BUF_PUT_LITERAL(&out, "\"queue\":");
    json_write_string(&out, pg_get_bytes(r, row, ROW_QUEUE));
    BUF_PUT_LITERAL(&out, ",\"partition\":");
    json_write_string(&out, partition_label(pg_get_bytes(r, row, ROW_PARTITION)));
    BUF_PUT_LITERAL(&out, ",\"partitionId\":");
    struct uuid partition_id = job_id_of_message(&hit.partition_id, hit.offset);
    json_write_uuid(&out, &partition_id);
    buf_printf(&out, ",\"offset\":%lld,\"id\":", (long long)hit.offset);
    if (in_log || is_replay || !pg_is_null(r, row, ROW_MESSAGE_ID))
        json_write_uuid(&out, &frame->message_id);
    else
        BUF_PUT_LITERAL(&out, "null");
    BUF_PUT_LITERAL(&out, ",\"transactionId\":");
    json_write_string(&out, frame->transaction_id);
    listing_write_time(&out, "createdAt", r, row, ROW_CREATED);
    BUF_PUT_LITERAL(&out, ",\"inLog\":");
    json_write_bool(&out, in_log);
    if (is_replay)
        BUF_PUT_LITERAL(&out, ",\"inReplay\":true");
    if (pg_get_bool(r, row, ROW_PAYLOAD_EXPIRED))
        BUF_PUT_LITERAL(&out, ",\"payloadExpired\":true");
    search_scan_keep(scan, hit, frame, &out);
}

/* Moves the cursor over one message. `frame` is NULL if it cannot be read. */
static void scan_message(struct search_scan *scan, const PGresult *r, int row,
                         const struct frame *frame)
{
    scan->cursor.below--;
    if (search_scan_judge(scan, frame))
        hit_add(scan, r, row, frame);
}

static void scan_dead_letter(struct search_scan *scan, const PGresult *r, int row)
{
    if (pg_is_null(r, row, ROW_BLOB) && !pg_get_bool(r, row, ROW_PAYLOAD_EXPIRED)) {
        scan_message(scan, r, row, NULL);
        return;
    }
    struct frame frame = {.payload = pg_get_bytes_or_empty(r, row, ROW_BLOB)};
    if (!pg_is_null(r, row, ROW_MESSAGE_ID))
        frame.message_id = pg_get_uuid(r, row, ROW_MESSAGE_ID);
    if (!pg_is_null(r, row, ROW_TRANSACTION_ID))
        frame.transaction_id = pg_get_bytes(r, row, ROW_TRANSACTION_ID);
    scan->unpacked_bytes += frame.payload.n;
    scan_message(scan, r, row, &frame);
}

/* Frames can only be read forwards, so `starts` first gets the place of each, as a size_t. */
static void scan_segment(struct search_scan *scan, const PGresult *r, int row, struct buf *starts)
{
    struct uuid partition_id = pg_get_uuid(r, row, ROW_PARTITION_ID);
    int64_t base = pg_get_int8(r, row, ROW_BASE);
    struct segment_iter it;
    struct frame frame;
    struct err err;
    if (!segment_open(scan->w->unpacker, pg_get_bytes(r, row, ROW_BLOB), &it, &err) &&
        scan->cursor.damaged == 0) /* one line for a search, however many follow */
        observe_damage(scan->w, (struct observed_segment){&partition_id, .offset = base}, err.text);
    scan->unpacked_bytes += it.frames.n;
    buf_clear(starts);
    for (size_t start = it.at; segment_next(&it, &frame); start = it.at)
        buf_put(starts, &start, sizeof start);
    while (scan->cursor.below > base && scan_has_room(scan)) {
        size_t index = (size_t)(scan->cursor.below - 1 - base);
        bool readable = index < starts->n / sizeof it.at;
        if (readable)
            memcpy(&it.at, starts->p + index * sizeof it.at, sizeof it.at);
        scan_message(scan, r, row, readable && segment_next(&it, &frame) ? &frame : NULL);
    }
}

static void scan_enter(struct search_cursor *cursor, const PGresult *r, int row)
{
    cursor->round = pg_get_int4(r, row, ROW_ROUND);
    cursor->place = (struct search_place){pg_get_uuid(r, row, ROW_QUEUE_ID),
                                          pg_get_bytes(r, row, ROW_PARTITION)};
    cursor->inside = !pg_is_null(r, row, ROW_BELOW);
    cursor->below = cursor->inside ? pg_get_int8(r, row, ROW_BELOW) : 0;
    cursor->scanned += pg_get_int8(r, row, ROW_PASSED);
}

void search_scan_rows(struct search_scan *scan, const PGresult *r)
{
    struct buf starts = {0};
    for (int row = 0; row < PQntuples(r); row++) {
        scan_enter(&scan->cursor, r, row);
        if (pg_is_null(r, row, ROW_BASE) || !search_scan_can_continue(scan))
            break;
        if (pg_get_bool(r, row, ROW_IN_LOG) || pg_get_bool(r, row, ROW_IS_REPLAY))
            scan_segment(scan, r, row, &starts);
        else
            scan_dead_letter(scan, r, row);
        if (scan->cursor.below > pg_get_int8(r, row, ROW_BASE))
            break;
    }
    scan->cursor.place.partition = arena_copy(scan->arena, scan->cursor.place.partition);
    buf_free(&starts);
}
