/* The transaction ids of links. If the target has a link's id for another message, the link gets
 * ID~MESSAGEID, like a reading queue's copy. If it has it for the same message, the link is a
 * duplicate. A holder that cannot be read counts as another message. */
#include "worker/append/push_link_read.h"

#include "log/copy_id.h"

static void link_rename(struct push_link *link, struct slice id)
{
    link->item->message.transaction_id = id;
    link->item->message.hash = txn_hash_of(id);
}

static void link_extend(struct arena *arena, struct push_link *link)
{
    link_rename(link, copy_id_make(arena, link->plain_id, &link->item->message.id));
}

void push_links_mark_repeats(const struct push_links *links, struct arena *arena,
                             struct push_item *items, size_t count)
{
    bool has_extended = false;
    push_items_mark_repeats(arena, items, count);
    for (struct push_link *link = links->first; link != NULL; link = link->next) {
        if (link->plain_id.n == 0 || link->first_with_id != NULL)
            continue;
        link->first_with_id = push_item_original(link->item);
        if (uuid_equal(&link->first_with_id->message.id, &link->item->message.id))
            continue;
        link_extend(arena, link);
        has_extended = true;
    }
    if (has_extended)
        push_items_mark_repeats(arena, items, count);
}

static enum push_links_result holder_take(struct push_links *, struct push_link *link,
                                          const struct frame *holder)
{
    if (holder != NULL)
        link->holder = holder->message_id;
    return LINKS_READ;
}

/* The holder may be a later link's message, which was extended when its request was marked. */
static void link_settle(struct arena *arena, struct push_link *link, const struct push_link *first)
{
    struct push_item *item = link->item;
    if (uuid_equal(&first->holder, &item->message.id)) {
        link_rename(link, link->plain_id);
        item->status = PUSH_DUPLICATE;
        push_item_locate(item, first->offset);
    } else if (slice_equal(item->message.transaction_id, link->plain_id)) {
        link_extend(arena, link);
        item->status = PUSH_PENDING;
        item->logged = false;
    }
    link->plain_id = (struct slice){0};
}

static void holders_done(struct push_links *links, enum push_links_result result,
                         const struct pg_outcome *outcome)
{
    for (struct push_link *link = links->first; link != NULL; link = link->next) {
        const struct push_link *first = link->plain_id.n > 0 ? link->first_with_id->link : NULL;
        if (result == LINKS_READ && first != NULL && first->names_holder)
            link_settle(request_arena(links->r), link, first);
    }
    links->settled(links, result, outcome);
}

bool push_links_settle(struct push_links *links, push_links_done *done)
{
    links->wanted = 0;
    for (struct push_link *link = links->first; link != NULL; link = link->next) {
        const struct push_item *item = link->item;
        if (item->status != PUSH_DUPLICATE || link->plain_id.n == 0 || link->first_with_id != item)
            continue;
        link->names_holder = true;
        link->partition_id = (struct uuid){{0}};
        link->queue = item->queue;
        link->partition = item->partition;
        link->offset = item->offset;
        links->sorted[links->wanted++] = link;
    }
    if (links->wanted == 0)
        return false;
    links->reads_targets = true;
    links->take = holder_take;
    links->done = holders_done;
    links->settled = done;
    push_links_read_wanted(links);
    return true;
}
