/* The ready board: per (queue, group) the partitions that are believed to be claimable, oldest
 * first, so that a pop names one to PostgreSQL instead of searching for it. All workers of the host
 * enter what they commit; PostgreSQL decides every claim.
 *
 * It may name a partition that has nothing to give: that costs a claim. It may miss one until
 * PostgreSQL is asked again, which it demands at the latest `trust_ms` after the last answer
 * (board_turn.ask). Whatever may make partitions claimable and is not entered here (another host's
 * push, a seek) is found that way, or announced by board_doubt(). */
#ifndef SHM_BOARD_H
#define SHM_BOARD_H

#include "base/uuid.h"
#include "shm/shm.h"

/* Whose work: table_hash() of the queue's and of the group's name, with an empty second part.
 * Neither is 0. */
struct board_key {
    uint64_t queue, group;
};

enum board_answer {
    BOARD_TAKEN,  /* it is the caller's to claim; board_served() or board_missed() follows */
    BOARD_JOBS,   /* the same of a job partition; board_jobs_claimed() follows */
    BOARD_EMPTY,  /* nothing is claimable, as far as is known here */
    BOARD_CLOSED, /* the key is not served from the board: SQL searches */
};

struct board_turn {
    enum board_answer answer;
    /* The caller asks PostgreSQL what is claimable, from here on, and enters it by board_looked().
     * Whoever was told BOARD_EMPTY looks here again then. */
    bool ask;
    int64_t from;
    struct uuid partition; /* BOARD_TAKEN, BOARD_JOBS */
    bool backlog;          /* BOARD_JOBS: several are ready */
    bool leaves_jobs;      /* BOARD_JOBS: the board has counted more than this pop takes */
    int64_t again_ms;      /* BOARD_EMPTY: look here again after so long; -1 = when woken */
    bool sure;             /* BOARD_EMPTY: PostgreSQL's last answer still holds */
    bool blocked;          /* BOARD_EMPTY: a pause or a limit is in the way */
    bool contested;        /* BOARD_EMPTY: claims without a lease take turns on a backlog */
    bool held_backlog;     /* BOARD_EMPTY: the latest claim or lease has messages behind it */
    bool known;            /* PostgreSQL has found the group registered on the queue */
    /* With a partition: since when it waits for its turn (clock_mono_us()). 0 if only PostgreSQL
     * knows, because the host has not seen it become ready. */
    uint64_t since_us;
};

/* When a pop lets the board name its partitions. Otherwise it gets BOARD_CLOSED. */
struct board_terms {
    uint32_t least; /* if so many are ready; 1 = always, UINT32_MAX = never */
    /* Or if at most so many are, which is the number of its polls; 0 = no such exception. A pop of
     * one partition also does while each consumer's share is less than two partitions. */
    uint32_t few;
    uint32_t jobs; /* how many jobs it takes; 0 = all */
    bool all;      /* it takes several, so the board must be sure that it knows of those few */
    bool peek;     /* the partition stays ready, and nothing follows the answer */
    bool further;  /* for a pop that has a partition already, so a job partition is passed over */
    bool trusts_search; /* a closed key is BOARD_EMPTY while its last empty search holds */
    bool early;         /* PostgreSQL is asked anyway, so also if the last answer runs out soon */
    /* Replaces a shorter trust_ms for a key without pending work, while the keeper watches for
     * pushes (board_watched()). */
    uint32_t idle_trust_ms;
};

/* Takes the partition that has been claimable for longest. trust_ms: how old the last answer of
 * PostgreSQL may be. */
[[nodiscard]] struct board_turn board_take(struct shm *shm, struct board_key key, uint32_t trust_ms,
                                           struct board_terms terms);

/* Nothing is left for the key in the partition and nobody has it, as far as is known here: the next
 * message that is pushed there can be had at once. */
[[nodiscard]] bool board_is_drained(struct shm *shm, struct board_key key,
                                    const struct uuid *partition);

/* Whether the board serves the key and would name no partition now, or its last search was empty.
 */
[[nodiscard]] bool board_is_idle(struct shm *shm, struct board_key key);

/* Whether a claim is on its way, which may find more work than the board knows of. */
[[nodiscard]] bool board_awaits_claim(struct shm *shm, struct board_key key);

/* Whether board_take() would name a partition now. */
[[nodiscard]] bool board_has_ready(struct shm *shm, struct board_key key);

/* Whether a leased partition may be leased again as soon as its batch is acked: it has more, no
 * other has been ready for long, and PostgreSQL need not be asked for others. If no other is ready,
 * nobody else may be waiting: neither by board_want() within trust_ms, nor as the caller knows. */
[[nodiscard]] bool board_may_continue(struct shm *shm, struct board_key key,
                                      const struct uuid *partition, uint32_t trust_ms,
                                      bool others_wait);

/* A pop that can only claim a free partition has found the key's work held. Queue 0: that of any
 * key. */
