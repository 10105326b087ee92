/* Process slots: claim, release, reclaim of dead owners, and the counters. */
#include "shm/slots.h"

#include "base/clock.h"
#include "base/logger.h"
#include "shm/fifo.h"
#include "shm/layout.h"
#include "shm/process.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdio.h>
#include <string.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <unistd.h>

void slots_init(struct shm *shm)
{
    struct slot_table *t = shm->slots;
    shm_lock_init(&t->lock);
    /* Not from 1: a verdict meant for a process of a removed segment must not fit one of this. */
    if (getrandom(&t->next_generation, sizeof t->next_generation, 0) !=
        (ssize_t)sizeof t->next_generation)
        die("getrandom: %s", strerror(errno));
    t->next_generation |= 1u;
}

static uint32_t slot_count_all(const struct shm *shm)
{
    return shm->worker_slots + SHM_SPECIAL_SLOTS;
}

static uint64_t counter_read(const _Atomic uint64_t *counter)
{
    return atomic_load_explicit(counter, memory_order_relaxed);
}

/* A cell may hold the counters of a newer build, so these are handled by index. */
static _Atomic uint64_t *counters_of(struct slot_cell *cell)
{
    return (_Atomic uint64_t *)(void *)((char *)cell + offsetof(struct slot_cell, counters));
}

static void counters_clear(const struct shm *shm, struct slot_cell *cell)
{
    size_t count = (shm->cell_size - offsetof(struct slot_cell, counters)) / sizeof(uint64_t);
    for (size_t i = 0; i < count; i++)
        atomic_store_explicit(&counters_of(cell)[i], 0, memory_order_relaxed);
}

/* Second half of a fold: the valid total holds the slot's counters, now the slot is emptied.
 * Repeating it is harmless; until `fold` is stored again nobody may claim the slot. */
static void slot_fold_finish(const struct shm *shm)
{
    struct slot_table *t = shm->slots;
    uint32_t fold = atomic_load(&t->fold);
    if (fold >> 1 == 0)
        return;
    struct slot_cell *cell = slot_cell(shm, (fold >> 1) - 1);
    counters_clear(shm, cell);
    atomic_store(&cell->kind, SLOT_FREE);
    atomic_store(&t->fold, fold & 1u);
}

/* Adds the slot's counters to the total, exactly once even if this process dies anywhere in
 * between: the one store of `fold` is the moment at which they change sides. */
static void slot_fold(const struct shm *shm, uint32_t index)
{
    struct slot_table *t = shm->slots;
    uint32_t valid = atomic_load(&t->fold) & 1u;
    const _Atomic uint64_t *old = slot_total(shm, valid), *add = counters_of(slot_cell(shm, index));
    _Atomic uint64_t *sum = slot_total(shm, 1u - valid);
    for (size_t i = 0; i < shm->counter_room; i++) /* nobody reads the total of a gauge */
        atomic_store_explicit(&sum[i], counter_read(&old[i]) + counter_read(&add[i]),
                              memory_order_relaxed);
    atomic_store(&t->fold, (index + 1) << 1 | (1u - valid));
    slot_fold_finish(shm);
}

static struct slot_table *slots_enter(struct shm *shm)
{
    struct slot_table *t = shm->slots;
    /* Whatever the dead holder was at, only a begun fold leaves anything to do. */
    if (shm_lock(&t->lock) == SHM_OWNER_DIED)
        slot_fold_finish(shm);
    return t;
}

static size_t slots_sweep_locked(struct shm *shm)
{
    size_t freed = 0;
    for (uint32_t i = 0; i < slot_count_all(shm); i++) {
        struct slot_cell *cell = slot_cell(shm, i);
        if (atomic_load(&cell->kind) != SLOT_FREE &&
            !process_alive(atomic_load(&cell->pid), atomic_load(&cell->start_time))) {
            slot_fold(shm, i);
            freed++;
        }
    }
    return freed;
}

