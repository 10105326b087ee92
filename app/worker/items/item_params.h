/* Reads items from the bodies of pushes, transactions and stream cycles. JSON and binary items
 * follow the same rules. A function returns 0, or the HTTP status of the refusal. */
#ifndef WORKER_ITEM_PARAMS_H
#define WORKER_ITEM_PARAMS_H

#include "wire/binary_body.h"
#include "wire/json.h"
#include "worker/append/push_item.h"

/* Where an item was sent. Outside the push route, `data` stands in for a payload and a missing one
 * is {}. */
enum push_origin {
    PUSH_ROUTE,
    PUSH_TRANSACTION,
    PUSH_SINK, /* `data` replaces a null payload too, a messageId is kept, and it may be a link */
};

/* Reads the item at the iterator, which must have one, and moves behind it. source: for a sink, the
 * partition that its link means by default. The error does not say which item it is. */
[[nodiscard]] int push_item_parse(struct worker *w, struct request *r, struct json_iter *at,
                                  enum push_origin origin, const struct uuid *source,
                                  struct push_item *item, struct err *err);

/* Reads a link's source into a new item->link. default_partition: NULL = the source must name one.
 */
[[nodiscard]] int push_link_parse(struct request *r, struct json_value source,
                                  const struct uuid *default_partition, struct push_item *item,
                                  struct err *err);

/* Takes the key from the member uniqueKey, or else from the header queen-unique-key. */
void push_key_read(struct arena *arena, struct json_value key, struct json_value headers,
                   struct push_item *item);

/* The members of an item that state its condition. */
struct push_condition_members {
    struct json_value expected_offset, expected_id, partition_id, previous_ts;
};

/* Reads them for an item whose delay has been read. */
[[nodiscard]] bool push_condition_read(struct arena *arena,
                                       const struct push_condition_members *members,
                                       struct push_item *item, struct err *err);

/* In the request's arena. */
struct push_binary {
    bool counts_only;
    struct slice head; /* a transaction's JSON */
    struct push_item *items;
    size_t count;
};

/* Admission has taken the request back; see admission_expand(). The request may have ended. */
enum { PUSH_BINARY_WAITS = -1 };

/* Reads the request's body, which must be a binary one. It may also return PUSH_BINARY_WAITS. After
 * 429, the caller answers as for any overload. */
[[nodiscard]] int push_binary_read(struct worker *w, struct request *r, struct push_binary *out,
                                   struct err *err);

#endif
