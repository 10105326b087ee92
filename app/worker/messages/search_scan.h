/* Looks through the segments and dead letters that search_step_v1 returns, and moves the cursor as
 * far as it has come. */
#ifndef WORKER_SEARCH_SCAN_H
#define WORKER_SEARCH_SCAN_H

#include "pg/result.h"
#include "worker/messages/search_criteria.h"
#include "worker/messages/search_cursor.h"

enum {
    SEARCH_STEP_BYTES = 4 << 20, /* of unpacked messages; one larger segment is a step of its own */
    SEARCH_MAX_HITS = 100,       /* in one answer */
};

/* The columns that search_scan_rows() reads. */
#define SEARCH_SCAN_SQL                                                                            \
    "round, queue_id, partition, below, passed, base_offset, queue, partition_id, created_at,"     \
    " in_log, blob, message_id, transaction_id, is_replay, payload_expired"

struct search_hit {
    struct uuid partition_id; /* zero for a timer, which has no groups */
    int64_t offset, created_us;
    struct slice members; /* of its JSON object, without the groups */
};

/* One step. The caller sets the members up to `limit`, and zeroes the others. */
struct search_scan {
    struct worker *w;
    struct arena *arena; /* holds the hits and the cursor's names */
    struct search_criteria criteria;
    struct search_cursor cursor;
    size_t limit; /* hits, from 1 to SEARCH_MAX_HITS */
    struct search_hit hits[SEARCH_MAX_HITS];
    size_t hit_count, hit_bytes, unpacked_bytes;
    int32_t timer_rows; /* how many of the step's rows the timers have taken */
    int timers_left;    /* that were fetched, but not searched */
};

void search_scan_rows(struct search_scan *scan, const PGresult *r);

/* Whether the step may open another source. */
bool search_scan_can_continue(const struct search_scan *scan);

/* Counts a message, and returns whether it is a hit. `frame` is NULL if it cannot be read. */
bool search_scan_judge(struct search_scan *scan, const struct frame *frame);

/* Adds a hit with these first members and the message's content. Frees `members`. */
void search_scan_keep(struct search_scan *scan, struct search_hit hit, const struct frame *frame,
                      struct buf *members);

#endif
