/* The audit records of deleted keys, for the key/value routes and for transactions. */
#ifndef WORKER_KV_AUDIT_H
#define WORKER_KV_AUDIT_H

#include "worker/access/audit.h"
#include "worker/kv/kv_ops.h"

/* Opens a record for each of ops->deletions. `pg` is the call that will run them. */
void kv_audit_open(struct kv_ops *ops, struct request *r, const struct pg_call *pg);

/* After the commit: logs the deletion if its result from kv_apply_v1 says that the key existed. */
void kv_audit_result(const struct kv_deletion *deletion, struct slice result);

#endif
