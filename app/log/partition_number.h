/* A partition's id as a number, which is all that the binary answer of a pop has room for.
 *
 * partition_id_new_v1 makes version 4 UUIDs with 62 random bits, whose last seven bytes repeat the
 * first seven. The number is those bits plus 2^62, so each form gives the other without a look-up.
 * Job partitions and those of 1.x have no number. */
#ifndef LOG_PARTITION_NUMBER_H
#define LOG_PARTITION_NUMBER_H

#include "base/uuid.h"

/* 0 if the partition has none. */
uint64_t partition_number_of(const struct uuid *id);

/* Reads a client's partitionId: a UUID, or such a number in decimal. */
[[nodiscard]] bool partition_id_read(struct slice text, struct uuid *id);

#endif
