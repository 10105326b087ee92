/* Turns the segments that feed_page_v1 returns into the entries of an answer. */
#ifndef WORKER_FEED_PAGE_H
#define WORKER_FEED_PAGE_H

#include "pg/result.h"
#include "worker/feed/feed_query.h"

#define FEED_PAGE_COLUMNS "position, ts, queue, partition, partition_id, base_offset, blob"

struct feed_page {
    int64_t records;
    int64_t upto;        /* the last position that the page covers */
    int64_t resolved_us; /* no later position has a time up to this one */
};

/* Appends the matching messages of whole positions, with commas between them, until the query's
 * limits are reached. False with err at a message that cannot be read. */
[[nodiscard]] bool feed_page_write(struct worker *w, const struct feed_query *query,
                                   const PGresult *rows, struct feed_page *page, struct buf *body,
                                   struct err *err);

/* Appends the names of the queues that may have lost messages up to the page's end, with commas
 * between them. Returns their number. */
int feed_page_write_losses(const PGresult *rows, const struct feed_page *page, struct buf *body);

#endif
