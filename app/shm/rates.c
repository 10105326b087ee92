/* A budget is one cell, which holds the time at which all that it gave so far is paid for. A new
 * budget replaces the one of its bucket that owes least, so nothing is ever cleaned up, and a crowd
 * of others cannot lock a caller out. */
#include "shm/rates.h"

#include "shm/layout.h"

#include <stdlib.h>

enum { NS_PER_US = 1000, NS_PER_S = 1000000000 };

uint64_t rates_salt(const struct shm *shm)
{
    return shm->header->rate_salt;
}

void rates_init(struct shm *shm)
{
    arc4random_buf(&shm->header->rate_salt, sizeof shm->header->rate_salt);
    for (size_t i = 0; i < RATE_BUCKETS; i++)
        shm_lock_init(&shm->header->rates[i].lock);
}

static struct rate_cell *bucket_find(struct rate_bucket *bucket, uint64_t key)
{
    struct rate_cell *least = bucket->cells;
    for (struct rate_cell *cell = bucket->cells; cell < bucket->cells + RATE_CELLS; cell++) {
        if (cell->key == key)
            return cell;
        if (cell->paid_ns < least->paid_ns)
            least = cell;
    }
    *least = (struct rate_cell){.key = key};
    return least;
}

/* A process that dies in here leaves at worst one budget with the debt of the one that it replaced,
 * so a bucket needs no repair. */
uint64_t rates_take(struct shm *shm, uint64_t key, struct rate rate, uint64_t amount,
                    uint64_t now_us)
{
    uint64_t now = now_us * NS_PER_US, period = (uint64_t)rate.seconds * NS_PER_S;
    uint64_t cost = period / (uint64_t)rate.count * amount;
    struct rate_bucket *bucket = &shm->header->rates[key % RATE_BUCKETS];
    enum shm_lock_result ignored = shm_lock(&bucket->lock);
    (void)ignored;
    struct rate_cell *cell = bucket_find(bucket, key);
    uint64_t paid = (cell->paid_ns > now ? cell->paid_ns : now) + cost;
    bool fits = paid <= now + period;
    if (fits)
        cell->paid_ns = paid;
    shm_unlock(&bucket->lock);
    return fits ? 0 : (paid - now - period + NS_PER_US - 1) / NS_PER_US;
}
