/* The tables of the dedup index: where transaction hashes may stand. Private to app/shm; dedup.c
 * says which of it may be relied on.
 *
 * An entry is 64 bits: a print of (partition, hash), and the low bits of the offset. Tables follow
 * each other: the current one takes new entries until it is full; the oldest gives its memory back
 * when everything in it has left every dedup window, or when the next one needs the room. */
#ifndef SHM_DEDUP_TABLES_H
#define SHM_DEDUP_TABLES_H

#include "shm/dedup.h"
#include "shm/layout.h"

enum {
    DEDUP_TABLES = 14,         /* places for tables; at most one less live at a time */
    DEDUP_TABLE_ALIGN = 65536, /* bytes; a multiple of every page size */
    DEDUP_OFFSET_BITS = 40,    /* of an entry; the rest is the print */
};
#define DEDUP_OFFSET_MASK ((UINT64_C(1) << DEDUP_OFFSET_BITS) - 1)

struct dedup_table {
    _Atomic uint64_t lines;     /* cache lines of 8 entries; 0 = it has no memory */
    _Atomic int column;         /* of the filter; -1 = none: the table is searched directly */
    _Atomic uint64_t used;      /* entries */
    _Atomic int64_t newest_us;  /* no row that it knows of was created later */
    _Atomic uint64_t opened_ms; /* clock_mono_ms() */
    _Atomic uint64_t stored_ms; /* when something was stored last */
    _Atomic bool dirty;         /* its memory could not be given back: to be cleared before use */
};

struct dedup_tables {
    pthread_mutex_t lock;             /* of whoever opens or drops a table */
    _Atomic uint64_t oldest, current; /* numbers of living tables; number n lies in place n % 14 */
    _Atomic int64_t forgotten_us;     /* no row of a table that was dropped was created later */
    _Atomic uint64_t window_ms;       /* the longest dedup window of all queues */
    _Atomic uint64_t retry_ms;        /* there was no memory: none is asked for before then */
    _Atomic bool starved;             /* /dev/shm had no room for the last table */
    _Atomic uint64_t warned_ms;       /* that messages are forgotten inside their window; 0 = not */
    _Atomic uint64_t forgotten;       /* entries that made room inside their window */
    struct dedup_table at[DEDUP_TABLES];
};

void dedup_tables_init(struct shm *shm);

/* Sees to it that the current table takes at least DEDUP_STEP more entries, if there is memory. The
 * caller holds no lock. */
enum { DEDUP_STEP = 256 };
void dedup_tables_make_room(struct shm *shm);

/* The next two are for a visitor of a partition shard, who holds its lock: before a table gives its
 * memory back, dedup_pass_visitors() waits for them.
 *
 * Stores that the row at offset `first` and those that follow have these hashes, at most
 * DEDUP_STEP. created_us: none of the rows was created later. Returns the number of the table; 0:
 * some found no room. */
[[nodiscard]] uint64_t dedup_tables_store(const struct shm *shm, uint64_t partition, int64_t first,
                                          const struct txn_hash *hashes, size_t count,
                                          int64_t created_us);

struct dedup_match {
    uint32_t item;   /* index of the hash */
    uint64_t offset; /* modulo 2^DEDUP_OFFSET_BITS: where it may stand */
};
/* Finds at most DEDUP_STEP hashes. Returns the number of matches, ordered by item; more than `max`:
 * those beyond are not told. */
[[nodiscard]] size_t dedup_tables_find(const struct shm *shm, uint64_t partition,
                                       const struct txn_hash *hashes, size_t count,
                                       struct dedup_match *matches, size_t max);

/* Gives back what has left every window, and opens the next table before it is needed. */
void dedup_tables_tend(struct shm *shm);
/* Another table can be opened without dropping one. */
bool dedup_tables_have_room(const struct shm *shm);
/* Sets all but shards_emptied. */
void dedup_tables_stats(const struct shm *shm, struct dedup_stats *out);

/* dedup.c: returns when everybody has left the shard they were in. */
void dedup_pass_visitors(struct shm *shm);

#endif
