/* The messages that a stream cycle sends to its sinks: reading, segments, results. */
#ifndef WORKER_STREAM_SINKS_H
#define WORKER_STREAM_SINKS_H

#include "wire/json.h"
#include "worker/append/push_prepare.h"

struct stream_sinks {
    size_t count;
    struct push_item *items; /* in the arena, as are: */
    struct push_group *groups;
    struct store_segment *segments; /* one for each group */
    size_t segment_count;
    struct push_links links;
};

/* push_items of a cycle, from a validated text; absent = none. source: the cycle's partition.
 * Returns 0 or the HTTP status. */
[[nodiscard]] int stream_sinks_parse(struct worker *w, struct json_value array, struct request *r,
                                     const struct uuid *source, struct stream_sinks *out,
                                     struct err *err);

/* Makes the segments of what is not known to be a duplicate. The links must have been read. */
void stream_sinks_group(struct stream_sinks *sinks, struct arena *arena);

/* In the results below, every row but the last is that of a segment. */

/* Takes the duplicates that the rows name out; false when they name none. */
[[nodiscard]] bool stream_sinks_duplicates(struct stream_sinks *sinks, const PGresult *r);

/* After the commit: offsets, what this host remembers, wake-ups.
 * retry: an earlier try may have committed instead, so the dedup index learns nothing. */
void stream_sinks_committed(struct worker *w, struct stream_sinks *sinks, const PGresult *r,
                            bool retry);

/* push_results. */
void stream_sinks_write(const struct stream_sinks *sinks, struct buf *out);

#endif
