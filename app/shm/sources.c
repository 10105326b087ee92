/* A few words in the keeper's slot, without a lock. */
#include "shm/sources.h"

#include "shm/layout.h"

static _Atomic uint64_t *sources_word(struct shm *shm, uint64_t queue)
{
    return &slot_cell(shm, slot_keeper(shm))->sources[queue / 64 % SOURCE_WORDS];
}

static uint64_t sources_bit(uint64_t queue)
{
    return UINT64_C(1) << queue % 64;
}

bool sources_add(struct shm *shm, uint64_t queue)
{
    return (atomic_fetch_or(sources_word(shm, queue), sources_bit(queue)) & sources_bit(queue)) ==
           0;
}

static bool sources_exist(struct shm *shm)
{
    for (size_t i = 0; i < SOURCE_WORDS; i++)
        if (atomic_load(&slot_cell(shm, slot_keeper(shm))->sources[i]) != 0)
            return true;
    return false;
}

static bool sources_have(struct shm *shm, uint64_t queue)
{
    return (atomic_load(sources_word(shm, queue)) & sources_bit(queue)) != 0;
}

bool sources_woken(struct shm *shm, const struct wake_record *records, size_t count)
{
    for (size_t i = 0; i < count; i++) {
        const struct wake_record *record = &records[i];
        if (record->queue != 0 ? sources_have(shm, record->queue)
                               : record->group == 0 && sources_exist(shm))
            return true;
    }
    return false;
}
