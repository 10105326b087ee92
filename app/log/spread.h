/* The queue option spread: which partition takes a message for the partition Default.
 * spread_partition_v1 has the same rule, for timers and schedules. */
#ifndef LOG_SPREAD_H
#define LOG_SPREAD_H

#include "base/arena.h"
#include "log/txn_hash.h"

#define DEFAULT_PARTITION "Default"

/* Returns the partition itself, unless it is Default and spread is above 0. A new name is in the
 * arena. */
struct slice spread_partition(struct arena *arena, struct slice partition, int64_t spread,
                              const struct txn_hash *hash);

#endif
