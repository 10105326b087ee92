/* The queue options spread and leaseScope: which partition takes a message for Default.
 * spread_partition_v1 has the same rule, for timers and schedules. */
#ifndef LOG_SPREAD_H
#define LOG_SPREAD_H

#include "base/arena.h"
#include "log/txn_hash.h"

#define DEFAULT_PARTITION "Default"
#define JOB_PARTITION     "__QUEEN_JOBS__"

enum { SPREAD_JOBS = -1 }; /* as in spread_in_effect_v1 */

/* The name that clients know a partition by. */
struct slice partition_label(struct slice partition);

/* Returns the partition itself, unless it is Default and spread is not 0. A new name is in the
 * arena. */
struct slice spread_partition(struct arena *arena, struct slice partition, int64_t spread,
                              const struct txn_hash *hash);

#endif
