/* Process slots: who is alive on this host, under which number, and what it has counted. */
#ifndef SHM_SLOTS_H
#define SHM_SLOTS_H

#include "shm/shm.h"

#include <stdatomic.h>
#include <stdint.h>

enum slot_kind { SLOT_FREE, SLOT_WORKER, SLOT_FLUSHER, SLOT_KEEPER };

struct slot_counters {
#define COUNTER(field, prometheus, help) _Atomic uint64_t field;
#define GAUGE(field, prometheus, help)   _Atomic uint64_t field;
#include "shm/counters.def"
#undef COUNTER
#undef GAUGE
};

/* This process's claim on a slot. */
struct slot {
    struct shm *shm;
    uint32_t index;
    uint32_t generation;            /* differs from every earlier owner of the index */
    struct slot_counters *counters; /* in shared memory; single writer: this process */
};

/* Takes a free slot (or one whose owner is dead); workers take one of settings->worker_slots, the
 * flusher and the keeper have one each and taking it while a live process holds it is an error. */
[[nodiscard]] bool slot_claim(struct shm *shm, enum slot_kind kind, struct slot *out,
                              struct err *err);
void slot_release(struct slot *slot);

/* Writes the heartbeat, and what the process has used so far; call it every SLOT_HEARTBEAT_MS, from
 * its event loop. When the segment has been removed, this process gets a SIGTERM: whoever starts
 * now has another one, with the same slot numbers and FIFOs. */
enum { SLOT_HEARTBEAT_MS = 1000 };
void slot_heartbeat(struct slot *slot);

/* Frees slots whose owner is gone (no process of that pid and start time): adds their counters to
 * the host-wide total. Returns how many. Any process may call it. */
size_t slot_sweep(struct shm *shm);

struct slot_info {
    enum slot_kind kind;
    uint32_t index, generation;
    int32_t pid;
    uint64_t heartbeat_ms, heartbeat_age_ms;
    uint64_t age_ms; /* of the process; 0 when it is not alive */
    bool alive;
    bool gathers; /* a worker that has the load of spare ones too */
};
/* Copies the state of slot `index`; false behind the last. No lock: its holder may be frozen. */
[[nodiscard]] bool slot_read(struct shm *shm, uint32_t index, struct slot_info *out);

enum { SLOT_MOST_WORKERS = 1024 }; /* the limit of QUEEN_WORKER_SLOTS */

/* Claimed worker slots other than `except` (may be NULL); fills at most max indexes. One whose
 * owner has died counts until the next sweep. */
size_t slot_workers(struct shm *shm, const struct slot *except, uint32_t *indexes, size_t max);

/* Generation of the process that holds slot `index`; 0 for a free one. No lock, no system call. */
uint32_t slot_generation(struct shm *shm, uint32_t index);

/* The pop_parked gauge of one slot; 0 for a free one. */
uint64_t slot_parked(struct shm *shm, uint32_t index);

/* Whether a pause or a limit holds back a long poll of any worker. */
bool slot_polls_are_limited(struct shm *shm);

/* The storage_pending gauges of all workers, summed without the lock. */
uint64_t slot_storage_pending(struct shm *shm);

/* The lanes_at_limit, lanes_failing and memory_short gauges, summed without the lock. A process
 * that has missed its heartbeats cannot lower them, so it is left out. */
struct slot_shortage {
    uint64_t at_limit, failing, memory;
};
struct slot_shortage slot_shortage(struct shm *shm);

/* The gauges of the workers that have not missed a heartbeat, summed without the lock. */
struct slot_load {
    uint64_t workers;
    uint64_t engine_permille, running, in_use, overloaded;
    uint64_t in_use_before; /* in the slots before the caller's */
};
struct slot_load slot_load(const struct slot *own);

/* How long the flusher has not written its heartbeat; 0 when there is none. */
uint64_t slot_flusher_silence_ms(struct shm *shm);
/* Index of the keeper's slot, the last of all. */
uint32_t slot_keeper(const struct shm *shm);
/* The keeper's keeper_looks counter. */
uint64_t slot_keeper_looks(struct shm *shm);
/* The keeper's hosts_listening gauge: it reads a wake FIFO, as a worker with parked pops does. */
bool slot_hosts_listen(struct shm *shm);
/* Its hosts_waiting gauge: polls wait on one of those hosts. */
bool slot_hosts_wait(struct shm *shm);
/* Its has_peers gauge: its last look has found another host on the database. */
bool slot_has_peers(struct shm *shm);

/* Sum over all slots, plus the host-wide total of dead ones. */
void slot_counters_sum(struct shm *shm, struct slot_counters *out);

static inline void slot_count(_Atomic uint64_t *counter, uint64_t n)
{
    atomic_store_explicit(counter, atomic_load_explicit(counter, memory_order_relaxed) + n,
                          memory_order_relaxed);
}

#endif
