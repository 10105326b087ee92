/* A leased batch ends before a repeated transaction id, so that an ack's id names one message. SQL
 * leases without reading ids, so the worker finds the repeat and shortens the lease. */
#ifndef WORKER_POP_CUT_H
#define WORKER_POP_CUT_H

#include "log/txn_hash.h"
#include "worker/pop/pop.h"

/* The ids of one partition's batch. */
struct pop_ids {
    struct buf hashes; /* struct txn_hash, in the order of delivery */
    struct buf slots;  /* uint32_t: a place in hashes, from 1. Empty if repeats are allowed. */
    uint64_t salt;
};

/* Starts a batch of up to `most` messages whose ids must differ. With 0 they need not. */
void pop_ids_reset(struct pop_ids *ids, size_t most, const struct uuid *lease);
/* False: the batch has this id already. */
bool pop_ids_add(struct pop_ids *ids, struct slice transaction_id);
void pop_ids_free(struct pop_ids *ids);

static inline size_t pop_ids_count(const struct pop_ids *ids)
{
    return ids->hashes.n / sizeof(struct txn_hash);
}

struct pop_cut {
    struct uuid partition;
    int64_t end; /* the last offset that stays leased */
    int row;     /* the partition's first in the claim */
};

/* Shortens the leases, and then answers the client with `result`. The caller frees the call.
 * cuts: struct pop_cut. It takes ownership of `leases`, which it hands back if that fails. */
void pop_cut_send(const struct pop_call *call, struct slice cuts, struct pop_return *leases,
                  const struct pop_result *result);

#endif
