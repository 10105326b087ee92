/* The data that the four folders share: a call, split by lifetime, and the events by which the
 * lower folders report to its state machine (request/pop_call.c). */
#ifndef WORKER_POP_H
#define WORKER_POP_H

#include "base/fair_queue.h"
#include "pg/result.h"
#include "shm/board.h"
#include "worker/core/holder.h"
#include "worker/pop/pop_types.h"
#include "worker/wait/waiters.h"

/* The request */

/* One queue of a pop, and how much a claim may take from it. */
struct pop_entry {
    struct slice queue, group;
    struct board_key key;
    int32_t batch, partitions; /* 0: SQL chooses (autopilot) */
    int32_t retry_width;       /* the most retried jobs in one answer */
    int32_t lease_seconds;
    int32_t rank;          /* in a pop by labels, the queue's priority */
    int32_t width;         /* the most partitions, if the group conflates */
    bool default_batch;    /* autopilot is on and the client set no batch, so SQL may shorten it */
    bool chose_partitions; /* autopilot is on, but a batch of one can only take one partition */
    bool lacks_partitions; /* the client set a batch, but left partitions at its default of one */
    bool one_in_order, batch_retries;      /* as in struct pop_queue_params */
    int32_t asked_batch, asked_partitions; /* the same, but 0 = left out */
};

/* What the client asked for. It never changes. It is a copy of struct pop_params, because a call
 * can outlive its client. Its slices point behind `entries`. */
struct pop_request {
    enum pop_kind kind;
    bool wait, auto_ack, of_ack, must_exist, of_sqs, has_looked;
    bool single;       /* it names exactly one queue */
    bool uses_board;   /* the ready board may name its partitions; otherwise SQL searches */
    bool trusts_board; /* an empty ready board is enough to answer that there is no message */
    enum pop_flag conflation;
    struct slice partition, mode, from, namespace, task;
    struct holder holder; /* nobody under autoAck */
    struct slice scope;   /* scope_text() */
    uint64_t tenant;      /* admission_tenant() */
    uint64_t queues_hash; /* of its queues in any order, or of its namespace */
    uint64_t stop_key;    /* as in struct pop_params */
    uint64_t started_ms;
    size_t count; /* a pop by labels has one entry, which names no queue */
    struct pop_entry entries[];
};

/* One attempt to claim */

/* What a queued call does when its turn comes. */
enum pop_step {
    POP_ASK_BOARD,     /* ask the ready board which partition to claim: claim/pop_plan.h */
    POP_AWAIT_REFRESH, /* the same, once PostgreSQL has refreshed the board */
    POP_RESOLVE,       /* find the queues that have the call's labels: claim/pop_labels.h */
    POP_SEARCH_ONE,    /* let SQL search the entry `target`, together with other calls */
    POP_SEARCH_SOME,   /* let SQL search the entries in `picks` */
    POP_SEARCH_ALL,    /* let SQL search all entries, or find the queues by their labels */
};

/* Whether a group conflates, as PostgreSQL has it stored. */
enum pop_policy {
    POP_POLICY_UNKNOWN,
    POP_PLAIN,
    POP_CONFLATES, /* it gets only the newest message of each partition */
    POP_MIXED,     /* the queues of a pop by labels differ */
};

/* SQL gives this retry time for rows that another call has locked. */
enum { POP_SOON_MS = 20 };

/* And this one while a pop with autoAck holds a lease only to decrypt its batch. */
enum { POP_TURN_MS = 5 };

/* When to try again, according to the entries that have given nothing. */
struct pop_recheck {
    int64_t after_ms; /* 0: at once; -1: after a wake-up */
    bool blocked;     /* a pause or a limit blocks some of them */
    bool work_left;   /* entries that the claim left out may have work */
};

/* It starts when the call arrives or is woken, and ends with messages or a return to waiting. It
 * may take several statements. claim/pop_attempt.h resets and changes it. */
