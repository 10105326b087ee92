/* A tenant has one cell for its rate, and one for each worker that holds polls of it. All lie in
 * one bucket. A cell whose value says nothing any more is free, so nothing is ever cleaned up. */
#include "shm/tenant_limits.h"

#include "shm/layout.h"

#define SECOND_NS UINT64_C(1000000000)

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

/* The value of a rate cell is the time at which the tenant's requests so far are paid for. */
bool tenant_take_request(struct shm *shm, uint64_t tenant, uint64_t per_second, uint64_t now_us)
{
    struct tenant_bucket *bucket = bucket_lock(shm, tenant);
    struct tenant_rate *own = NULL, *spare = NULL;
    uint64_t now = now_us * 1000, cost = SECOND_NS / per_second;
    for (struct tenant_rate *cell = bucket->rates; cell < bucket->rates + TENANT_CELLS; cell++) {
        if (cell->tenant == tenant)
            own = cell;
        else if (cell->paid_ns <= now)
            spare = cell;
    }
    if (own == NULL && spare != NULL) {
        own = spare;
        own->tenant = tenant;
    }
    uint64_t paid = own != NULL && own->paid_ns > now ? own->paid_ns : now;
    bool taken = own != NULL && paid + cost <= now + SECOND_NS;
    if (taken)
        own->paid_ns = paid + cost;
    shm_unlock(&bucket->lock);
    return taken;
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
