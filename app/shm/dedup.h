/* The dedup index: where the transaction hashes of a partition may stand, so that a push tells SQL
 * which offsets it need not search, and which single ones to look at. It never decides: SQL looks
 * at every suspect, under the partition's lock. See store/README.md. */
#ifndef SHM_DEDUP_H
#define SHM_DEDUP_H

#include "base/slice.h"
#include "base/uuid.h"
#include "log/txn_hash.h"
#include "shm/shm.h"

/* What this host says about a batch of hashes: "in the log of this partition whose row at `upto`
 * was created at upto_us, none of them stands at [from, upto], but perhaps at the suspects'
 * offsets". Times are PostgreSQL's, in microseconds since 1970. */
struct dedup_vouch {
    struct uuid partition_id; /* this incarnation of the names */
    uint64_t record;          /* for dedup_note(); 0 = nothing is known, and nothing vouched for */
    int64_t from, upto;       /* inclusive; from = upto + 1: no offset */
    int64_t upto_us;
    int64_t unknown_us; /* what lies below `from` was created then or before */
    uint32_t suspects;  /* how many there are */
};

/* Whether only the partition's id is known, because its queue had no dedup window. */
static inline bool dedup_vouch_is_bare(const struct dedup_vouch *vouch)
{
    return vouch->record != 0 && vouch->upto < 0;
}

/* Hashes [item, item + count) of the batch may stand at [offset, offset + count), one by one. */
struct dedup_suspect {
    int32_t segment; /* the caller's number of the batch */
    int32_t item, count;
    int64_t offset;
};

/* Zero-initialise to start; free(at) to end. */
struct dedup_suspects {
    struct dedup_suspect *at;
    size_t count, cap;
    int32_t segment; /* number of the next batch; set by the caller */
};

/* What can be said of these hashes, all of them, on the partition of these names. Appends the
 * suspects. */
struct dedup_vouch dedup_ask(struct shm *shm, struct slice queue, struct slice partition,
                             const struct txn_hash *hashes, size_t count,
                             struct dedup_suspects *suspects);

/* What a statement tells of a partition that it was given a vouch for. */
struct dedup_news {
    struct uuid partition_id;
    int64_t base;        /* of what was stored; without that, the offset that comes next */
    int64_t created_us;  /* created_at of the last row, stored or found there */
    struct slice stored; /* hashes at base and on; none when nothing was */
    bool accepted;       /* the vouch held */
    struct slice told;   /* hashes of the offsets right before base that the vouch did not cover;
                            none when they are too many */
    int64_t unknown_us;  /* not accepted: what lies below them was created then or before */
    bool behind;         /* hashes had to be searched that the index does not know */
};

/* Learns from it. Whoever writes without saying so leaves a gap, which the next push is told of. */
void dedup_note(struct shm *shm, struct slice queue, struct slice partition,
                const struct dedup_vouch *vouch, const struct dedup_news *news);

/* The partition's queue has no dedup window. Its vouches are bare from now on, and its hashes take
 * no memory. created_us: of its last row. */
void dedup_note_bare(struct shm *shm, struct slice queue, struct slice partition,
                     const struct uuid *partition_id, int64_t created_us);

/* --- for the keeper: reading up on what is in the log and not in the index --- */

struct dedup_want {
    uint64_t partition; /* hash of the names */
    struct dedup_vouch vouch;
    bool below; /* there is room for older hashes; those above are always wanted */
};
/* A partition that the index was found to be behind on; false: none. Each is handed out once, until
 * it is found to be behind again. */
[[nodiscard]] bool dedup_wanted(struct shm *shm, struct dedup_want *out);
/* These hashes stand right above the want's vouch; the last was created at created_us.
 * The partition is wanted again. */
void dedup_learn_above(struct shm *shm, const struct dedup_want *want, struct slice hashes,
                       int64_t created_us);
/* They stand right below; what is below them was created at unknown_us or before. The partition is
 * wanted again, unless there were none: then unknown_us is before any window. */
void dedup_learn_below(struct shm *shm, const struct dedup_want *want, struct slice hashes,
                       int64_t unknown_us);

/* Upkeep, a few times a second: memory is given back, and made ready before pushes need it.
 * window_s: the longest dedup window of all queues. */
void dedup_tend(struct shm *shm, int64_t window_s);

struct dedup_stats {    /* of the host */
    uint64_t messages;  /* that the index knows */
    uint64_t bytes;     /* of memory in use */
    uint64_t reach_s;   /* the oldest of them were stored so long ago */
    uint64_t forgotten; /* that made room inside their window */
    uint64_t shards_emptied;
};
void dedup_stats(struct shm *shm, struct dedup_stats *out);

#endif
