/* Turns: a table of cells without locks. */
#include "shm/turn.h"

#include "shm/layout.h"

static struct turn_cell *turn_cell(const struct shm *shm, uint64_t partition)
{
    return &shm->turns[partition % TURN_CELLS];
}

static uint64_t slot_bit(const struct slot *slot)
{
    return UINT64_C(1) << slot->index % 64;
}

bool turn_begin(struct shm *shm, uint64_t partition, const struct slot *slot)
{
    struct turn_cell *cell = turn_cell(shm, partition);
    uint32_t me = slot->index + 1, owner = 0;
    if (atomic_compare_exchange_strong(&cell->owner, &owner, me) || owner == me)
        return true;
    atomic_fetch_or(&cell->waiting, slot_bit(slot));
    /* The owner may have ended its turn before it could see that bit. */
    owner = 0;
    return atomic_compare_exchange_strong(&cell->owner, &owner, me);
}

void turn_seize(struct shm *shm, uint64_t partition, const struct slot *slot)
{
    atomic_store(&turn_cell(shm, partition)->owner, slot->index + 1);
}

uint64_t turn_end(struct shm *shm, uint64_t partition, const struct slot *slot)
{
    struct turn_cell *cell = turn_cell(shm, partition);
    uint32_t me = slot->index + 1;
    if (!atomic_compare_exchange_strong(&cell->owner, &me, 0))
        return 0; /* it was taken over */
    uint64_t others = atomic_exchange(&cell->waiting, 0) & ~slot_bit(slot);
    if (others != 0)
        atomic_fetch_or(&cell->waiting, slot_bit(slot));
    return others;
}

bool turn_alternates(struct shm *shm, unsigned kind, const struct slot *slot)
{
    uint32_t me = slot->index + 1, last = atomic_exchange(&turn_cell(shm, kind)->last, me);
    return last != 0 && last != me;
}