static bool slot_refuse(const struct shm *shm, enum slot_kind kind, struct err *err)
{
    if (kind == SLOT_WORKER)
        return err_set(err, "all %" PRIu32 " worker slots are taken (QUEEN_WORKER_SLOTS)",
                       shm->worker_slots);
    bool flusher = kind == SLOT_FLUSHER;
    uint32_t index = flusher ? shm->worker_slots : slot_keeper(shm);
    return err_set(err, "a %s of this instance already runs: pid %" PRId32,
                   flusher ? "flusher" : "keeper", atomic_load(&slot_cell(shm, index)->pid));
}

bool slot_claim(struct shm *shm, enum slot_kind kind, struct slot *out, struct err *err)
{
    uint32_t first = 0, end = shm->worker_slots;
    if (kind != SLOT_WORKER) {
        first = kind == SLOT_FLUSHER ? shm->worker_slots : slot_keeper(shm);
        end = first + 1;
    }
    uint64_t start_time = process_start_time();
    struct slot_table *t = slots_enter(shm);
    (void)slots_sweep_locked(shm);
    uint32_t index = first;
    while (index < end && atomic_load(&slot_cell(shm, index)->kind) != SLOT_FREE)
        index++;
    if (index == end) {
        bool refused = slot_refuse(shm, kind, err);
        shm_unlock(&t->lock);
        return refused;
    }
    struct slot_cell *cell = slot_cell(shm, index);
    uint32_t generation = t->next_generation++;
    if (t->next_generation == 0)
        t->next_generation = 1;
    atomic_store(&cell->generation, generation);
    atomic_store(&cell->pid, getpid());
    atomic_store(&cell->start_time, start_time);
    atomic_store(&cell->heartbeat_ms, clock_mono_ms());
    counters_clear(shm, cell);
    atomic_store(&cell->kind, kind);
    shm_unlock(&t->lock);
    *out = (struct slot){shm, index, generation, &cell->counters};
    return true;
}

void slot_release(struct slot *slot)
{
    struct slot_table *t = slots_enter(slot->shm);
    struct slot_cell *cell = slot_cell(slot->shm, slot->index);
    if (atomic_load(&cell->kind) != SLOT_FREE && atomic_load(&cell->generation) == slot->generation)
        slot_fold(slot->shm, slot->index);
    shm_unlock(&t->lock);
    slot->counters = NULL;
}

static void slot_set(_Atomic uint64_t *counter, uint64_t value)
{
    atomic_store_explicit(counter, value, memory_order_relaxed);
}

static uint64_t slot_time_us(struct timeval t)
{
    return (uint64_t)t.tv_sec * 1000000u + (uint64_t)t.tv_usec;
}

/* Processor time and memory of this process (proc(5), statm). */
static void slot_measure(struct slot_counters *c)
{
    struct rusage used;
    unsigned long size, resident;
    uint64_t page = (uint64_t)sysconf(_SC_PAGESIZE);
    if (getrusage(RUSAGE_SELF, &used) == 0) {
        slot_set(&c->cpu_user_us, slot_time_us(used.ru_utime));
        slot_set(&c->cpu_system_us, slot_time_us(used.ru_stime));
    }
    FILE *f = fopen("/proc/self/statm", "re");
    if (f == NULL)
        return;
    if (fscanf(f, "%lu %lu", &size, &resident) == 2) {
        slot_set(&c->virtual_bytes, size * page);
        slot_set(&c->rss_bytes, resident * page);
    }
    (void)fclose(f);
}

