/* What the ready board is made of: shards by queue, each with its lists (one a key) and their
 * partitions. Private to app/shm; board.c says what happens to them.
 *
 * A partition of a list is ready, or claimed (the claim is on its way), or leased, or not there at
 * all. The ready ones stand in the order in which they became claimable. Times are clock_mono_us(),
 * so that no two events share one. Only the partitions of one lease do. */
#ifndef SHM_BOARD_TABLES_H
#define SHM_BOARD_TABLES_H

#include "shm/board.h"
#include "shm/layout.h"

/* A list that nobody takes from for so long is given up. */
#define BOARD_UNUSED UINT64_C(60000000)
#define BOARD_NEVER  UINT64_MAX

/* ENTRY_GONE: nothing is left there, which an answer that is on its way may not know yet. With
 * `more`, it had work but could not be claimed, so another host may hold it. */
enum board_state { ENTRY_READY, ENTRY_CLAIMED, ENTRY_LEASED, ENTRY_GONE, ENTRY_STATES };

/* A place in an array of the shard: 1 + index, 0 = none. */
typedef uint32_t board_ref;

struct board_entry {
    struct uuid partition;
    uint64_t since;          /* of its state */
    int64_t last;            /* offset: the end of its batch, or what was pushed behind that */
    uint32_t list;           /* index */
    board_ref next;          /* in its bucket, or in the free list */
    board_ref before, after; /* in the queue of its state */
    uint8_t state;           /* enum board_state */
    bool more; /* leased: with something behind the batch; claimed: if in vain, then once more */
    uint16_t jobs;  /* ready: new jobs that are known, and that no pop has got a turn for */
    uint32_t heard; /* the low bits of the time when it was last said to have work */
};

struct board_queue {
    board_ref first, last;
    uint32_t length;
};

struct board_list {
    struct board_key key;
    uint64_t asked;   /* somebody was told to ask PostgreSQL */
    uint64_t shared;  /* a claim without a lease last left messages in its partition */
    uint64_t looked;  /* the moment that its last answer is about; 0 = there was none */
    uint64_t began;   /* the same of the first part of that answer */
    uint64_t worked;  /* how long PostgreSQL needed for its parts, when there were several */
    uint64_t soonest; /* `due`, as its parts say */
    int64_t reached;  /* where its next part begins */
    uint64_t doubted; /* answers that began earlier do not count */
    uint64_t ended;   /* leases may have ended then, or got messages behind them, untold */
    uint64_t due;     /* something that is not ready may have become claimable by itself */
    uint64_t used;    /* board_take(); 0 = free */
    struct board_queue queues[ENTRY_STATES];
    uint32_t entries;
    board_ref next;       /* in its bucket, or in the free list */
    bool closed;          /* SQL searches for it; it has no partitions */
    bool acked_elsewhere; /* the last answer named partitions that were leased here */
    bool uncounted_push;  /* one has come since the job partition was last empty */
    uint32_t wanted;      /* see board_want(); the low bits of a time in ms */
};

/* What holds for all lists. It starts zeroed. */
struct board_head {
    _Atomic uint64_t doubted;
    _Atomic uint32_t wanted;
    _Atomic uint64_t watch_wanted, watched_from, watched_upto; /* see board_watched() */
    _Atomic uint64_t labels_kept_until, deletions;
    _Atomic uint64_t lists_served; /* see board_serves_lists() */
};
static_assert(sizeof(struct board_head) <= SHM_ALIGN, "the shards follow it");

static inline struct board_head *board_head(const struct shm *shm)
{
    return (struct board_head *)(void *)shm->board;
}

struct board_shard {
    pthread_mutex_t lock;
    uint32_t lists, entries;             /* in use */
    board_ref free_list, free_entry;     /* used before and free again */
    uint32_t fresh_lists, fresh_entries; /* from here on never used since the shard was emptied */
    uint64_t swept;
    uint64_t taken, missed, asked, overflows, emptied;
    alignas(SHM_ALIGN) char room[]; /* see board_shard_enter() */
};