struct pop_attempt {
    enum pop_step step;
    unsigned misses;         /* claims that the ready board suggested, and that found nothing */
    uint64_t refresh_serial; /* the board refresh that it has waited for; 0 = none */
    size_t answer_bytes;     /* set if SQL declined the claim as too large: claim/pop_size.h */

    /* Which queue. */
    const struct pop_entry *entries; /* the request's, or those of `labelled` */
    size_t count;
    struct pop_labelled *labelled; /* a counted reference: wait/pop_set.h */
    uint32_t *picks;               /* indexes of entries, ascending */
    size_t pick_count;
    bool filtered;           /* the ready board has answered for the entries that are left out */
    uint64_t skips_serial;   /* the newest skip when it was queued: claim/pop_skips.h */
    struct pop_entry target; /* the entry that it claims from; by labels, it may name no queue */

    /* Which partition. */
    struct uuid partition;  /* the one that the ready board has named */
    bool has_job_partition; /* it is a job partition, and the board awaits the claim's result */
    bool job_backlog;       /* with has_job_partition: several jobs are ready */

    /* What it has found. */
    struct pop_recheck recheck;
    enum pop_policy policy;
    uint64_t leased_queue;     /* the hash of the queue of its last batch; 0 = none yet */
    bool leaves_more;          /* messages may follow those that it has claimed */
    bool commits_late;         /* autoAck by way of a lease: deliver/pop_encrypted.h */
    const char *undecryptable; /* the error for the client; in the client's arena */
};

/* The wait */

/* The call's time limits, and its part in a wait set. It spans all attempts. Times are those of
 * loop_now_ms(). */
struct pop_wait {
    struct pop_set *set;         /* NULL unless the call is a long poll: wait/pop_set.h */
    LIST_ENTRY(pop_call) member; /* in its set's calls */
    struct loop_timer timer;
    struct waiter stop_waiter; /* for the request's stop_key */
    uint64_t deadline_ms;      /* when the client is answered */
    uint64_t claim_until_ms;   /* only a poll's first claim starts later */
    bool has_checked;          /* the call has had a claim, or an answer of the ready board */
    /* For a pop without wait: when a claim first found cursors being made, and first found rows
     * locked; 0 = never. */
    uint64_t seeding_since_ms, locked_since_ms;
};

/* The call */

/* request/pop_call.c explains the states, and only that file changes them. */
enum pop_state {
    POP_IDLE,
    POP_NAMING,
    POP_QUEUED,
    POP_CLAIMING,
    POP_PARKED,
    POP_BACKING_OFF,
    POP_RELEASING,
};

struct pop_call {
    struct worker *w;
    struct request *client; /* NULL once it has left or has been answered */
    struct pop_caller *caller;
    enum pop_state state;
    struct fair_entry entry; /* in a line, a wait set or `naming`, as the state says */
    uint64_t queued_ms;      /* since when it has been in that line */
    struct uuid lease_id;    /* that its next claim will use */
    char lease_text[UUID_TEXT_SIZE];

    const struct pop_request *request;
    struct pop_attempt attempt;
    struct pop_wait wait;
};

/* Events */

enum pop_claim_status {
    CLAIM_LEASED,    /* rows [first, last) have its messages */
    CLAIM_EMPTY,     /* nothing is claimable; attempt.recheck says when that may change */
    CLAIM_TOO_FEW,   /* minPopWaitTime holds the messages back for retry_after_ms */
    CLAIM_MISSED,    /* what the ready board suggested had nothing */
    CLAIM_OVERTAKEN, /* a call with autoAck went first, and has left messages */
    CLAIM_TOO_LARGE, /* SQL leased nothing, because the answer would take answer_bytes */
    CLAIM_UNDECIDED, /* the statement could not serve this call, which goes on with next_step */
    CLAIM_RESOLVED,  /* the statement has found the queues of its labels */
    CLAIM_NO_QUEUE,  /* the queue is missing, and the request has must_exist */
    CLAIM_MOVED,     /* another queue serves one of its groups */
    CLAIM_DENIED,    /* it is its group's first pop, and may not choose what it asks for */
    CLAIM_FAILED,    /* PostgreSQL refused the statement, or did not answer */
};

