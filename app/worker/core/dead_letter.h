/* A message on its way into the dead-letter queue. Only a worker can open a segment, so it reads
 * the message and passes a copy to SQL. Each caller has its own statement and moves the cursor. */
#ifndef WORKER_DEAD_LETTER_H
#define WORKER_DEAD_LETTER_H

#include "worker/core/worker.h"

/* The slices belong to the caller's arena. A message that is gone or damaged is filed without id
 * and payload, so that it is not redelivered for ever. */
struct dead_letter {
    struct uuid partition_id;
    struct slice group, reason;
    int64_t offset;
    struct slice transaction_id; /* if unreadable, the id that an ack gave it, or p = NULL */
    bool readable;               /* the two fields below are set */
    struct uuid message_id;
    struct slice payload; /* as stored */
};

void dead_letter_copy(struct dead_letter *letter, struct arena *arena, const struct frame *frame);

/* Copies the message at letter->offset from the segment that starts at base_offset. Logs an error
 * and changes nothing if the segment is damaged. */
void dead_letter_read(struct dead_letter *letter, struct worker *w, struct arena *arena,
                      struct slice blob, int64_t base_offset);

/* The same for consecutive rows of job_segments_v1, in which an empty blob means the segment
 * before. `segment` keeps that open. */
void dead_letter_read_next(struct dead_letter *letter, struct worker *w, struct arena *arena,
                           struct segment_iter *segment, struct slice blob, int64_t base_offset);

/* Binds these parameters: partition, group, offset, message id, transaction id, payload, reason. */
void dead_letter_bind(const struct dead_letter *letter, struct pg_params *params);
#define DEAD_LETTER_TYPES PG_UUID, PG_TEXT, PG_INT8, PG_UUID, PG_BYTEA, PG_BYTEA, PG_TEXT

/* After the commit: counts so many dead letters and logs one line. r may be NULL. */
void dead_letter_filed(const struct dead_letter *letter, uint64_t count, struct worker *w,
                       struct request *r);

#endif
