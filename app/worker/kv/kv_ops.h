/* Key/value operations as a request brings them, for POST /api/v1/kv and for the rider of a
 * transaction: parsed here, judged by queen.kv_check_v1. */
#ifndef WORKER_KV_OPS_H
#define WORKER_KV_OPS_H

#include "pg/params.h"
#include "wire/json.h"
#include "worker/core/refusal.h"

/* An operation that deletes a key. In the arena. */
struct kv_deletion {
    size_t index;
    struct slice ns, key;
    struct audit *audit; /* NULL until kv_audit_open() */
};

struct kv_ops {
    size_t count;
    struct slice ops;          /* JSON array without the values; in the arena */
    struct json_value *values; /* spans of the request; JSON_ABSENT = none */
    bool writes;               /* some operation is no read */
    bool grows;                /* some operation stores a value */
    uint64_t *marks;           /* for group commit: a hash of each operation's namespace and key */
    bool unmarked;             /* some operation is not about a single key */
    struct kv_deletion *deletions;
    size_t deletion_count;
};

/* array: of operations, from a validated text. max: most operations. */
[[nodiscard]] bool kv_ops_parse(struct json_value array, size_t max, struct arena *arena,
                                struct kv_ops *out, struct refusal *refusal);

/* The operations of several requests as one list, for kv_ops_bind(). */
struct kv_ops kv_ops_merge(const struct kv_ops *const *parts, size_t count, struct arena *arena);

/* Appends two parameters, p_ops (PG_TEXT, to be cast to jsonb) and p_values (PG_TEXT_ARRAY). */
void kv_ops_bind(const struct kv_ops *ops, struct pg_params *params);

/* A precondition that has failed. The slices are JSON, and borrowed from the detail. */
struct kv_lost {
    int64_t index;
    struct slice reason, version, value;
};

/* Reads the detail of kv_apply_v1's refusal. */
struct kv_lost kv_lost_read(struct slice detail);
/* Appends the members that describe it to an answer, each after a comma. */
void kv_lost_write(const struct kv_lost *lost, struct buf *body);

#endif
