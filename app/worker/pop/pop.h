/* The state of pops: one struct per call from its arrival to its answer, sets of parked calls that
 * wait for the same thing, and the worker's engine. README.md shows which file does what. */
#ifndef WORKER_POP_H
#define WORKER_POP_H

#include "fcgi/kept_memory.h"
#include "shm/board.h"
#include "worker/pop/pop_call.h"
#include "worker/pop/pop_line.h"
#include "worker/wait/waiters.h"

#include <stdlib.h>

enum pop_state {
    POP_IDLE,     /* being handled right now */
    POP_QUEUED,   /* waits for a connection to claim with */
    POP_AWAITING, /* waits for an ack to ride on: pop_piggyback.h */
    POP_CLAIMING, /* its claim is on its way */
    POP_PARKED,   /* waits for a wake-up, in its set */
};

/* What a queued call waits for. pop_choose.c decides. */
enum pop_step {
    POP_RESOLVE,     /* the names of its labels' queues: pop_labels.c */
    POP_ASK_BOARD,   /* the ready board may name its partitions: pop_ready.c */
    POP_SEARCH_ONE,  /* SQL searches the entry `at`, together with other calls: pop_claim.c */
    POP_SEARCH_SOME, /* SQL searches the entries in `picks` */
    POP_SEARCH_ALL,  /* SQL searches all entries, or finds the queues by their labels */
};

/* How a (queue, group) is delivered: as PostgreSQL has it stored. */
enum pop_policy {
    POP_POLICY_UNKNOWN, /* nobody has looked yet */
    POP_PLAIN,
    POP_CONFLATES, /* the newest message of each partition only */
    POP_MIXED,     /* by labels: the queues differ */
};

/* One queue of a call, and what a claim may take from it. */
struct pop_entry {
    struct slice queue, group;
    struct board_key key;
    int32_t batch, partitions; /* 0: SQL chooses (autopilot) */
    int32_t retry_width;       /* jobs that come back, at most */
    int32_t lease_seconds;
    int32_t rank;          /* by labels: the priority in effect */
    int32_t width;         /* partitions, when the group conflates */
    bool default_batch;    /* autopilot, but batch is the default: SQL may deliver less */
    bool chose_partitions; /* autopilot, but a batch of one leaves SQL nothing to choose */
    bool lacks_partitions; /* it asks for a batch, but of the default of one partition */
    bool one_in_order;     /* as in struct pop_queue_params */
};

/* The queues that had some labels at one time. Only queue, key and rank of the entries are set. */
struct pop_labelled {
    size_t users; /* a set, and calls */
    struct kept_memory kept;
    size_t count;
    struct pop_entry entries[];
};

/* What the entries that have no work now say about later. */
struct pop_outlook {
    int64_t again_ms; /* -1: when woken */
    bool blocked;     /* some lack room */
    bool has_work;    /* entries that the claim leaves out may have some */
};

/* A set's ear on one queue. */
struct pop_watch {
    struct waiter waiter;
    struct pop_set *set;
    struct board_key key; /* queue 0: every queue */
};

/* What watching a queue takes, if nobody else watches it. */
enum { POP_WATCH_BYTES = sizeof(struct pop_watch) + sizeof(struct fair_list) };

/* Calls that wait for the same thing: the same queues and groups in any order, the same partition,
 * or the same labels. */
