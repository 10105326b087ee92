/* The If-Match and If-None-Match headers of a write to one key. kv_write_v1 decides them. */
#ifndef WORKER_KV_CONDITION_H
#define WORKER_KV_CONDITION_H

#include "worker/kv/kv_ops.h"

/* Adds the request's conditions, if it has any, to its operations. Reads ignore them. `single`:
 * the path names the key. False: a header is malformed, or was sent with a batch. */
MUST_CHECK bool kv_condition_apply(struct request *r, bool single, struct kv_ops *ops,
                                   struct refusal *refusal);

#endif
