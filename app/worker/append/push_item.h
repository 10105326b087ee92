/* An item is one message that a request wants stored. This header makes items, groups them by
 * partition and turns the groups into segments for store/store.h. */
#ifndef WORKER_PUSH_ITEM_H
#define WORKER_PUSH_ITEM_H

#include "log/attributes.h"
#include "store/store.h"
#include "worker/core/queue_list.h"
#include "worker/core/worker.h"

enum push_status {
    PUSH_PENDING,
    PUSH_DELAYED,   /* pending, but bound for a timer and in no group */
    PUSH_QUEUED,    /* committed */
    PUSH_DUPLICATE, /* message.id is the original's; all zero when its segment is gone */
    PUSH_BUFFERED,  /* durable in the spool */
    PUSH_FAILED,    /* stored nowhere; the call's failure says why */
    PUSH_UNKNOWN,   /* the deadline passed before it could be settled whether it is stored */
};

struct push_call;
struct push_link;
struct timer_op;

/* The uniqueKey of an item (push_prepare.h). */
struct push_key {
    struct slice text;
    /* The job that makes the item a duplicate, or NULL: another item, or a stand-in for a stored
     * job. */
    struct push_item *holder;
    struct slice digest; /* of the key, if that job is stored */
};

/* An offset at which an item must be stored (push_condition.h). */
struct push_condition {
    bool applies;
    int64_t offset;
    const struct uuid *partition_id; /* that its partition must have; NULL = any */
    const int64_t *previous_us; /* the time that the record before `offset` must have; NULL = any */
    /* If not NULL, no offset will do: this item of another conditional partition is a duplicate,
     * and nothing in this partition is known to be one. */
    const struct push_item *barred_by;
};

/* What the writer of a stored message needs for its next conditional append. */
struct push_stamp {
    struct uuid partition_id;
    int64_t created_us;
};

/* One item of a request. In the request's arena; slices point into its body. */
struct push_item {
    const struct push_call *request; /* NULL in a transaction or stream cycle */
    struct slice queue, partition;
    struct store_message message; /* its id is minted; its payload is from payload_seal() */
    enum push_status status;
    struct push_condition stated;    /* as the request has it */
    struct push_condition condition; /* that one, or what an earlier item's implies */
    bool spread;                     /* its queue has chosen its partition */
    bool withheld;                   /* failed for now: kept out of the spool */
    bool logged;                     /* it, or its original, is in the log */
    int64_t offset;                  /* where that message is */
    struct push_stamp stamp;         /* of that message, with a condition; created_us 0 = unknown */
    struct table_node in_segment;    /* for push_fusion.c */
    struct push_item *leader; /* the request's first item of the same id and partition, the holder
                                 of its key, or NULL */
    struct push_link *link;   /* NULL unless it copies a stored message */
    struct timer_op *timer;   /* NULL unless it has a delay */
    struct push_key *key;     /* NULL unless it has a uniqueKey */
};

/* Making an item. After a fault, err names the field and its limit, but not the item. */
enum push_fault {
    PUSH_VALID,
    PUSH_INVALID,
    PUSH_FORBIDDEN, /* the caller's token does not cover the queue */
    PUSH_TOO_LARGE,
};

/* The fault for a result of name_check() or scope_queue(). */
static inline enum push_fault push_name_fault(int checked)
{
    if (checked == 0)
        return PUSH_VALID;
    if (checked == NAME_FORBIDDEN)
        return PUSH_FORBIDDEN;
    return checked == NAME_TOO_LONG ? PUSH_TOO_LARGE : PUSH_INVALID;
}

/* Checks the item's queue and partition, and replaces the queue by its stored name. The partition
 * of a message that names none is "Default". */
[[nodiscard]] enum push_fault push_item_address(struct request *r, struct push_item *item,
                                                struct err *err);

/* Checks and hashes the transaction id. An empty one becomes the text of the message id, which is
 * normally uuid_v7_ordered(). */
[[nodiscard]] enum push_fault push_item_identify(struct arena *arena, struct push_item *item,
                                                 struct err *err);

/* Seals the payload, which must be valid JSON, and does push_item_identify(). The attributes are
 * from payload_read_attributes(), which adds the producer. */
[[nodiscard]] enum push_fault push_item_fill(struct worker *w, struct request *r,
                                             struct slice payload,
                                             const struct attributes *attributes,
                                             struct push_item *item, struct err *err);

