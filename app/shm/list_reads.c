/* Two words in each worker's slot, without a lock. */
#include "shm/list_reads.h"

#include "shm/layout.h"

void list_reads_record(const struct slot *slot, uint64_t asked_ms)
{
    atomic_store(&slot_cell(slot->shm, slot->index)->lists_asked_ms, asked_ms);
}

bool list_reads_follow(struct shm *shm, uint64_t time_ms)
{
    for (uint32_t i = 0; i < shm->worker_slots; i++) {
        const struct slot_cell *cell = slot_cell(shm, i);
        if (atomic_load(&cell->kind) != SLOT_FREE && atomic_load(&cell->lists_asked_ms) <= time_ms)
            return false;
    }
    return true;
}

void list_reads_record_obeyed(const struct slot *slot, uint64_t asked_ms)
{
    atomic_store(&slot_cell(slot->shm, slot->index)->suspensions_obeyed_ms, asked_ms);
}

bool list_reads_are_obeyed(struct shm *shm, uint64_t time_ms)
{
    for (uint32_t i = 0; i < shm->worker_slots; i++) {
        const struct slot_cell *cell = slot_cell(shm, i);
        if (atomic_load(&cell->kind) != SLOT_FREE &&
            atomic_load(&cell->suspensions_obeyed_ms) <= time_ms)
            return false;
    }
    return true;
}
