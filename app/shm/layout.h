/* How the shared memory is laid out. Private to app/shm; see README.md. */
#ifndef SHM_LAYOUT_H
#define SHM_LAYOUT_H

#include "shm/refusals.h"
#include "shm/route_stats.h"
#include "shm/shm.h"
#include "shm/slots.h"

#include <limits.h>

/* "QUEENSHM": stored last when a segment is made, so a half-made one has 0 here. */
#define SHM_MAGIC UINT64_C(0x515545454e53484d)
/* Raise it with every change of a struct in the segment, except a counter that is added last. */
#define SHM_LAYOUT_VERSION 14u

#define SHM_ALIGN 128u /* two cache lines: the processor fetches them in pairs */

enum {
    SHM_SPECIAL_SLOTS = 2, /* behind the workers' slots: the flusher's and the keeper's */
    SLOT_COUNTERS = sizeof(struct slot_counters) / sizeof(uint64_t),
    COUNTER_ROOM = 256, /* of a new segment */
    REGISTRY_SHARDS = 64,
    BOARD_SHARDS = 16,
    TURN_CELLS = 16384,
    LEASE_CELLS = 32768,
    SPOOL_MARKS = 4096,
    SOURCE_WORDS = 8,
    TENANT_BUCKETS = 64,
    TENANT_CELLS = 128, /* of a bucket */
    RATE_BUCKETS = 1024,
    RATE_CELLS = 64, /* of a bucket */
};

static_assert(SLOT_COUNTERS <= COUNTER_ROOM / 2, "raise COUNTER_ROOM well before it runs out");

struct slot_cell {
    /* Written under the table's lock, read without it. `kind` is written last on claim. */
    _Atomic uint32_t kind; /* enum slot_kind */
    _Atomic int32_t pid;
    _Atomic uint32_t generation;
    _Atomic uint64_t start_time;   /* of the process, in clock ticks since boot: see process.h */
    _Atomic uint64_t heartbeat_ms; /* clock_mono_ms() */
    /* See list_reads.h. It lies in padding, and a process that never writes it is waited for. */
    _Atomic uint64_t lists_asked_ms;
    _Atomic uint64_t suspensions_obeyed_ms; /* see list_reads.h */
    /* See sources.h. They lie in padding too, and only the keeper's slot uses them. */
    _Atomic uint64_t sources[SOURCE_WORDS];
    alignas(SHM_ALIGN) struct slot_counters counters; /* the rest of their room follows */
};
static_assert(offsetof(struct slot_cell, counters) == SHM_ALIGN, "the padding has run out");

/* What dead owners have counted. There are two copies, so that adding a slot's counters to them
 * is one atomic store of `fold`: low bit = which copy is valid; the rest = 1 + index of the slot
 * whose counters that copy already holds but which is not cleared yet, 0 = none. */
struct slot_table {
    pthread_mutex_t lock;
    uint32_t next_generation; /* never 0 */
    _Atomic uint32_t fold;
    _Atomic uint64_t totals[]; /* see slot_total() */
};

struct turn_cell {
    _Atomic uint32_t owner;   /* slot index + 1; 0 = nobody */
    _Atomic uint32_t last;    /* see turn_alternates(); as owner */
    _Atomic uint64_t waiting; /* see turn_end() */
};

/* Stamps: see spool_order.h. */
struct spool_order {
    _Atomic int64_t next_stamp;
    _Atomic int64_t drained;
    _Atomic int64_t inherited; /* the mark of unmarked partitions; 0 = no worker has started */
    _Atomic int64_t marks[SPOOL_MARKS];
};

struct space_cell {
    _Atomic uint32_t verdict;          /* space.c */
    _Atomic uint64_t reusable;         /* bytes; set by the keeper, used up by the workers */
    _Atomic uint64_t database_full_ms; /* until this clock_mono_ms() */
};

struct lease_index {
    _Atomic uint32_t tags[LEASE_CELLS]; /* apart from the cells, for a fast scan; 0 = free */
    struct {
        _Atomic uint64_t partition[2], checksum;
    } cells[LEASE_CELLS];
};

struct tenant_bucket {
    pthread_mutex_t lock;
    struct tenant_polls {
        uint64_t tenant;
        uint32_t slot, generation, count;
    } polls[TENANT_CELLS];
};

struct rate_bucket {
    pthread_mutex_t lock;
    struct rate_cell {
        uint64_t key, paid_ns;
    } cells[RATE_CELLS];
};

struct registry_shard; /* registry.c */
struct dedup_index;    /* dedup.c */
struct dedup_tables;   /* dedup_tables.h */

