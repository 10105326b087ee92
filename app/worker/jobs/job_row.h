/* A job as job_get_v1 and job_page_v1 return it, and as the routes show it. */
#ifndef WORKER_JOB_ROW_H
#define WORKER_JOB_ROW_H

#include "pg/result.h"
#include "worker/core/observe.h"

/* A statement selects these columns first. The first three are the job's place. */
#define JOB_ROW_SQL                                                                                \
    "source, id, number, status, partition, partition_id, \"offset\", created_at, blob, index,"    \
    " message_id, txn, payload"
enum {
    JOB_SOURCE,
    JOB_ID,
    JOB_NUMBER,
    JOB_STATUS,
    JOB_PARTITION,
    JOB_PARTITION_ID,
    JOB_OFFSET,
    JOB_CREATED_AT,
    JOB_BLOB,
    JOB_INDEX,
    JOB_MESSAGE_ID,
    JOB_TXN,
    JOB_PAYLOAD,
    JOB_COLUMNS
};

/* Writes the job's members, without braces. `segment` starts zeroed, and carries the open segment
 * from one row to the next. */
void job_row_write(struct worker *w, const PGresult *r, int row, struct segment_iter *segment,
                   struct buf *body);

enum { JOB_PAGE_DEFAULT_LIMIT = 50 };

/* Writes the member "jobs" from the row `first` on. Returns the last row that it wrote if more jobs
 * follow, and otherwise -1. */
int job_row_write_page(struct worker *w, const PGresult *r, int first, struct buf *body);

/* Reads the frame at `index` of a segment. An empty blob stands for the one in `segment`.
 * `place` is for the log, if the segment is damaged. */
[[nodiscard]] bool job_row_find_frame(struct worker *w, struct slice blob, int32_t index,
                                      struct observed_segment place, struct segment_iter *segment,
                                      struct frame *frame);

/* Writes a stored progress or result as the member `name`, and `name`Error if it cannot be
 * decrypted. */
void job_row_write_stored(struct worker *w, const char *name, struct slice stored,
                          struct buf *body);

#endif
