/* The verdicts on large messages that this keeper may have to claim again. That claim goes on from
 * them. Losing an entry only repeats work. */
#ifndef KEEPER_READER_VERDICTS_H
#define KEEPER_READER_VERDICTS_H

#include "base/uuid.h"
#include "where/where.h"

struct verdicts_key {
    int64_t group_id; /* of the place */
    uint64_t condition_hash;
    struct uuid partition_id, message_id;
    int64_t offset;
};

/* Zero-initialise to start. */
struct reader_verdicts {
    struct verdicts_entry *entries;
    size_t count;
};

/* Removes and returns the verdicts on a message; they are empty if it has none. */
struct where_verdicts reader_verdicts_take(struct reader_verdicts *all,
                                           const struct verdicts_key *key);

/* Call it after reader_verdicts_take() with the same key. */
void reader_verdicts_keep(struct reader_verdicts *all, const struct verdicts_key *key,
                          struct where_verdicts verdicts);

void reader_verdicts_free(struct reader_verdicts *all);

#endif