/* A shard, locked. */
struct board_visit {
    struct board_shard *shard;
    struct board_list *lists;
    struct board_entry *entries;
    board_ref *list_buckets, *entry_buckets;
    uint32_t list_cap, entry_cap;
    bool emptied;
};

/* Locks a shard, by its number or for a queue; the latter makes room in a full one. A shard in
 * which a process died is emptied. */
struct board_visit board_shard_enter(struct shm *shm, size_t i);
struct board_visit board_enter(struct shm *shm, uint64_t queue);
void board_leave(const struct board_visit *v);

/* NULL for 0. */
static inline struct board_entry *board_entry_at(const struct board_visit *v, board_ref ref)
{
    return ref == 0 ? NULL : &v->entries[ref - 1];
}

/* NULL: the list does not have it. */
struct board_entry *board_entry_find(const struct board_visit *v, const struct board_list *list,
                                     const struct uuid *partition);
/* NULL: there is no room, and PostgreSQL has to be asked for it. */
struct board_entry *board_entry_new(const struct board_visit *v, struct board_list *list,
                                    const struct uuid *partition, enum board_state state);
/* first: before the others of that state, not behind them. */
void board_entry_move(const struct board_visit *v, struct board_entry *e, enum board_state state,
                      bool first);
/* Nothing is left in the partition. */
void board_entry_done(const struct board_visit *v, struct board_entry *e);
/* It could not be claimed. */
void board_entry_missed(const struct board_visit *v, struct board_entry *e);
/* It has got work just now; and whether it has since a statement was sent. */
void board_entry_hear(struct board_entry *e);
bool board_entry_heard_since(const struct board_entry *e, uint64_t asked_us);
void board_entry_free(const struct board_visit *v, struct board_entry *e);

/* NULL for 0. */
static inline struct board_list *board_list_at(const struct board_visit *v, board_ref ref)
{
    return ref == 0 ? NULL : &v->lists[ref - 1];
}

/* Whether pops are served from it. It may be NULL. */
static inline bool board_list_serves(const struct board_list *list)
{
    return list != NULL && list->looked != 0 && !list->closed;
}

/* All lists of one queue are in the same bucket. */
board_ref *board_list_bucket(const struct board_visit *v, uint64_t queue);
/* NULL: there is none. */
struct board_list *board_list_find(const struct board_visit *v, struct board_key key);
/* Pushes are entered from now on, and answers to earlier questions miss some. NULL: there is no
 * room. */
struct board_list *board_list_new(const struct board_visit *v, struct board_key key);
/* Frees its partitions; board_list_free() itself as well. */
void board_list_clear(const struct board_visit *v, const struct board_list *list);
void board_list_free(const struct board_visit *v, struct board_list *list);

/* board_pushed() and board_released() for one list. The first may free it. */
void board_list_pushed(const struct shm *shm, const struct board_visit *v, struct board_list *list,
                       const struct uuid *partition, int64_t last, size_t count);
bool board_list_released(const struct board_visit *v, struct board_list *list,
                         const struct uuid *partition, bool again);

/* The last empty search of a list that does not serve, or NULL if something has happened since.
 * board_closed.c explains the entry. doubted: of every list. */
const struct board_entry *board_list_search(const struct board_visit *v,
                                            const struct board_list *list, uint64_t doubted,
                                            uint64_t now);
/* Anything may have changed in such a list, so no earlier search or answer counts. */
void board_list_stir(struct board_list *list);

/* Makes the entry of a job partition the second of the ready ones, or the only one. */
void board_jobs_line_up(const struct board_visit *v, struct board_list *list,
                        struct board_entry *e);

/* The list's job partition has work up to the offset `last`, or with BOARD_END anywhere. id: its
 * own, or that of a job. NULL: there is no room. */
struct board_entry *board_jobs_ready(const struct board_visit *v, struct board_list *list,
                                     const struct uuid *id, int64_t last);

/* Sets e->jobs, as far as it can hold the number. */
void board_jobs_count(struct board_entry *e, int64_t jobs);

#endif