void slot_heartbeat(struct slot *slot)
{
    const char *removed = shm_is_removed(slot->shm) ? "the shared memory"
                          : fifo_is_removed()       ? "a FIFO of this process"
                                                    : NULL;
    if (!slot->shm->removal_told && removed != NULL) {
        slot->shm->removal_told = true;
        logger_warn("shm", "%s was removed: stopping, to start with a new one", removed);
        (void)kill(getpid(), SIGTERM);
    }
    _Atomic uint64_t *beat = &slot_cell(slot->shm, slot->index)->heartbeat_ms;
    uint64_t last = counter_read(beat), now = clock_mono_ms();
    slot_set(beat, now);
    slot_count(&slot->counters->loop_beats, 1);
    if (last != 0 && now > last + SLOT_HEARTBEAT_MS)
        slot_count(&slot->counters->loop_late_ms, now - last - SLOT_HEARTBEAT_MS);
    slot_measure(slot->counters);
}

size_t slot_sweep(struct shm *shm)
{
    struct slot_table *t = slots_enter(shm);
    size_t freed = slots_sweep_locked(shm);
    shm_unlock(&t->lock);
    return freed;
}

bool slot_read(struct shm *shm, uint32_t index, struct slot_info *out)
{
    if (index >= slot_count_all(shm))
        return false;
    const struct slot_cell *cell = slot_cell(shm, index);
    uint64_t beat, start_time;
    /* A claim stores the generation first and the kind last, so this order reads one owner. */
    do {
        *out = (struct slot_info){.index = index, .generation = atomic_load(&cell->generation)};
        out->kind = (enum slot_kind)atomic_load(&cell->kind);
        out->pid = atomic_load(&cell->pid);
        start_time = atomic_load(&cell->start_time);
        out->gathers = atomic_load(&cell->counters.gathers) != 0;
        out->heartbeat_ms = beat = atomic_load(&cell->heartbeat_ms);
    } while (out->generation != atomic_load(&cell->generation));
    uint64_t now = clock_mono_ms();
    if (out->kind == SLOT_FREE)
        return true;
    out->heartbeat_age_ms = now > beat ? now - beat : 0;
    out->alive = process_alive(out->pid, start_time);
    out->age_ms = out->alive ? process_age_ms(start_time) : 0;
    return true;
}

size_t slot_workers(struct shm *shm, const struct slot *except, uint32_t *indexes, size_t max)
{
    size_t count = 0;
    for (uint32_t i = 0; i < shm->worker_slots && count < max; i++)
        if (atomic_load_explicit(&slot_cell(shm, i)->kind, memory_order_acquire) == SLOT_WORKER &&
            (except == NULL || except->index != i))
            indexes[count++] = i;
    return count;
}

uint32_t slot_generation(struct shm *shm, uint32_t index)
{
    if (index >= slot_count_all(shm))
        return 0;
    struct slot_cell *cell = slot_cell(shm, index);
    return atomic_load(&cell->kind) == SLOT_FREE ? 0 : atomic_load(&cell->generation);
}

uint64_t slot_storage_pending(struct shm *shm)
{
    uint64_t bytes = 0;
    for (uint32_t i = 0; i < shm->worker_slots; i++)
        if (atomic_load(&slot_cell(shm, i)->kind) != SLOT_FREE)
            bytes += atomic_load(&slot_cell(shm, i)->counters.storage_pending);
    return bytes;
}

struct slot_shortage slot_shortage(struct shm *shm)
{
    struct slot_shortage sum = {0};
    uint64_t now = clock_mono_ms();
    for (uint32_t i = 0; i < slot_count_all(shm); i++) {
        struct slot_cell *cell = slot_cell(shm, i);
        if (atomic_load(&cell->kind) == SLOT_FREE ||
            atomic_load(&cell->heartbeat_ms) + 3 * SLOT_HEARTBEAT_MS < now)
            continue;
        sum.at_limit += counter_read(&cell->counters.lanes_at_limit);
        sum.failing += counter_read(&cell->counters.lanes_failing);
        sum.memory += counter_read(&cell->counters.memory_short);
    }
    return sum;
}

