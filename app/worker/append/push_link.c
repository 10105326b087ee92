/* Reads the sources of links in bounded steps, and copies them into their items. */
#include "worker/append/push_prepare.h"

#include "fcgi/request_input.h"
#include "pg/result.h"
#include "worker/core/observe.h"
#include "worker/core/payload.h"

#include <stdlib.h>

enum {
    STEP_LINKS = 1000,
    /* Of the body and the copies together: they may all go into one segment. */
    REQUEST_MAX_BYTES = SEGMENT_MAX_BYTES / 8 * 7,
};

PG_STATEMENT(read_statement, "link_sources",
             "select base_offset, blob from queen.link_sources_v1($1, $2, $3, $4)", PG_UUID_ARRAY,
             PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_INT8_ARRAY);
enum { READ_BASE, READ_BLOB };

void push_links_add(struct push_links *links, struct push_item *item, size_t index)
{
    if (item->link == NULL)
        return;
    item->link->index = index;
    item->link->next = links->first;
    links->first = item->link;
    links->count++;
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
    if (link->payload.n > 0)
        copy.content = link->payload;
    copy.attributes.producer = link->attributes.producer; /* nobody writes under another's name */
    if (link->attributes.trace_id.n > 0)
        copy.attributes.trace_id = link->attributes.trace_id;
    if (!payload_override_headers(arena, &copy.attributes.headers, link->attributes.headers, &err))
        request_warn(links->r, "a header of a linked message was left out: %s", err.text);
    message->payload = payload_copy(links->w, arena, link->item->queue, &copy);
    (void)!push_item_identify(arena, link->item, NULL); /* a stored id is not refused */
}

/* The segment that was opened last. Links come in the order of its frames. */
struct source_reader {
    struct segment_iter it;
    struct frame frame;
    int64_t index; /* of `frame` */
};

/* NULL if the message is gone or damaged. */
static const struct frame *source_read(struct source_reader *reader, struct worker *w,
                                       const PGresult *r, int row, const struct push_link *link)
{
    struct err err;
    int64_t offset = link->offset;
    if (pg_is_null(r, row, READ_BASE))
        return NULL;
    int64_t base = pg_get_int8(r, row, READ_BASE);
    if (!pg_is_null(r, row, READ_BLOB)) {
        reader->index = -1;
        if (!segment_open(w->unpacker, pg_get_bytes(r, row, READ_BLOB), &reader->it, &err))
            observe_damage(w,
                           (struct observed_segment){link->queue.n > 0 ? NULL : &link->partition_id,
                                                     base, scope_plain_name(link->queue),
                                                     link->partition},
                           err.text);
    } else if (offset - base < reader->index) { /* the same partition, by its id and then by name */
        reader->it.at = 0;
        reader->index = -1;
    }
    for (; reader->index < offset - base; reader->index++)
        if (!segment_next(&reader->it, &reader->frame))
            return NULL;
    return &reader->frame;
}

static enum push_links_result link_take(struct push_links *links, const struct push_link *link,
                                        const struct frame *source)
{
    bool matches = source != NULL && (link->transaction_id.n == 0 ||
                                      slice_equal(link->transaction_id, source->transaction_id));
    links->culprit = link->index;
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
    size_t bytes = store_message_bytes(&link->item->message);
    size_t limit = (size_t)links->w->settings.max_body_bytes;
    links->copied += link->payload.n == 0 ? bytes : 0;
    bytes -= link->payload.n; /* which is part of the body */
    if (links->copied <= limit && request_reserved(links->r) + bytes <= REQUEST_MAX_BYTES)
        return request_reserve(links->r, bytes) ? LINKS_READ : LINKS_NO_MEMORY;
    (void)err_set(&links->error, "the linked messages have more than %zu bytes",
                  links->copied > limit ? limit : REQUEST_MAX_BYTES);
    return LINKS_TOO_LARGE;
}

static void read_build(struct pg_job *job, struct pg_params *params)
{
    const struct push_links *links = TABLE_OWNER(job, struct push_links, pg.job);
    struct push_link *const *step = links->sorted + links->read;
    size_t left = links->count - links->read, count = left < STEP_LINKS ? left : STEP_LINKS;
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
    for (int row = 0; result == LINKS_READ && row < PQntuples(outcome->result); row++) {
        const struct push_link *link = links->sorted[links->read++];
        result = link_take(links, link, source_read(&reader, links->w, outcome->result, row, link));
    }
    if (result == LINKS_READ && links->read < links->count)
        pg_call_run(&links->pg, &read_statement, read_build, read_done);
    else
        links->done(links, result, outcome);
}

/* Any order of partitions will do, so names compare by their hash. */
static int link_compare(const void *left, const void *right)
{
    const struct push_link *a = *(struct push_link *const *)left,
                           *b = *(struct push_link *const *)right;
    uint64_t a_name = table_hash(a->queue, a->partition),
             b_name = table_hash(b->queue, b->partition);
    int by_id = memcmp(&a->partition_id, &b->partition_id, sizeof a->partition_id);
    if (by_id != 0)
        return by_id;
    if (a_name != b_name)
        return a_name < b_name ? -1 : 1;
    if (a->offset != b->offset)
        return a->offset < b->offset ? -1 : 1;
    return (a->index > b->index) - (a->index < b->index);
}

void push_links_read(struct push_links *links, struct worker *w, struct request *r,
                     const struct pg_call *like,
                     void (*done)(struct push_links *links, enum push_links_result result,
                                  const struct pg_outcome *outcome))
{
    links->w = w;
    links->r = r;
    links->done = done;
    links->sorted = arena_zarray(request_arena(r), links->count, sizeof(struct push_link *));
    struct push_link **next = links->sorted;
    for (struct push_link *link = links->first; link != NULL; link = link->next)
        *next++ = link;
    qsort(links->sorted, links->count, sizeof(struct push_link *), link_compare);
    pg_call_init(&links->pg, w->loop, like->lane, like->job.deadline_ms);
    links->pg.job.scope = like->job.scope;
    links->pg.reads = true;
    pg_call_run(&links->pg, &read_statement, read_build, read_done);
}

void push_links_warn_dropped(const struct push_links *links, const char *noun)
{
    size_t dropped = 0, first = SIZE_MAX;
    for (const struct push_link *link = links->first; link != NULL; link = link->next) {
        if (link->item->leader == NULL && link->item->status != PUSH_DUPLICATE)
            continue;
        dropped++;
        first = link->index < first ? link->index : first;
    }
    if (dropped > 0)
        request_warn(links->r,
                     "links dropped as duplicates: %zu, first %s %zu; the target partition "
                     "already has that transactionId, so if the messages differ, link them into "
                     "separate partitions or push them with ids of their own",
                     dropped, noun, first);
}
