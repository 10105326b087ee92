/* A process of a later build, for reload_upgrade.test.mjs. It raises the last counter of its
 * counters.def, prints the host's sum, and leaves its slot for another process to free. */
#include "shm/slots.h"

#include <inttypes.h>
#include <stdio.h>

static _Atomic uint64_t *last_counter(struct slot_counters *counters)
{
    return (_Atomic uint64_t *)(void *)(counters + 1) - 1;
}

int main(void)
{
    struct settings settings;
    struct err err;
    struct shm *shm;
    struct slot slot;
    struct slot_counters sum;
    if (!settings_load(&settings, &err) || !shm_attach(&settings, &shm, &err) ||
        !slot_claim(shm, SLOT_WORKER, &slot, &err)) {
        (void)fprintf(stderr, "%s\n", err.text);
        return 1;
    }
    slot_count(last_counter(slot.counters), 1);
    slot_counters_sum(shm, &sum);
    (void)printf("%" PRIu64, atomic_load(last_counter(&sum)));
    return 0;
}
