/* Where an item goes, its payload and its transaction id, in whatever format it came. */
#include "worker/append/push_item.h"

#include "log/spread.h"
#include "worker/access/key_guard.h"
#include "worker/access/size_guard.h"
#include "worker/append/push_prepare.h"
#include "worker/core/payload.h"
#include "worker/core/queue_list.h"

enum push_fault push_item_address(struct request *r, struct push_item *item, struct err *err)
{
    struct grant_need need = {.op = GRANT_PRODUCE, .partition = grant_name(item->partition)};
    int checked = scope_queue_for(scope_of(r), need, &item->queue, err);
    return push_name_fault(checked != 0 ? checked : name_check("partition", item->partition, err));
}

void push_items_spread(const struct worker *w, struct request *r, struct push_item *items,
                       size_t count)
{
    struct arena *arena = request_arena(r);
    int64_t spread = 0;
    if (count == 0 || !key_guard_can_decide(w, r))
        return;
    for (struct push_item *item = items; item < items + count; item++) {
        if (item == items || !slice_equal(item->queue, item[-1].queue))
            spread = queue_list_spread(w->spread_queues, item->queue);
        if (spread == 0 || (item->status != PUSH_PENDING && item->status != PUSH_DELAYED))
            continue;
        item->spread |= slice_is(item->partition, DEFAULT_PARTITION);
        /* A link's repeat must find the same partition, whether or not its id was extended. */
        bool has_plain_id = item->link != NULL && item->link->plain_id.n > 0;
        struct txn_hash hash =
            has_plain_id ? txn_hash_of(item->link->plain_id) : item->message.hash;
        item->partition = spread_partition(arena, item->partition, spread, &hash);
    }
}

enum push_fault push_item_identify(struct arena *arena, struct push_item *item, struct err *err)
{
    if (item->message.transaction_id.n == 0) {
        char *text = arena_alloc(arena, UUID_TEXT_SIZE);
        uuid_format(&item->message.id, text);
        item->message.transaction_id = (struct slice){text, UUID_TEXT_SIZE};
    }
    item->message.hash = txn_hash_of(item->message.transaction_id);
    if (item->message.transaction_id.n <= TRANSACTION_ID_MAX_BYTES)
        return PUSH_VALID;
    (void)err_set(err, "transactionId has %zu bytes, the limit is %d",
                  item->message.transaction_id.n, TRANSACTION_ID_MAX_BYTES);
    return PUSH_INVALID;
}

enum push_fault push_item_fill(struct worker *w, struct request *r, struct slice payload,
                               const struct attributes *attributes, struct push_item *item,
                               struct err *err)
{
    item->message.payload = payload_seal(w, r, item->queue, payload, attributes);
    return push_item_identify(request_arena(r), item, err);
}

const struct push_item *push_items_keyless(const struct worker *w, const struct request *r,
                                           const struct push_item *items, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (key_guard_objects(w, r, items[i].queue, items[i].message.payload))
            return &items[i];
    return NULL;
}

const struct push_item *push_items_oversized(const struct worker *w, const struct push_item *items,
                                             size_t count)
{
    struct err err;
    for (size_t i = 0; i < count; i++)
        if (!size_guard_allows(w, items[i].queue, &items[i].message, &err))
            return &items[i];
    return NULL;
}
