/* The state of pops: one struct per call from its arrival to its answer, sets of parked calls that
 * wait for the same thing, and the worker's engine. README.md shows which file does what. */
#ifndef WORKER_POP_H
#define WORKER_POP_H

#include "shm/board.h"
#include "worker/pop/pop_line.h"
#include "worker/wait/waiters.h"

enum pop_state {
    POP_IDLE,     /* being handled right now */
    POP_QUEUED,   /* waits for a connection to claim with */
    POP_AWAITING, /* waits for an ack to ride on: pop_piggyback.h */
    POP_CLAIMING, /* its claim is on its way */
    POP_PARKED,   /* waits for a wake-up, in its set */
};

/* How a (queue, group) is delivered: as PostgreSQL has it stored. */
enum pop_policy {
    POP_POLICY_UNKNOWN, /* nobody has looked yet */
    POP_PLAIN,
    POP_CONFLATES, /* the newest message of each partition only */
    POP_MIXED,     /* discovery: the queues differ */
};

/* What a parameter that may be left out says. */
enum pop_wish { POP_UNSAID, POP_NO, POP_YES };

/* Calls that wait for the same thing: same queue (or namespace and task), partition and group. */
struct pop_set {
    struct table_node node; /* in pop_engine.sets */
    struct waiter waiter;   /* a discovery set waits for every queue */
    struct pop_engine *engine;
    struct fair_list parked;      /* oldest first */
    size_t members;               /* calls that name this set, parked or not */
    unsigned probing;             /* claims of members on their way */
    bool again;                   /* a wake-up came that no later claim has looked at yet */
    bool again_for_room;          /* the same, not counting pushes */
    bool limited;                 /* the last empty claim lacked room: counted in pop_limited */
    bool blocked;                 /* the last claim lacked room, so pushes do not wake it */
    bool known_empty;             /* the last claim came back empty, no wake-up since */
    bool flowing;                 /* the last claim got messages */
    struct loop_timer look_timer; /* SQL said when something may become claimable */
    uint64_t refused_until_ms;    /* no wake-up brings a claim before */
    enum pop_policy policy;       /* what the last claim was told */
    uint64_t queue_hash, partition_hash, group_hash;
    uint64_t jobs_hash; /* for Default, that of the job partition; otherwise partition_hash */
    bool pinned, discovery;
    struct slice key; /* owned */
};

/* What a call has delivered, for a caller that holds its answer back. */
struct pop_receipt {
    struct pop_return *leases; /* NULL: nothing */
    uint64_t stale_ms;         /* half of the lease is over then */
};

struct pop_call {
    struct worker *w;
    struct request *r; /* NULL: the client left, or was answered, while the claim was on its way */
    enum pop_state state;    /* only pop_call_move() changes this and the next */
    struct fair_entry entry; /* in the list of its state: a line, a set or held calls */
    uint64_t arrival;        /* while held: how many were held before it */
    unsigned misses;     /* partitions that the board named for it and had nothing */
    size_t bytes;        /* of its answer, if a claim found that too large (pop_size.h); else 0 */
    struct pop_set *set; /* only with wait */
    struct loop_timer deadline_timer;
    uint64_t started_ms;
    uint64_t deadline_ms;    /* when the caller is answered */
    uint64_t missed_ms;      /* its first claim came back empty; 0 = not yet */
    bool looked;             /* its first claim was sent */
    uint64_t claim_until_ms; /* no claim starts later: the caller may be gone before its answer */
    bool has_jobs_turn;      /* the ready board has named job_partition, and awaits the result */
    bool jobs_backlog;       /* with that turn: as in struct board_turn */
    bool leaves_more;        /* messages may follow those that it has claimed */
    struct uuid job_partition;
    struct pop_receipt *receipt; /* may be NULL */
    /* The request, copied: the call may outlive it. Slices point into text. */
    bool wait, auto_ack, discovery, pinned;
    bool of_ack;       /* the answer to an ack waits for it: pop_next.h */
    bool commits_late; /* autoAck by way of a lease, so auto_ack is false: pop_encrypted.h */
    int32_t batch, partitions; /* 0: SQL chooses (autopilot) */
    bool default_batch;        /* autopilot, but batch is the default: SQL may deliver less */
    bool chose_partitions;     /* autopilot, but a batch of one leaves SQL nothing to choose */
    bool lacks_partitions;     /* it asks for a batch, but of the default of one partition */
    int32_t retry_width;       /* jobs that come back, at most */
    int32_t lease_seconds;
    int32_t width; /* partitions, when the group conflates */
    enum pop_wish conflation;
    enum pop_policy policy; /* what its own claim was told */
    struct slice queue, partition, group, mode, from, namespace, task;
    struct slice scope; /* scope_text() */
    struct uuid lease_id;
    char lease_text[UUID_TEXT_SIZE];
    char text[];
};

struct pop_engine {
    struct worker *w;
    struct pop_line named;     /* the ready board names their partition: pop_ready.c */
    struct pop_line searched;  /* SQL searches for it: pop_claim.c */
    struct pop_line discovery; /* the same over many queues, one call in a statement */
    struct pop_line large;     /* searches for large answers, one call in a statement: pop_size.h */
    struct loop_timer room_timer; /* while the large line waits for memory */
    struct pop_refresh *ready;
    struct fair_queue piggybacks; /* by queue and group: pop_piggyback.c */
    struct table sets; /* by key */
    uint64_t waiting;  /* calls with wait=true, for the gauge that other workers look at */
    uint64_t keeper_looks, keeper_looked_ms; /* slot_keeper_looks(), and when it last moved */
    bool met_encrypted[1024];                /* by queue hash: pop_encrypted.h */
};

/* The bounds of a batch that autopilot chooses, as in log_pop_autopilot_v1. */
enum { POP_AUTO_BATCH_MIN = 100, POP_AUTO_BATCH_MAX = 1000 };

/* The most messages and partitions of a claim without a search. Autopilot gets one partition. */
static inline int32_t pop_call_budget(const struct pop_call *call)
{
    return call->batch > 0 ? call->batch : POP_AUTO_BATCH_MAX;
}

static inline int32_t pop_call_width(const struct pop_call *call)
{
    int32_t budget = pop_call_budget(call);
    return call->partitions == 0 ? 1 : call->partitions < budget ? call->partitions : budget;
}

/* Whether the rules of autopilot apply to its lease. */
static inline bool pop_call_is_sized(const struct pop_call *call)
{
    return call->default_batch || call->partitions == 0;
}

static inline struct slice pop_call_lease(const struct pop_call *call)
{
    return (struct slice){call->lease_text, UUID_TEXT_SIZE};
}

/* Its lease id may stand on a cursor that its client is not told of: the next claim is another
 * lease. */
static inline void pop_call_change_lease(struct pop_call *call)
{
    call->lease_id = uuid_v7();
    uuid_format(&call->lease_id, call->lease_text);
}

static inline struct board_key pop_call_key(const struct pop_call *call)
{
    return (struct board_key){table_hash(call->queue, (struct slice){0}),
                              table_hash(call->group, (struct slice){0})};
}

/* Whether it may be answered before its lease is durable (QUEEN_CONSUME_FAST). */
static inline bool pop_call_is_relaxed(const struct pop_call *call)
{
    return call->w->settings.consume_fast && !call->auto_ack && !call->commits_late;
}

/* Records what a claim was told, also for the calls of its set that get no claim of their own. */
static inline void pop_call_set_policy(struct pop_call *call, enum pop_policy policy)
{
    call->policy = policy;
    if (call->set != NULL)
        call->set->policy = policy;
}

#endif
