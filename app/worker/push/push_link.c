/* Reads the sources of links in bounded steps, and copies them into their items. */
#include "worker/push/push_link.h"

#include "fcgi/request_input.h"
#include "pg/result.h"
#include "wire/json_field.h"
#include "worker/core/payload.h"

enum {
    STEP_LINKS = 1000,
    /* Of the body and the copies together: they may all go into one segment. */
    REQUEST_MAX_BYTES = SEGMENT_MAX_BYTES / 8 * 7,
};

PG_STATEMENT(read_statement, "link_sources",
             "select base_offset, blob from queen.link_sources_v1($1, $2, $3, $4)", PG_UUID_ARRAY,
             PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_INT8_ARRAY);
enum { READ_BASE, READ_BLOB };

static int link_parse_place(struct request *r, struct json_value id, struct json_value queue,
                            struct json_value partition, struct push_link *link, struct err *err)
{
    struct arena *arena = request_arena(r);
    struct slice text;
    if (json_present(id)) {
        if (!json_field_string(id, "partitionId", arena, &text, err))
            return 400;
        if (!uuid_read(text, &link->partition_id)) /* no partition has the nil id */
            link->partition_id = (struct uuid){{0}};
        return 0;
    }
    struct push_item place = {.partition = SLICE_LITERAL("Default")};
    if (!json_field_string(queue, "queue", arena, &place.queue, err) ||
        !json_field_string(partition, "partition", arena, &place.partition, err))
        return 400;
    int status = push_item_address(r, &place, err);
    link->queue = place.queue;
    link->partition = place.partition;
    return status;
}

int push_link_parse(struct request *r, struct json_value source,
                    const struct uuid *default_partition, struct push_item *item, struct err *err)
{
    struct json_value id, queue, partition, offset, transaction_id;
    /* Every group sees a message at the same offset, so the group does not matter. */
    const struct json_field fields[] = {{"partitionId", &id},
                                        {"queue", &queue},
                                        {"partition", &partition},
                                        {"offset", &offset},
                                        {"transactionId", &transaction_id},
                                        {"consumerGroup", NULL}};
    struct push_link *link = item->link = arena_zarray(request_arena(r), 1, sizeof *link);
    link->item = item;
    if (!json_field_pick(source, JSON_FIELDS(fields), err) ||
        !json_field_range(offset, "offset", 0, INT64_MAX, &link->offset, err) ||
        !json_field_string(transaction_id, "transactionId", request_arena(r), &link->transaction_id,
                           err))
        return 400;
    bool placed = json_present(id) || json_present(queue);
    if (!json_present(offset) || (!placed && default_partition == NULL)) {
        (void)err_set(err, "%s is required",
                      json_present(offset) ? "partitionId or queue" : "offset");
        return 400;
    }
    if (link->transaction_id.n > TRANSACTION_ID_MAX_BYTES) {
        (void)err_set(err, "transactionId has %zu bytes, the limit is %d", link->transaction_id.n,
                      TRANSACTION_ID_MAX_BYTES);
        return 400;
    }
    if (placed)
        return link_parse_place(r, id, queue, partition, link, err);
    link->partition_id = *default_partition;
    return 0;
}

void push_links_add(struct push_links *links, struct push_item *item, size_t index)
{
    if (item->link == NULL)
        return;
    item->link->index = index;
    *(links->last == NULL ? &links->first : &links->last->next) = item->link;
    links->last = item->link;
}

/* source: NULL if it is missing, which only a link with a payload allows. */
static void link_complete(struct push_links *links, const struct push_link *link,
                          const struct frame *source)
{
    struct arena *arena = request_arena(links->r);
    struct store_message *message = &link->item->message;
    struct payload copy = {0};
    struct err err;
    if (source != NULL)
        payload_open(source, &copy);
    if (source != NULL && !link->keeps_id)
        message->id = source->message_id;
    if (message->transaction_id.n == 0)
        message->transaction_id =
            source != NULL ? arena_copy(arena, source->transaction_id) : link->transaction_id;
    if (link->payload.n > 0) { /* the caller's content, so the caller is its producer */
        copy.content = link->payload;
        copy.attributes.producer = link->attributes.producer;
    }
    if (link->attributes.trace_id.n > 0)
        copy.attributes.trace_id = link->attributes.trace_id;
    if (!payload_override_headers(arena, &copy.attributes.headers, link->attributes.headers, &err))
        request_warn(links->r, "a header of a linked message was left out: %s", err.text);
    message->payload = payload_copy(links->w, arena, link->item->queue, &copy);
    (void)!push_item_identify(arena, link->item, NULL); /* a stored id is not refused */
    links->bytes += store_message_bytes(message);
}

