/* The hash of a transaction id, and the fingerprint of a set of them. */
#include "log/txn_hash.h"

#include <stdlib.h>
#define XXH_INLINE_ALL
#include <xxhash.h>

static struct txn_hash txn_hash_canonical(XXH128_hash_t h)
{
    struct txn_hash out;
    XXH128_canonical_t canonical;
    XXH128_canonicalFromHash(&canonical, h);
    memcpy(out.bytes, canonical.digest, sizeof out.bytes);
    return out;
}

struct txn_hash txn_hash_of(struct slice transaction_id)
{
    return txn_hash_canonical(
        XXH3_128bits(transaction_id.n > 0 ? transaction_id.p : "", transaction_id.n));
}

int txn_hash_compare(const void *a, const void *b)
{
    return memcmp(a, b, TXN_HASH_SIZE);
}

uint32_t txn_hash_at(const struct txn_hash *hash, int64_t offset)
{
    return (uint32_t)XXH3_64bits_withSeed(hash->bytes, sizeof hash->bytes, (uint64_t)offset);
}

/* A sum does not depend on the order, so nothing is sorted. */
struct txn_hash txn_hash_fingerprint(const struct txn_hash *hashes, size_t count)
{
    unsigned __int128 sum = 0;
    for (size_t i = 0; i < count; i++) {
        unsigned __int128 value;
        memcpy(&value, hashes[i].bytes, sizeof value);
        sum += value;
    }
    return txn_hash_canonical(XXH3_128bits_withSeed(&sum, sizeof sum, count));
}

bool txn_hashes_repeat(struct txn_hash *hashes, size_t count)
{
    if (count > 1)
        qsort(hashes, count, sizeof *hashes, txn_hash_compare);
    for (size_t i = 1; i < count; i++)
        if (txn_hash_compare(&hashes[i - 1], &hashes[i]) == 0)
            return true;
    return false;
}
