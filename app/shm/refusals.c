/* The counts of refusals. */
#include "shm/refusals.h"

#include "shm/layout.h"

const char *const request_class_names[REQUEST_CLASSES] = {
    [CLASS_SETTLING] = "settling",
    [CLASS_PRODUCING] = "producing",
    [CLASS_WAITING] = "waiting",
    [CLASS_REPORTING] = "reporting",
};

const char *const refusal_reason_names[REFUSAL_REASONS] = {
    [REFUSED_FRONT] = "front",
    [REFUSED_BACKLOG] = "backlog",
    [REFUSED_MEMORY] = "memory",
    [REFUSED_TENANT_RATE] = "tenant_rate",
    [REFUSED_TENANT_POLLS] = "tenant_polls",
    [REFUSED_QUEUE_FULL] = "queue_full",
    [REFUSED_STORAGE_FULL] = "storage_full",
    [REFUSED_CLIENT_LEFT] = "client_left",
    [REFUSED_CLIENT_RATE] = "client_rate",
};

void refusals_add(struct shm *shm, enum request_class kind, enum refusal_reason reason)
{
    atomic_fetch_add(&shm->header->refusals[kind][reason], 1);
}

uint64_t refusals_count(const struct shm *shm, enum request_class kind, enum refusal_reason reason)
{
    return atomic_load(&shm->header->refusals[kind][reason]);
}

size_t refusals_vote(struct shm *shm, uint64_t subject)
{
    const uint64_t votes = UINT16_MAX; /* the low bits of a cell; the rest are the subject's */
    _Atomic uint64_t *cell = &shm->header->refusal_votes[subject % REFUSAL_VOTE_CELLS];
    uint64_t before = atomic_load(cell), after;
    do
        after = (((before ^ subject) & ~votes) == 0 ? before : subject & ~votes) + 1;
    while (!atomic_compare_exchange_weak(cell, &before, after));
    return (size_t)(after & votes);
}