/* Gives a job a uniqueKey, which must not be empty. */
void push_item_set_key(struct arena *arena, struct slice key, struct push_item *item);

/* Without a positive time, the item is not delayed. */
struct push_delay {
    double seconds;
    int64_t deliver_us;   /* since 1970; not together with seconds */
    size_t payload_bytes; /* before sealing */
    struct slice flow;    /* from flow_parse(); with one, the item is a timer even without a time */
};

/* Delays a filled item. */
[[nodiscard]] enum push_fault push_item_delay(const struct worker *w, struct arena *arena,
                                              struct push_delay delay, struct push_item *item,
                                              struct err *err);

/* Records where the item, or its original, is. That may be STORE_OFFSET_WAITING. */
static inline void push_item_locate(struct push_item *item, int64_t offset)
{
    item->offset = offset;
    item->logged = offset != STORE_OFFSET_WAITING;
}

/* The same for the items of a segment that was stored at `base`. */
static inline void push_items_locate(struct push_item *const *items, size_t count, int64_t base)
{
    for (size_t i = 0; i < count; i++)
        push_item_locate(items[i], base + (int64_t)i);
}

/* The item whose message stands for this one: itself, unless it repeats another. */
static inline const struct push_item *push_item_original(const struct push_item *item)
{
    return item->leader != NULL ? item->leader : item;
}

/* Bounds the memory of one request. An item costs a few hundred bytes. */
enum { PUSH_MAX_ITEMS = 100000 };

/* Gives the pending and delayed items for Default their partitions, if their queue has the option
 * spread. They must be identified. It does nothing while the worker's list is too old for the
 * request, so call it again after a push_gate that was `unspread`. */
void push_items_spread(const struct worker *w, struct request *r, struct push_item *items,
                       size_t count);

/* The first item whose queue is encrypted while this host has no key, or NULL. */
const struct push_item *push_items_keyless(const struct worker *w, const struct request *r,
                                           const struct push_item *items, size_t count);

/* The first item that is larger than its queue's retentionBytes, or NULL. */
const struct push_item *push_items_oversized(const struct worker *w, const struct push_item *items,
                                             size_t count);

/* The same hash for items with the same id and partition: a mark for the batcher. */
static inline uint64_t push_item_mark(const struct push_item *item)
{
    return table_hash(item->partition, item->message.transaction_id);
}

/* Sets the leader of every item that repeats an earlier one's id and partition, or whose key has a
 * holder. */
void push_items_mark_repeats(struct arena *arena, struct push_item *items, size_t count);

/* The items of one request for one partition, in request order, without in-request repeats. */
struct push_group {
    struct slice queue, partition;
    struct push_item **items;
    size_t count;
    size_t bytes; /* of their frames */
};

/* Collects the pending items that have no leader: *group_count groups, in order of first mention.
 */
struct push_group *push_items_group(struct arena *arena, struct push_item *items, size_t count,
                                    size_t *group_count);

/* The same, together with the duplicates among them. */
struct push_group *push_items_group_with_duplicates(struct arena *arena, struct push_item *items,
                                                    size_t count, size_t *group_count);

/* A probe for each partition of the delayed items that have no leader. In the arena. */
struct store_segment *push_items_probes(struct arena *arena, struct push_item *items, size_t count,
                                        size_t *probe_count);

/* Item `i` of a segment from push_items_probes() or push_groups_segments(); NULL if it has none. */
static inline struct push_item *push_segment_item(const struct store_segment *segment, size_t i)
{
    return i < segment->count ? ((struct push_item *const *)segment->list)[i] : NULL;
}

/* The worker's handle for store/store.h. */
static inline struct store push_store(struct worker *w)
{
    return (struct store){.index = w->settings.dedup_cache ? w->shm : NULL,
                          .counters = w->slot.counters,
                          .packer = w->packer,
                          .hashes = &w->hashes,
                          .suspects = &w->suspects,
                          .byte_limit = queue_list_byte_limit,
                          .limits = w->byte_limited_queues};
}

/* store_segment.message for an array of pointers to items. */
const struct store_message *push_items_message(const void *items, size_t i);

/* A segment for each group, in the arena. They borrow the groups' items. */
struct store_segment *push_groups_segments(struct arena *arena, const struct push_group *groups,
                                           size_t count);

#endif
