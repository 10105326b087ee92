/* The messages that a stream cycle sends to its sinks: reading, segments, results. */
#ifndef WORKER_STREAM_SINKS_H
#define WORKER_STREAM_SINKS_H

#include "worker/push/push_bind.h"

struct stream_sinks {
    size_t count;
    struct push_item *items; /* in the arena, as are: */
    struct push_group *segments;
    struct dedup_vouch *vouches; /* for the segments, of the last try */
    size_t segment_count;
};

/* push_items of a cycle, from a validated text; absent = none. Returns 0 or the HTTP status. */
MUST_CHECK int stream_sinks_parse(struct worker *w, struct json_value array, struct request *r,
                                  struct stream_sinks *out, struct err *err);

/* Makes the segments of what is not known to be a duplicate. */
void stream_sinks_group(struct stream_sinks *sinks, struct arena *arena);

/* Appends p_queues to p_verified_ids of streams_cycle_v1; then p_verified_at to p_tell. */
enum { SINK_PARAMS = 15 };
#define SINK_PARAM_TYPES                                                                           \
    PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_INT4_ARRAY, PG_BYTEA_ARRAY, PG_INT8_ARRAY, PG_BYTEA_ARRAY,    \
        PG_INT8_ARRAY, PG_UUID_ARRAY
#define SINK_LAST_TYPES DEDUP_TIMES_TYPES, DEDUP_SUSPECTS_TYPES, PG_INT4
void stream_sinks_bind(struct worker *w, struct stream_sinks *sinks, struct pg_params *params);
void stream_sinks_bind_last(const struct worker *w, const struct stream_sinks *sinks,
                            struct pg_params *params);

/* Columns of streams_cycle_v1's rows of segments. */
enum {
    SINK_ORDINAL,
    SINK_STATUS,
    SINK_DUP_INDEX,
    SINK_DUP_OFFSET,
    SINK_PARTITION_ID, /* from here on as for dedup_news_read() */
    SINK_BASE_OFFSET,
    SINK_COLUMNS = SINK_PARTITION_ID + DEDUP_NEWS_COLUMNS
};

/* Takes the duplicates that the rows name out; false when they name none. */
MUST_CHECK bool stream_sinks_duplicates(struct stream_sinks *sinks, const PGresult *r);

/* After the commit: offsets, what this host remembers, wake-ups. */
void stream_sinks_committed(struct worker *w, struct stream_sinks *sinks, const PGresult *r);

/* push_results. */
void stream_sinks_write(const struct stream_sinks *sinks, struct buf *out);

#endif
