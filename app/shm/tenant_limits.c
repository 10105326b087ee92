/* A tenant has one cell for each worker that holds polls of it. All lie in one bucket. A cell
 * without polls is free, so nothing is ever cleaned up. */
#include "shm/tenant_limits.h"

#include "shm/layout.h"

void tenant_limits_init(struct shm *shm)
{
    for (size_t i = 0; i < TENANT_BUCKETS; i++)
        shm_lock_init(&shm->header->tenants[i].lock);
}

/* A process that dies in here leaves at most one cell half written, and that one is free. */
static struct tenant_bucket *bucket_lock(struct shm *shm, uint64_t tenant)
{
    struct tenant_bucket *bucket = &shm->header->tenants[tenant % TENANT_BUCKETS];
    enum shm_lock_result ignored = shm_lock(&bucket->lock);
    (void)ignored;
    return bucket;
}

static bool polls_are_of(const struct tenant_polls *cell, const struct slot *slot, uint64_t tenant)
{
    return cell->count > 0 && cell->tenant == tenant && cell->generation == slot->generation;
}

bool tenant_add_poll(const struct slot *slot, uint64_t tenant, uint64_t limit)
{
    struct tenant_bucket *bucket = bucket_lock(slot->shm, tenant);
    struct tenant_polls *own = NULL, *spare = NULL;
    uint64_t total = 0;
    for (struct tenant_polls *cell = bucket->polls; cell < bucket->polls + TENANT_CELLS; cell++) {
        if (cell->count > 0 && slot_generation(slot->shm, cell->slot) != cell->generation)
            cell->count = 0;
        if (cell->count == 0)
            spare = cell;
        else if (cell->tenant == tenant)
            total += cell->count;
        if (polls_are_of(cell, slot, tenant))
            own = cell;
    }
    if (own == NULL && spare != NULL) {
        own = spare;
        *own = (struct tenant_polls){
            .tenant = tenant, .slot = slot->index, .generation = slot->generation};
    }
    bool added = own != NULL && total < limit;
    if (added)
        own->count++;
    shm_unlock(&bucket->lock);
    return added;
}

void tenant_remove_poll(const struct slot *slot, uint64_t tenant)
{
    struct tenant_bucket *bucket = bucket_lock(slot->shm, tenant);
    for (struct tenant_polls *cell = bucket->polls; cell < bucket->polls + TENANT_CELLS; cell++)
        cell->count -= polls_are_of(cell, slot, tenant);
    shm_unlock(&bucket->lock);
}
