/* What a read of the feed asks for. */
#ifndef WORKER_FEED_QUERY_H
#define WORKER_FEED_QUERY_H

#include "where/where.h"
#include "worker/core/worker.h"

enum { FEED_FROM_NOW = 0, FEED_FROM_EARLIEST = 1 };

/* An empty list admits all. */
struct feed_names {
    struct slice *at;
    size_t count;
};

/* It lives in the request's arena, and does not point into the body. */
struct feed_query {
    int64_t from;                           /* a position, or FEED_FROM_NOW */
    struct slice previous_ts;               /* of the reader's last entry; empty = not stated */
    struct slice since, namespace;          /* empty = any */
    struct feed_names queues, shard_queues; /* patterns for SQL's `like` */
    struct feed_names partitions;
    struct where where;
    int64_t shard_count, shard_index; /* a count of 0 = no shards */
    int64_t max_records, max_bytes, wait_ms;
    uint64_t *wakers; /* the queues whose pushes may end a wait, for long_poll_run() */
    size_t waker_count;
};

/* Reads the request's body. Returns 0, or the status of a refusal with err. */
[[nodiscard]] int feed_query_read(struct request *r, struct feed_query *out, struct err *err);

#endif
