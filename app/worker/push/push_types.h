/* The items, groups and requests that all steps of a push share. push.h shows the steps. */
#ifndef WORKER_PUSH_TYPES_H
#define WORKER_PUSH_TYPES_H

#include "store/store.h"
#include "wire/json.h"
#include "worker/core/route_call.h"
#include "worker/push/push_gate.h"
#include "worker/push/push_room.h"

enum push_status {
    PUSH_PENDING,
    PUSH_DELAYED,   /* pending, but bound for a timer and in no group */
    PUSH_QUEUED,    /* committed */
    PUSH_DUPLICATE, /* message.id is the original's; all zero when its segment is gone */
    PUSH_BUFFERED,  /* durable in the spool */
    PUSH_FAILED,    /* stored nowhere; request->failure says why, unless it has a timer */
    PUSH_UNKNOWN,   /* the deadline passed before it could be settled whether it is stored */
};

struct push_request;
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

/* One item of a request. In the request's arena; slices point into its body. */
struct push_item {
    struct push_request *request; /* NULL in a transaction or stream cycle */
    struct slice queue, partition;
    struct store_message message; /* its id is minted; its payload is from payload_seal() */
    enum push_status status;
    int64_t offset;           /* in a stream cycle: where it, or its original, is stored */
    struct push_item *leader; /* the request's first item of the same id and partition, the holder
                                 of its key, or NULL */
    struct push_link *link;   /* NULL unless it copies a stored message */
    struct timer_op *timer;   /* NULL unless it has a delay */
    struct push_key *key;     /* NULL unless it has a uniqueKey */
};

struct push_request {
    struct worker *w;
    struct request *r;
    struct push_item *items;
    size_t count, room; /* of items: used, allocated */
    struct push_group *groups;
    size_t group_count;
    struct push_gate gate;
    struct push_refusal refusal; /* the answer, unless a part of the request is stored */
    bool turned_back; /* SQL has told the fusion that a queue has a limit: items are left pending */
    void (*again)(struct push_request *push); /* stores those items */
    void (*rest)(
        struct push_request *push); /* if not NULL, it runs before any answer but a refusal */
    /* If not NULL, it runs before the answer, and returns true if it has more to store. */
    bool (*recheck)(struct push_request *push);
    bool spools;          /* its items go to the spool */
    bool counts_only;     /* the answer has no result for each item */
    bool maintenance;     /* all of it went to the spool */
    size_t unsettled;     /* items in a segment that is not settled yet */
    uint64_t deadline_ms; /* clock_mono_ms() */
    char failure[256];    /* text of the first failure, "" = none */
};

/* Bounds the memory of one request: 500 bytes an item with what grew before it. */
enum { PUSH_MAX_ITEMS = 100000 };

/* Where an item was sent. Outside the push route, `data` stands in for a payload and a missing one
 * is {}. */
enum push_origin {
    PUSH_ROUTE,
    PUSH_TRANSACTION,
    PUSH_SINK, /* `data` replaces a null payload too, a messageId is kept, and it may be a link */
};

/* The next two return 0, or the HTTP status of the refusal with a text that does not say which
 * item.
 */

/* Reads the item at the iterator, which must have one, and moves behind it. source: for a sink, the
 * partition that its link means by default. */
MUST_CHECK int push_item_parse(struct worker *w, struct request *r, struct json_iter *at,
                               enum push_origin origin, const struct uuid *source,
                               struct push_item *item, struct err *err);

/* Checks the item's queue and partition, and replaces the queue by its stored name. */
MUST_CHECK int push_item_address(struct request *r, struct push_item *item, struct err *err);

/* Gives the pending and delayed items for Default their partitions, if their queue has the option
 * spread. They must be identified. It does nothing while the worker's list is too old for the
 * request, so call it again after a push_gate that was `unspread`. */
void push_items_spread(const struct worker *w, struct request *r, struct push_item *items,
                       size_t count);

/* Checks and hashes the transaction id. An empty one becomes the text of the message id. */
MUST_CHECK bool push_item_identify(struct arena *arena, struct push_item *item, struct err *err);

/* key_guard_refuses() for each item. True: r was answered. */
MUST_CHECK bool push_items_lack_key(struct worker *w, struct request *r,
                                    const struct push_item *items, size_t count);

/* Answers a request whose items are all settled, or that has none. */
void push_answer(struct push_request *push);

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
                          .suspects = &w->suspects};
}

/* store_segment.message for an array of pointers to items. */
const struct store_message *push_items_message(const void *items, size_t i);

/* A segment for each group, in the arena. They borrow the groups' items. */
struct store_segment *push_groups_segments(struct arena *arena, const struct push_group *groups,
                                           size_t count);

/* Hands a group to the fusion: it becomes (part of) a segment of the partition's next flush, or,
 * when it is large, several that are stored one after the other. */
void push_fusion_add(struct worker *w, const struct push_group *group);

/* Settles an item; answers the request when it was the last one. PUSH_PENDING turns the item back:
 * the request goes to its `again` in place of the answer. */
void push_item_settle(struct push_item *item, enum push_status status);

#endif