struct pop_set {
    struct table_node node; /* in pop_engine.sets */
    struct pop_engine *engine;
    struct pop_watch *watches;
    size_t watch_count;
    struct fair_list parked;      /* oldest first */
    size_t members;               /* calls that name this set, parked or not */
    unsigned probing;             /* claims of members on their way */
    bool again;                   /* a wake-up came that no later claim has looked at yet */
    bool again_for_room;          /* the same, not counting pushes */
    bool limited;                 /* the last empty claim lacked room: counted in pop_limited */
    bool blocked;                 /* its only queue lacked room, so pushes do not wake it */
    bool known_empty;             /* the last claim came back empty, no wake-up since */
    bool flowing;                 /* the last claim got messages */
    struct loop_timer look_timer; /* SQL said when something may become claimable */
    uint64_t refused_until_ms;    /* no wake-up brings a claim before */
    enum pop_policy policy;       /* what the last claim of all its queues was told */
    bool pinned, by_labels;
    uint64_t partition_hash;
    uint64_t jobs_hash;      /* for Default, that of the job partition; otherwise partition_hash */
    struct fair_entry entry; /* by labels: in the list of pop_doubts.c */
    struct pop_labelled *labelled; /* NULL: not known, or too many */
    bool labels_doubted;           /* they must be resolved before the next claim */
    struct slice key;              /* owned */
};

struct pop_call {
    struct worker *w;
    struct request *r; /* NULL: the client left, or was answered, while the claim was on its way */
    struct pop_caller *caller;
    enum pop_state state;    /* only pop_call_move() changes this and the next */
    struct fair_entry entry; /* in the list of its state: a line, a set or held calls */
    uint64_t arrival;        /* while held: the calls or questions that came before it */
    struct pop_set *set;     /* only with wait */
    struct loop_timer deadline_timer;
    uint64_t started_ms;
    uint64_t deadline_ms;    /* when the caller is answered */
    uint64_t making_ms;      /* a claim first found cursors being made; 0 = not yet */
    uint64_t locked_ms;      /* one first came back empty for another reason */
    bool looked;             /* its first claim was sent */
    uint64_t claim_until_ms; /* no claim starts later: the caller may be gone by its answer */
    uint64_t stop_key;       /* as in struct pop_params */
    struct waiter stop_waiter;

    /* The present attempt. */
    enum pop_step step;
    struct pop_entry at; /* the entry that is claimed from. By labels, its queue may be empty. */
    uint32_t *picks;     /* indexes of entries, ascending; room for `count` */
    size_t pick_count;
    bool partial;            /* the ready board has answered for the entries that are left out */
    struct pop_outlook rest; /* and said this */
    bool awaited;            /* it has been held for a refresh of the board */
    unsigned misses;         /* claims that the board suggested in vain */
    size_t bytes;       /* of its answer, if a claim found that too large (pop_size.h); else 0 */
    bool has_jobs_turn; /* the ready board has named job_partition, and awaits the result */
    bool jobs_backlog;  /* with that turn: as in struct board_turn */
    bool leaves_more;   /* messages may follow those that it has claimed */
    struct uuid job_partition;
    uint64_t skips_known;      /* the newest skip when its claim was queued: pop_skips.h */
    const char *undecryptable; /* why it fails, once its leases are back; in the request's arena */
    enum pop_policy policy;    /* what its own claim was told */
    struct uuid lease_id;
    char lease_text[UUID_TEXT_SIZE];

    /* The request, copied: the call may outlive it. Slices point behind `own`. */
    enum pop_kind kind;
    bool wait, auto_ack, of_ack, must_exist, of_sqs;
    bool commits_late; /* autoAck by way of a lease, so auto_ack is false: pop_encrypted.h */
    enum pop_wish conflation;
    struct slice partition, mode, from, namespace, task;
    struct slice scope;              /* scope_text() */
    uint64_t tenant;                 /* admission_tenant() */
    uint64_t name;                   /* a hash of its queues or namespace, in any order */
    const struct pop_entry *entries; /* `own`, or those of `labelled` */
    size_t count;
    struct pop_labelled *labelled;
    struct pop_entry own[];
};

