/* The If-Match and If-None-Match headers of a write to one key. kv_write_v1 decides them. */
#ifndef WORKER_KV_CONDITION_H
#define WORKER_KV_CONDITION_H

#include "worker/kv/kv_ops.h"

/* Appends a header's tags as a JSON array for kv_tags_match_v1. False if it is malformed. */
[[nodiscard]] bool kv_condition_write_tags(struct slice list, struct buf *out);

/* Adds the request's conditions, if it has any, to its operations. Reads ignore them. `single`:
 * the path names the key. False: a header is malformed, or was sent with a batch. */
[[nodiscard]] bool kv_condition_apply(struct request *r, bool single, struct kv_ops *ops,
                                      struct refusal *refusal);

#endif
