/* Reads the `flow` of a pushed item. sql/functions/flows/README.md says what it does. */
#ifndef WORKER_FLOW_PARAMS_H
#define WORKER_FLOW_PARAMS_H

#include "fcgi/request.h"
#include "wire/json.h"
#include "worker/append/push_item.h"

/* item: with its partition and its uniqueKey. *json becomes the flow as SQL takes it and the answer
 * echoes it, in the request's arena. Returns 0, or the HTTP status of the refusal. */
[[nodiscard]] int flow_parse(struct request *r, struct json_value flow,
                             const struct push_item *item, struct slice *json, struct err *err);

/* Appends the member `flow` with a comma before it, if the item has one. */
void flow_write_echo(struct buf *out, const struct push_item *item);

/* Adds a warning if any item with a flow has the status PUSH_DUPLICATE, or repeats another item. */
void flow_warn_duplicates(struct request *r, const struct push_item *items, size_t count);

#endif