struct pop_engine {
    struct worker *w;
    struct pop_line named;    /* POP_ASK_BOARD */
    struct pop_line searched; /* POP_SEARCH_ONE */
    struct pop_line lists;    /* the other steps, one call in a statement */
    struct pop_line large;    /* searches for large answers, one call in a statement: pop_size.h */
    struct loop_timer room_timer; /* while the large line waits for memory */
    struct pop_refresh *ready;
    struct fair_queue piggybacks; /* by queue and group: pop_piggyback.c */
    struct table sets;            /* by key */
    struct table skips;           /* pop_skips.c */
    struct pop_doubts *doubts;    /* pop_doubts.c */
    struct pop_served *served;    /* pop_served.c */
    uint64_t waiting; /* calls with wait=true, for the gauge that other workers look at */
    uint64_t keeper_looks, keeper_looked_ms; /* slot_keeper_looks(), and when it last moved */
    bool met_encrypted[1024];                /* by pop_call.name: pop_encrypted.h */
};

/* The bounds of a batch that autopilot chooses, as in log_pop_autopilot_v1. */
enum { POP_AUTO_BATCH_MIN = 100, POP_AUTO_BATCH_MAX = 1000 };

/* How long a host trusts what it knows of so many queues, unless it hears of a change. So it reads
 * about four of them in a fallback interval, but each once a minute. */
static inline uint32_t pop_idle_trust_ms(const struct worker *w, size_t queues)
{
    uint64_t ms = (uint64_t)w->settings.fallback_poll_ms * queues / 4;
    return ms < 60000 ? (uint32_t)ms : 60000;
}

static inline void pop_labelled_drop(struct pop_labelled *labelled)
{
    if (labelled != NULL && --labelled->users == 0) {
        kept_memory_release(&labelled->kept);
        free(labelled);
    }
}

/* Whether it has one queue, and always the same. */
static inline bool pop_call_is_single(const struct pop_call *call)
{
    return call->count == 1 && call->kind != POP_OF_LABELS;
}

/* Whether an empty ready board is answer enough. Otherwise only PostgreSQL says "nothing". */
static inline bool pop_call_trusts_board(const struct pop_call *call)
{
    return call->wait || (call->of_ack && call->kind == POP_OF_LIST);
}

/* The most messages and partitions of a claim without a search. Autopilot gets one partition. */
static inline int32_t pop_call_budget(const struct pop_call *call)
{
    return call->at.batch > 0 ? call->at.batch : POP_AUTO_BATCH_MAX;
}

static inline int32_t pop_call_width(const struct pop_call *call)
{
    int32_t budget = pop_call_budget(call), partitions = call->at.partitions;
    return partitions == 0 ? 1 : partitions < budget ? partitions : budget;
}

/* The budget of a claim that names ordered partitions. */
static inline int32_t pop_call_ordered_budget(const struct pop_call *call)
{
    return call->at.one_in_order ? 1 : pop_call_budget(call);
}

/* Whether the rules of autopilot apply to its lease. */
static inline bool pop_entry_is_sized(const struct pop_entry *entry)
{
    return entry->default_batch || entry->partitions == 0;
}

static inline struct slice pop_call_lease(const struct pop_call *call)
{
    return (struct slice){call->lease_text, UUID_TEXT_SIZE};
}

/* Its lease id may stand on a cursor that its client is not told of: the next claim is another
 * lease. */
static inline void pop_call_change_lease(struct pop_call *call)
{
    call->lease_id = call->of_sqs ? uuid_v8() : uuid_v7();
    uuid_format(&call->lease_id, call->lease_text);
}

/* Whether it may be answered before its lease is durable (QUEEN_CONSUME_FAST). */
static inline bool pop_call_is_relaxed(const struct pop_call *call)
{
    return call->w->settings.consume_fast && !call->auto_ack && !call->commits_late;
}

/* Records what a claim was told. If that holds for all its queues, it is also for the calls of its
 * set that get no claim of their own. */
static inline void pop_call_set_policy(struct pop_call *call, enum pop_policy policy)
{
    call->policy = policy;
    if (call->set != NULL && (pop_call_is_single(call) || call->kind == POP_OF_LABELS))
        call->set->policy = policy;
}

#endif
