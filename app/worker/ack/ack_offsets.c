/* Compares the offsets of acks with what a fast path knows. */
#include "worker/ack/ack_offsets.h"

#include <endian.h>

struct txn_hash ack_item_key(const struct ack_item *item)
{
    struct txn_hash key = item->hash;
    uint64_t offset = htobe64((uint64_t)item->named_offset);
    if (item->names_offset)
        memcpy(key.bytes, &offset, sizeof offset);
    return key;
}

bool ack_offsets_any(struct ack_item *const *items, size_t count)
{
    for (size_t i = 0; i < count; i++)
        if (items[i]->names_offset)
            return true;
    return false;
}

bool ack_offsets_confirm(struct ack_item *const *items, size_t count,
                         const struct registry_batch *batch, const struct registry_part *part)
{
    bool has_gaps = batch->origins_end > 0;
    int64_t first = has_gaps ? batch->first_origin : part->upto - part->count + 1;
    int64_t last = has_gaps ? batch->origins_end - 1 : part->upto;
    bool in_order = part->count < batch->message_count && !has_gaps;
    uint32_t checksum = 0;
    size_t named = 0;
    for (size_t i = 0; i < count; i++) {
        int64_t offset = items[i]->named_offset;
        if (!items[i]->names_offset)
            continue;
        if (offset < first || offset > last || (in_order && offset != first + (int64_t)i))
            return false;
        checksum += txn_hash_at(&items[i]->hash, offset);
        named++;
    }
    /* A wrong offset inside the batch changes no result, so only its warning depends on this. */
    if (!in_order && !has_gaps && named == count && checksum != batch->offsets_checksum)
        return false;
    for (size_t i = 0; i < count; i++)
        items[i]->names_offset = false;
    return true;
}

bool ack_offsets_describe(struct ack_item *const *items, size_t count, struct ack_record *record)
{
    record->batch_end = record->message_count = record->acked_before = 0;
    if (!ack_offsets_any(items, count))
        return true;
    for (size_t i = 0; i < count; i++) {
        if (!items[i]->names_offset)
            return false;
        if (i > 0 && items[i]->named_offset - 1 != items[i - 1]->named_offset)
            return false;
    }
    record->batch_end = items[count - 1]->named_offset;
    record->message_count = (uint32_t)count;
    return true;
}