/* The segment that was opened last. Links in ascending order share one pass over it. */
struct source_reader {
    struct segment_iter start, at;
    int64_t index; /* of the frame at `at` */
};

static bool source_read(struct source_reader *reader, struct worker *w, const PGresult *r, int row,
                        int64_t offset, struct frame *frame)
{
    struct err ignored; /* a damaged segment reads as an empty one */
    if (pg_is_null(r, row, READ_BASE))
        return false;
    int64_t wanted = offset - pg_get_int8(r, row, READ_BASE);
    bool is_new = !pg_is_null(r, row, READ_BLOB);
    if (is_new)
        (void)!segment_open(w->unpacker, pg_get_bytes(r, row, READ_BLOB), &reader->start, &ignored);
    if (is_new || wanted < reader->index)
        *reader = (struct source_reader){reader->start, reader->start, 0};
    while (segment_next(&reader->at, frame))
        if (reader->index++ == wanted)
            return true;
    return false;
}

static enum push_links_result link_take(struct push_links *links, const struct frame *source)
{
    const struct push_link *link = links->unread;
    bool matches = source != NULL && (link->transaction_id.n == 0 ||
                                      slice_equal(link->transaction_id, source->transaction_id));
    if (!matches) {
        links->reason = source == NULL ? "source_gone" : "source_mismatch";
        (void)err_set(&links->error, "%s: %s at offset %lld", links->reason,
                      source == NULL ? "there is no message" : "another transactionId is stored",
                      (long long)link->offset);
        if (link->payload.n == 0)
            return LINKS_SOURCE_REFUSED;
        request_warn(links->r, "a link was stored without its source's headers: %s", links->reason);
    }
    link_complete(links, link, matches ? source : NULL);
    if (link->payload.n > 0) /* it is part of the body */
        links->bytes -= link->payload.n;
    if (links->bytes <= links->limit)
        return LINKS_READ;
    (void)err_set(&links->error, "the linked messages have more than %zu bytes", links->limit);
    return LINKS_TOO_LARGE;
}

static void read_build(struct pg_job *job, struct pg_params *params)
{
    const struct push_link *step[STEP_LINKS],
        *link = TABLE_OWNER(job, struct push_links, pg.job)->unread;
    size_t count = 0;
    for (; link != NULL && count < STEP_LINKS; link = link->next)
        step[count++] = link;
    PG_ARRAY(params, PG_UUID, count, &step[i]->partition_id);
    PG_ARRAY_IF(params, PG_TEXT, count, step[i]->queue.n > 0, step[i]->queue);
    PG_ARRAY_IF(params, PG_TEXT, count, step[i]->queue.n > 0, step[i]->partition);
    PG_ARRAY(params, PG_INT8, count, step[i]->offset);
}

static void read_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct push_links *links = TABLE_OWNER(job, struct push_links, pg.job);
    struct source_reader reader = {0};
    enum push_links_result result = outcome->status == PG_DONE ? LINKS_READ : LINKS_FAILED;
    size_t reserved = links->bytes;
    for (int row = 0; result == LINKS_READ && row < PQntuples(outcome->result); row++) {
        struct frame frame;
        bool found =
            source_read(&reader, links->w, outcome->result, row, links->unread->offset, &frame);
        result = link_take(links, found ? &frame : NULL);
        if (result == LINKS_READ)
            links->unread = links->unread->next;
    }
    if (result == LINKS_READ && !request_reserve(links->r, links->bytes - reserved))
        return;
    if (result == LINKS_READ && links->unread != NULL)
        pg_call_run(&links->pg, &read_statement, read_build, read_done);
    else
        links->done(links, result, outcome);
}

void push_links_read(struct push_links *links, struct worker *w, struct request *r,
                     const struct pg_call *like,
                     void (*done)(struct push_links *links, enum push_links_result result,
                                  const struct pg_outcome *outcome))
{
    size_t held = request_reserved(r), limit = (size_t)w->settings.max_body_bytes;
    size_t room = held < REQUEST_MAX_BYTES ? REQUEST_MAX_BYTES - held : 0;
    links->limit = room < limit ? room : limit;
    links->w = w;
    links->r = r;
    links->done = done;
    links->unread = links->first;
    pg_call_init(&links->pg, w->loop, like->lane, like->job.deadline_ms);
    links->pg.job.scope = like->job.scope;
    links->pg.reads = true;
    pg_call_run(&links->pg, &read_statement, read_build, read_done);
}
