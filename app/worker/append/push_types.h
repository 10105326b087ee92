/* The items and groups that all steps of a push share. README.md shows the steps. */
#ifndef WORKER_PUSH_TYPES_H
#define WORKER_PUSH_TYPES_H

#include "store/store.h"
#include "worker/append/push_gate.h"
#include "worker/append/push_room.h"
#include "worker/core/queue_list.h"

enum push_status {
    PUSH_PENDING,
    PUSH_DELAYED,   /* pending, but bound for a timer and in no group */
    PUSH_QUEUED,    /* committed */
    PUSH_DUPLICATE, /* message.id is the original's; all zero when its segment is gone */
    PUSH_BUFFERED,  /* durable in the spool */
    PUSH_FAILED,    /* stored nowhere; request->failure says why, unless it has a timer */
    PUSH_UNKNOWN,   /* the deadline passed before it could be settled whether it is stored */
};

struct push_call;
struct push_link;
struct timer_op;

/* The uniqueKey of an item (push_key.h). */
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
    struct push_call *request; /* NULL in a transaction or stream cycle */
    struct slice queue, partition;
    struct store_message message; /* its id is minted; its payload is from payload_seal() */
    enum push_status status;
    struct push_condition stated;    /* as the request has it */
    struct push_condition condition; /* that one, or what an earlier item's implies */
    bool spread;                     /* its queue has chosen its partition */
    bool withheld;                   /* failed for now: kept out of the spool (push_spool.h) */
    bool logged;                     /* it, or its original, is in the log */
    int64_t offset;                  /* where that message is */
    struct push_stamp stamp;         /* of that message, with a condition; created_us 0 = unknown */
    struct push_item *leader; /* the request's first item of the same id and partition, the holder
                                 of its key, or NULL */
    struct push_link *link;   /* NULL unless it copies a stored message */
    struct timer_op *timer;   /* NULL unless it has a delay */
    struct push_key *key;     /* NULL unless it has a uniqueKey */
};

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

/* Bounds the memory of one request: 500 bytes an item with what grew before it. */
enum { PUSH_MAX_ITEMS = 100000 };

/* Gives the pending and delayed items for Default their partitions, if their queue has the option
 * spread. They must be identified. It does nothing while the worker's list is too old for the
 * request, so call it again after a push_gate that was `unspread`. */
void push_items_spread(const struct worker *w, struct request *r, struct push_item *items,
                       size_t count);

/* The first item that key_guard_objects() to, or NULL. */
const struct push_item *push_items_keyless(const struct worker *w, const struct request *r,
                                           const struct push_item *items, size_t count);

/* The first item that size_guard_allows() does not, or NULL. */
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

/* The worker's means of appending to the log. */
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

/* A segment this big takes no further items. */
enum { SEGMENT_FUSE_BYTES = 1024 * 1024 };

/* Hands a group to the fusion: it becomes (part of) a segment of the partition's next flush, or,
 * when it is large, several that are stored one after the other. */
void push_fusion_add(struct worker *w, const struct push_group *group);

#endif
