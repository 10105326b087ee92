/* The SequenceNumber of a message in a FIFO queue. */
#ifndef WORKER_SQS_SEQUENCE_H
#define WORKER_SQS_SEQUENCE_H

#include "base/arena.h"

#include <inttypes.h>
#include <stdio.h>

/* Returns 35 digits in the arena. The time comes first: it never falls within a partition, and
 * offsets begin again after an idle partition was deleted. */
static inline struct slice sqs_sequence(struct arena *arena, int64_t created_us, int64_t offset)
{
    char digits[48];
    (void)snprintf(digits, sizeof digits, "%" PRId64 "%019" PRId64, created_us, offset);
    return arena_copy(arena, slice_of(digits));
}

#endif
