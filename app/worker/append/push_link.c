/* Copies the sources of links into their items. */
#include "worker/append/push_link_read.h"

#include "fcgi/request_input.h"
#include "log/copy_id.h"
#include "worker/core/payload.h"

enum {
    /* Of the body and the copies together: they may all go into one segment. */
    REQUEST_MAX_BYTES = SEGMENT_MAX_BYTES / 8 * 7,
};

void push_links_add(struct push_links *links, struct push_item *item, size_t index)
{
    if (item->link == NULL)
        return;
    item->link->index = index;
    item->link->next = links->first;
    links->first = item->link;
    links->count++;
}

/* Stands for the id of a source that is gone, so that a repeat of the link has the same one. */
static struct uuid link_id_of_place(const struct push_link *link)
{
    struct buf place = {0};
    struct uuid id;
    buf_put(&place, link->partition_id.bytes, sizeof link->partition_id.bytes);
    buf_printf(&place, "%lld %zu ", (long long)link->offset, link->queue.n);
    buf_put_slice(&place, link->queue);
    buf_put_slice(&place, link->partition);
    struct txn_hash hash = txn_hash_of(buf_slice(&place));
    buf_free(&place);
    memcpy(id.bytes, hash.bytes, sizeof id.bytes);
    id.bytes[6] = (uint8_t)(0x80U | (id.bytes[6] & 0x0fU)); /* version 8 */
    id.bytes[8] = (uint8_t)(0x80U | (id.bytes[8] & 0x3fU));
    return id;
}

/* source: NULL if it is missing, which only a link with a payload allows. */
static void link_complete(struct push_links *links, struct push_link *link,
                          const struct frame *source)
{
    struct arena *arena = request_arena(links->r);
    struct store_message *message = &link->item->message;
    struct payload copy = {0};
    struct err err;
    if (source != NULL)
        payload_open(source, &copy);
    struct slice source_id =
        source != NULL ? arena_copy(arena, source->transaction_id) : link->transaction_id;
    if (message->transaction_id.n == 0)
        message->transaction_id = source_id;
    bool has_source_id = source_id.n > 0 && slice_equal(message->transaction_id, source_id);
    if (source != NULL && !link->keeps_id)
        message->id = source->message_id;
    else if (has_source_id && !link->keeps_id)
        message->id = link_id_of_place(link);
    if (has_source_id && !copy_id_is_extended(source_id, &message->id))
        link->plain_id = source_id;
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

static enum push_links_result link_take(struct push_links *links, struct push_link *link,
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

void push_links_read(struct push_links *links, struct worker *w, struct request *r,
                     const struct pg_call *like, push_links_done *done)
{
    links->w = w;
    links->r = r;
    links->done = done;
    links->sorted = arena_zarray(request_arena(r), links->count, sizeof(struct push_link *));
    struct push_link **next = links->sorted;
    for (struct push_link *link = links->first; link != NULL; link = link->next)
        *next++ = link;
    links->wanted = links->count;
    links->take = link_take;
    pg_call_init(&links->pg, w->loop, like->lane, like->job.deadline_ms);
    links->pg.job.scope = like->job.scope;
    links->pg.reads = true;
    push_links_read_wanted(links);
}