void board_want(struct shm *shm, struct board_key key);

/* A batch was leased for the key, up to the offset batch_end, or with lease_ms 0 committed at
 * delivery. more: something is left behind it. */
void board_served(struct shm *shm, struct board_key key, const struct uuid *partition,
                  uint64_t lease_ms, int64_t batch_end, bool more);
/* Follows board_served() for each further partition of a lease, so that it counts as one consumer.
 */
void board_served_further(struct shm *shm, struct board_key key, const struct uuid *partition);
/* What a claim has found in a job partition. */
struct board_jobs_claim {
    struct uuid partition;
    uint64_t asked_us; /* clock_mono_us() before the statement was sent */
    int64_t upto;      /* the last new job that it got; -1 = none */
    int64_t next_ms;   /* until another job may be ready; 0 = now, -1 = never */
    bool named;        /* board_take() had named the partition for it */
};
/* Returns whether it shows a backlog that other polls have not been woken for. */
[[nodiscard]] bool board_jobs_claimed(struct shm *shm, struct board_key key,
                                      const struct board_jobs_claim *claim);
/* A taken partition was not needed: it is the next again, unless it is the turn of jobs. */
void board_returned(struct shm *shm, struct board_key key, const struct uuid *partition);
/* The claim of a taken partition brought nothing. */
void board_missed(struct shm *shm, struct board_key key, const struct uuid *partition);
/* The same of every partition that was ready at asked_us, when a search began that found nothing.
 */
void board_missed_all(struct shm *shm, struct board_key key, uint64_t asked_us);
/* Its lease has ended. again: with something left to deliver for certain; otherwise only what
 * board_served() said or what was pushed since makes it claimable. Returns whether it may be. */
bool board_released(struct shm *shm, struct board_key key, const struct uuid *partition,
                    bool again);
/* A push of `count` messages to the partition was committed, up to the offset `last`: for every
 * group of the queue that is served here. A count of 0 is unknown. */
void board_pushed(struct shm *shm, uint64_t queue, const struct uuid *partition, int64_t last,
                  size_t count);

/* What PostgreSQL answered (log_pop_ready_v1), which looks at a part of a large queue at a time. */
#define BOARD_START INT64_MIN
#define BOARD_END   INT64_MAX
struct board_look {
    uint64_t asked_us;             /* clock_mono_us() before the statement was sent */
    int64_t from, reached;         /* where this part began, and where the next one does */
    bool closed;                   /* claims of the key are for SQL, until it is asked anew */
    const struct uuid *partitions; /* claimable ones, oldest first */
    size_t count;
    int64_t next_ms; /* there may be others after so long; -1 = nothing else is pending */
};
/* True: the key's polls must be woken. The end of a lease does that only while the key is closed,
 * so one that lacks room may have missed it, or would from now on. */
bool board_looked(struct shm *shm, struct board_key key, const struct board_look *look);

/* A search of all the key's partitions has found nothing. */
struct board_search {
    uint64_t asked_us; /* clock_mono_us() before the statement was sent */
    int64_t next_ms;   /* there may be something after so long; -1 = nothing is pending */
    bool blocked;      /* by a pause or a limit */
};
void board_searched(struct shm *shm, struct board_key key, const struct board_search *search);

/* The answer was that the group is not registered on such a queue: its next claim is for SQL. */
void board_forget(struct shm *shm, struct board_key key, uint64_t asked_us);
/* Something may have changed that the board was not told of, leases may have ended for instance:
 * PostgreSQL is asked next. 0 = every queue, every group. */
void board_doubt(struct shm *shm, struct board_key key);
/* The same when it can only be messages that came, and the board has probably been told of them. */
void board_written(struct shm *shm, uint64_t queue);

/* For the keeper: whether pops have lately asked for idle_trust_ms; and that it has announced all
 * pushes between two times of clock_mono_us(). */
[[nodiscard]] bool board_needs_watch(struct shm *shm);
void board_watched(struct shm *shm, uint64_t from_us, uint64_t upto_us);

/* For the keeper: whether pops have lately left it to the board which of their queues have work.
 * They need the other hosts' hints even if no poll waits, or they would pass over a queue that
 * goes first. */
[[nodiscard]] bool board_serves_lists(struct shm *shm);

/* For polls by labels (worker/pop/wait/pop_label_watch.h). A worker keeps a list of queues for so
 * many ms without a poll, and until then every worker gets wake-ups. */
void board_keep_labels(struct shm *shm, uint32_t ms);
[[nodiscard]] bool board_keeps_labels(struct shm *shm);
/* Counts the queues that this host has deleted. */
void board_count_deletion(struct shm *shm);
uint64_t board_deletions(struct shm *shm);

struct board_stats {
    uint64_t lists, entries, capacity; /* (queue, group) pairs; partitions; room for them */
    uint64_t taken, missed, asked, overflows, shards_emptied;
};
void board_stats(struct shm *shm, struct board_stats *out);

#endif
