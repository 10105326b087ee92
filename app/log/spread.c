/* Chooses a partition by the last four bytes of the hash of a transaction id. */
#include "log/spread.h"

#include <stdio.h>

struct slice partition_label(struct slice partition)
{
    return slice_is(partition, JOB_PARTITION) ? SLICE_LITERAL(DEFAULT_PARTITION) : partition;
}

struct slice spread_partition(struct arena *arena, struct slice partition, int64_t spread,
                              const struct txn_hash *hash)
{
    if (spread == 0 || !slice_is(partition, DEFAULT_PARTITION))
        return partition;
    if (spread == SPREAD_JOBS)
        return SLICE_LITERAL(JOB_PARTITION);
    int64_t number = 0;
    for (size_t i = TXN_HASH_SIZE - 4; i < TXN_HASH_SIZE; i++)
        number = number * 256 + hash->bytes[i];
    char name[sizeof DEFAULT_PARTITION "-4294967295"];
    int length = snprintf(name, sizeof name, DEFAULT_PARTITION "-%u", (unsigned)(number % spread));
    return arena_copy(arena, (struct slice){name, (size_t)length});
}
