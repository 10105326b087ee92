/* Checks key/value operations against a request's grants. */
#ifndef WORKER_KV_GRANTS_H
#define WORKER_KV_GRANTS_H

#include "worker/kv/kv_ops.h"

/* False: answer 403 with err. */
[[nodiscard]] bool kv_grants_allow(struct request *r, const struct kv_ops *ops, struct err *err);

#endif
