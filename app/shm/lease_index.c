/* A table without locks. The cursor decides the cell, so a busy cursor overwrites only its own past
 * leases and nothing needs deleting. Every cell holds a checksum of the lease's whole set, which
 * exposes lost and half-written cells. */
#include "shm/lease_index.h"

#include "base/table.h"
#include "shm/layout.h"

enum { LEASE_PROBES = 8 };

#define LOAD(field)         atomic_load_explicit(&(field), memory_order_relaxed)
#define STORE(field, value) atomic_store_explicit(&(field), (value), memory_order_relaxed)

static uint32_t tag_of(uint64_t key)
{
    return (uint32_t)key | 1;
}

static uint64_t checksum_of(uint64_t key, struct slice partitions)
{
    uint64_t sum = 0;
    for (size_t at = 0; at < partitions.n; at += sizeof(struct uuid))
        sum += table_hash((struct slice){(const char *)&key, sizeof key},
                          (struct slice){partitions.p + at, sizeof(struct uuid)});
    return sum;
}

uint64_t lease_index_key(struct slice lease_id, struct slice scope)
{
    return table_hash(lease_id, scope);
}

void lease_index_put(struct shm *shm, uint64_t key, struct slice group, struct slice partitions)
{
    struct lease_index *index = &shm->header->leases;
    uint64_t checksum = checksum_of(key, partitions), id[2];
    for (size_t at = 0; at < partitions.n; at += sizeof id) {
        size_t cell = table_hash((struct slice){partitions.p + at, sizeof id}, group) % LEASE_CELLS;
        for (int i = 0; i < LEASE_PROBES && LOAD(index->tags[cell]) == tag_of(key); i++)
            cell = (cell + 1) % LEASE_CELLS;
        memcpy(id, partitions.p + at, sizeof id);
        STORE(index->cells[cell].partition[0], id[0]);
        STORE(index->cells[cell].partition[1], id[1]);
        STORE(index->cells[cell].checksum, checksum);
        STORE(index->tags[cell], tag_of(key));
    }
}

bool lease_index_find(struct shm *shm, uint64_t key, struct buf *partitions)
{
    struct lease_index *index = &shm->header->leases;
    uint32_t tag = tag_of(key);
    uint64_t sum = 0;
    buf_clear(partitions);
    for (size_t cell = 0; cell < LEASE_CELLS; cell++) {
        if (LOAD(index->tags[cell]) != tag)
            continue;
        const uint64_t id[] = {LOAD(index->cells[cell].partition[0]),
                               LOAD(index->cells[cell].partition[1])};
        buf_put(partitions, id, sizeof id);
        sum += checksum_of(key, (struct slice){(const char *)id, sizeof id});
        if (sum == LOAD(index->cells[cell].checksum))
            return true;
    }
    /* The remains would spoil the checksum when the lease is put again. */
    for (size_t cell = 0; partitions->n > 0 && cell < LEASE_CELLS; cell++)
        if (LOAD(index->tags[cell]) == tag)
            STORE(index->tags[cell], 0);
    return false;
}