/* What a statement means for one of its calls. The status names the fields that are set. */
struct pop_claim {
    enum pop_claim_status status;
    const PGresult *rows;
    int first, last;
    int64_t retry_after_ms;
    size_t answer_bytes;
    enum pop_step next_step;
};

/* The only way in which claim/ and wait/ call the state machine. */
struct pop_events {
    /* The call is first in its line, which may send a statement. It leaves the line. True: it is
     * claiming, and must be added to that statement. False: it may have been freed. */
    bool (*turn)(struct pop_call *call);
    /* A push will try to lease to this parked call, or an ack to the idle call of its `next`. */
    void (*attached)(struct pop_call *call);
    /* The call's statement has ended. The call may be freed. */
    void (*claimed)(struct pop_call *call, struct pop_claim claim);
    /* The wait set has chosen this parked call to check for messages. */
    void (*woken)(struct pop_call *call);
};

/* A worker's pops. Each part belongs to the file that is named beside it. */
struct pop_engine {
    struct worker *w;
    const struct pop_events *events;
    struct pop_lines *lines;             /* claim/pop_line.c */
    struct pop_holders *holders;         /* claim/pop_holders.c */
    struct fair_list naming;             /* request/pop_call.c: the calls in POP_NAMING */
    struct pop_refresh *refresh;         /* claim/pop_refresh.c */
    struct table skips;                  /* claim/pop_skips.c */
    struct table sets;                   /* wait/pop_set.c */
    uint64_t long_polls;                 /* wait/pop_wake.c: the members of all sets */
    struct pop_label_watch *label_watch; /* wait/pop_label_watch.c */
    struct pop_served *served;           /* deliver/pop_served.c */
    bool met_encrypted[1024];            /* deliver/pop_encrypted.c, by queues_hash */
    /* request/pop_engine.c: slot_keeper_looks(), and when it last rose. */
    uint64_t keeper_checks, keeper_checked_ms;
};

static inline void pop_report(struct pop_call *call, struct pop_claim claim)
{
    call->w->pop->events->claimed(call, claim);
}

/* What claim/ and deliver/ both need to know of a call */

/* The bounds of a batch that autopilot chooses, as in paced_batch_v1. */
enum { POP_AUTO_BATCH_MIN = 100, POP_AUTO_BATCH_MAX = 1000 };

/* The most messages of a claim without a search. */
static inline int32_t pop_call_budget(const struct pop_call *call)
{
    int32_t batch = call->attempt.target.batch;
    return batch > 0 ? batch : POP_AUTO_BATCH_MAX;
}

/* The most partitions or jobs of such a claim. Autopilot gets one. */
static inline int32_t pop_call_width(const struct pop_call *call)
{
    int32_t budget = pop_call_budget(call), partitions = call->attempt.target.partitions;
    return partitions == 0 ? 1 : partitions < budget ? partitions : budget;
}

/* Whether the claim itself commits the messages, so that there is no lease. */
static inline bool pop_call_auto_commits(const struct pop_call *call)
{
    return call->request->auto_ack && !call->attempt.commits_late;
}

static inline struct slice pop_call_lease(const struct pop_call *call)
{
    return (struct slice){call->lease_text, UUID_TEXT_SIZE};
}

/* Gives the call a new lease id. It needs one whenever the old id may be stored on a cursor
 * without its client having been told. */
static inline void pop_call_change_lease(struct pop_call *call)
{
    const struct pop_request *request = call->request;
    enum lease_kind kind = request->auto_ack ? LEASE_OF_AUTO_ACK
                           : request->of_sqs ? LEASE_OF_SQS
                                             : LEASE_OF_CONSUMER;
    call->lease_id = holder_new_lease(&request->holder, kind);
    uuid_format(&call->lease_id, call->lease_text);
}

#endif
