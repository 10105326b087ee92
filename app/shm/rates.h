/* The budgets of tenants' requests and of tokens' messages, shared by all workers of the host. */
#ifndef SHM_RATES_H
#define SHM_RATES_H

#include "shm/shm.h"
#include "wire/rate.h"

/* A secret for the hash of a name that a client can choose, so that it cannot aim at another's. */
uint64_t rates_salt(const struct shm *shm);

/* Takes `amount`, which is at most rate.count, from the budget with this hash. One that was idle
 * has a whole period's worth. Returns 0, or else takes nothing and returns the microseconds until
 * it would have enough. */
[[nodiscard]] uint64_t rates_take(struct shm *shm, uint64_t key, struct rate rate, uint64_t amount,
                                  uint64_t now_us);

#endif