struct slot_load slot_load(const struct slot *own)
{
    struct slot_load sum = {0};
    uint64_t now = clock_mono_ms();
    for (uint32_t i = 0; i < own->shm->worker_slots; i++) {
        struct slot_cell *cell = slot_cell(own->shm, i);
        if (i == own->index)
            sum.in_use_before = sum.in_use;
        if (atomic_load(&cell->kind) == SLOT_FREE ||
            atomic_load(&cell->heartbeat_ms) + 3 * SLOT_HEARTBEAT_MS / 2 < now)
            continue;
        sum.engine_permille += counter_read(&cell->counters.engine_permille);
        sum.workers++;
        sum.running += counter_read(&cell->counters.running);
        sum.in_use += counter_read(&cell->counters.in_use);
        sum.overloaded += counter_read(&cell->counters.overloaded);
    }
    return sum;
}

uint64_t slot_parked(struct shm *shm, uint32_t index)
{
    if (index >= slot_count_all(shm))
        return 0;
    struct slot_cell *cell = slot_cell(shm, index);
    /* Pairs with the worker's own order: it raises the gauge, then looks for work once more. */
    return atomic_load(&cell->kind) == SLOT_FREE ? 0 : atomic_load(&cell->counters.pop_parked);
}

bool slot_polls_are_limited(struct shm *shm)
{
    for (uint32_t i = 0; i < shm->worker_slots; i++)
        if (atomic_load(&slot_cell(shm, i)->kind) != SLOT_FREE &&
            atomic_load(&slot_cell(shm, i)->counters.pop_limited) > 0)
            return true;
    return false;
}

uint64_t slot_flusher_silence_ms(struct shm *shm)
{
    struct slot_cell *cell = slot_cell(shm, shm->worker_slots);
    uint64_t beat = atomic_load(&cell->heartbeat_ms), now = clock_mono_ms();
    return atomic_load(&cell->kind) == SLOT_FREE || now < beat ? 0 : now - beat;
}

uint32_t slot_keeper(const struct shm *shm)
{
    return slot_count_all(shm) - 1;
}

uint64_t slot_keeper_looks(struct shm *shm)
{
    return counter_read(&slot_cell(shm, slot_keeper(shm))->counters.keeper_looks);
}

bool slot_hosts_listen(struct shm *shm)
{
    return counter_read(&slot_cell(shm, slot_keeper(shm))->counters.hosts_listening) != 0;
}

bool slot_has_peers(struct shm *shm)
{
    return counter_read(&slot_cell(shm, slot_keeper(shm))->counters.has_peers) != 0;
}

bool slot_hosts_wait(struct shm *shm)
{
    return counter_read(&slot_cell(shm, slot_keeper(shm))->counters.hosts_waiting) != 0;
}

static uint64_t total_read(const struct shm *shm, size_t index)
{
    const _Atomic uint64_t *total = slot_total(shm, atomic_load(&shm->slots->fold) & 1u);
    return counter_read(&total[index]);
}

void slot_counters_sum(struct shm *shm, struct slot_counters *out)
{
    struct slot_table *t = slots_enter(shm);
#define COUNTER(field, prometheus, help)                                                           \
    atomic_store_explicit(&out->field, total_read(shm, COUNTER_INDEX(field)), memory_order_relaxed);
#define GAUGE(field, prometheus, help) atomic_store_explicit(&out->field, 0, memory_order_relaxed);
#include "shm/counters.def"
#undef COUNTER
#undef GAUGE
    for (uint32_t i = 0; i < slot_count_all(shm); i++) {
        if (atomic_load(&slot_cell(shm, i)->kind) == SLOT_FREE)
            continue;
        const struct slot_counters *c = &slot_cell(shm, i)->counters;
#define COUNTER(field, prometheus, help) slot_count(&out->field, counter_read(&c->field));
#define GAUGE(field, prometheus, help)   slot_count(&out->field, counter_read(&c->field));
#include "shm/counters.def"
#undef COUNTER
#undef GAUGE
    }
    shm_unlock(&t->lock);
}