/* Everything that must be the same in all processes that attach. */
struct shm_geometry {
    uint32_t layout_version;
    uint32_t counter_room; /* may differ: the process that makes the segment decides */
    uint32_t worker_slots;
    uint32_t registry_mb;
    uint32_t dedup_mb;
    uint32_t board_mb;
};

struct shm_header {
    _Atomic uint64_t magic;
    struct shm_geometry geometry;
    _Atomic uint64_t maintenance; /* maintenance.h */
    uint32_t registry_given_mb;   /* what /dev/shm had room for, of the geometry's */
    char run_dir[PATH_MAX];
    alignas(SHM_ALIGN) struct route_stats routes[ROUTE_STATS_CELLS];
    _Atomic uint64_t refusals[REQUEST_CLASSES][REFUSAL_REASONS];
    _Atomic uint64_t refusal_votes[REFUSAL_VOTE_CELLS];
    struct spool_order spool;
    struct lease_index leases;
    struct tenant_bucket tenants[TENANT_BUCKETS];
    uint64_t rate_salt;
    struct rate_bucket rates[RATE_BUCKETS];
    struct space_cell space;
    alignas(SHM_ALIGN) char end[];
};

struct shm {
    struct shm_header *header; /* start of the mapping */
    size_t size;               /* of the mapping */
    size_t reserved;           /* the first bytes of it have memory from the start */
    int fd;                    /* of the segment */
    bool removal_told;         /* slot_heartbeat() has ended this process */
    struct slot_table *slots;
    char *cells; /* worker_slots + SHM_SPECIAL_SLOTS cells of cell_size bytes */
    size_t cell_size;
    uint32_t worker_slots, counter_room;
    char *registry;          /* REGISTRY_SHARDS shards of shard_size bytes */
    size_t shard_size;       /* bytes, multiple of SHM_ALIGN */
    uint32_t shard_entries;  /* entries of one shard */
    struct turn_cell *turns; /* TURN_CELLS */
    char *board;             /* its head, then BOARD_SHARDS shards of board_shard_size bytes */
    size_t board_shard_size;
    uint32_t board_lists, board_entries; /* room of one shard */
    /* The dedup index. What follows `dedup` has memory only where shm_reserve() gave it some. */
    struct dedup_index *dedup;
    struct dedup_tables *dedup_tables; /* inside of it */
    char *dedup_records;               /* dedup_parts of dedup_part_size bytes for each shard */
    size_t dedup_part_size;
    uint32_t dedup_parts;
    char *dedup_filter;     /* dedup_table_max bytes */
    char *dedup_area;       /* DEDUP_TABLES places for tables */
    size_t dedup_table_max; /* bytes of one place */
    size_t dedup_bytes;     /* that all tables may have together */
};

static inline struct slot_cell *slot_cell(const struct shm *shm, uint32_t index)
{
    return (struct slot_cell *)(void *)(shm->cells + index * shm->cell_size);
}

/* Copy 0 or 1 of the dead owners' total: counter_room words, in the order of counters.def. */
static inline _Atomic uint64_t *slot_total(const struct shm *shm, uint32_t copy)
{
    return shm->slots->totals + (size_t)copy * shm->counter_room;
}

#define COUNTER_INDEX(field) (offsetof(struct slot_counters, field) / sizeof(uint64_t))

/* Fills fresh, zeroed memory. */
void slots_init(struct shm *shm);
void registry_init(struct shm *shm);
void dedup_init(struct shm *shm);
void board_init(struct shm *shm);
void tenant_limits_init(struct shm *shm);
void rates_init(struct shm *shm);
/* Divides that many bytes: sets the board_ fields of the view but for the address. */
void board_plan(struct shm *shm, size_t bytes);
/* How many entries fit into a shard of that many bytes. */
uint32_t registry_shard_entries(size_t shard_size);
/* Divides that many MiB: sets the dedup_ fields of the view, addresses as offsets from `at` when
 * the segment is mapped. *reserved: bytes that need memory from the start. Returns the bytes of
 * address space. */
size_t dedup_plan(struct shm *shm, size_t mb, size_t at, size_t *reserved);

/* Bytes that may still be reserved: a quarter of /dev/shm is left to others. */
size_t shm_room(const struct shm *shm);
/* Gives a part of the mapping memory, zeroed unless it had some. False: there is no room. Memory
 * that was not reserved must not be touched, not even be read: with a full /dev/shm that ends the
 * process (SIGBUS). */
[[nodiscard]] bool shm_reserve(const struct shm *shm, const void *part, size_t bytes);
/* Takes it back; whole pages only. False: this system cannot, the memory stays as it is. */
[[nodiscard]] bool shm_give_back(const struct shm *shm, const void *part, size_t bytes);

#endif
