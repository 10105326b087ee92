/* The hash of a transaction id: XXH3 128-bit, seed 0, over the decoded UTF-8 bytes, canonical
 * big-endian (contract 1, section 1.4; seed "Ack internals"). */
#ifndef LOG_TXN_HASH_H
#define LOG_TXN_HASH_H

#include "base/slice.h"

#include <stdint.h>

#define TXN_HASH_SIZE 16

struct txn_hash {
    uint8_t bytes[TXN_HASH_SIZE];
};

struct txn_hash txn_hash_of(struct slice transaction_id);

/* Order by bytes; for qsort. */
int txn_hash_compare(const void *a, const void *b);

/* A message's share in a checksum of which id stands at which offset. The shares are added up. */
uint32_t txn_hash_at(const struct txn_hash *hash, int64_t offset);

/* A hash of the list that ignores its order. Repeats count. */
struct txn_hash txn_hash_fingerprint(const struct txn_hash *hashes, size_t count);

/* Whether a hash occurs twice. Sorts them. */
bool txn_hashes_repeat(struct txn_hash *hashes, size_t count);

#endif
