/* Pops: one struct per call from its arrival to its answer, claims that travel together, and sets
 * of parked calls that wait for the same thing. */
#ifndef WORKER_POP_H
#define WORKER_POP_H

#include "pg/result.h"
#include "worker/core/route_call.h"
#include "worker/wait/waiters.h"
#include "worker/pop/pop_line.h"

enum pop_state {
    POP_IDLE,     /* being handled right now */
    POP_QUEUED,   /* waits for a connection to claim with */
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

/* Why a claim brought nothing. */
enum pop_lack {
    POP_LACKS_WORK,  /* nothing is claimable */
    POP_LACKS_BATCH, /* there is less than the call waits for (minPopWaitTime) */
    POP_LACKS_ROOM,  /* a pause or a limit blocks the group */
};

/* Calls that wait for the same thing: same queue (or namespace and task), partition and group. */
struct pop_set {
    struct table_node node; /* in pop_engine.sets */
    struct waiter waiter;   /* a discovery set waits for every queue */
    struct pop_engine *engine;
    struct pop_calls parked;      /* oldest first */
    size_t members;               /* calls that name this set, parked or not */
    unsigned probing;             /* claims of members on their way */
    bool again;                   /* a wake-up came that no later claim has looked at yet */
    bool again_for_room;          /* the same, not counting pushes */
    bool limited;                 /* the last empty claim lacked room: counted in pop_limited */
    bool blocked;                 /* the last claim lacked room, so pushes do not wake it */
    bool known_empty;             /* the last claim came back empty, no wake-up since */
    struct loop_timer look_timer; /* SQL said when something may become claimable */
    uint64_t refused_until_ms;    /* no wake-up brings a claim before */
    enum pop_policy policy;       /* what the last claim was told */
    uint64_t queue_hash, partition_hash, group_hash;
    bool pinned, discovery;
    struct slice key; /* owned */
};

struct pop_call {
    struct worker *w;
    struct request *r; /* NULL: the client left, or was answered, while the claim was on its way */
    enum pop_state state;   /* only pop_call_move() changes this and the next two */
    struct pop_calls *list; /* of its line while queued, of its set while parked, else NULL */
    TAILQ_ENTRY(pop_call) link;
    unsigned misses;     /* partitions that the board named for it and had nothing */
    size_t bytes;        /* of its answer, if a claim found that too large (pop_size.h); else 0 */
    struct pop_set *set; /* only with wait */
    struct loop_timer deadline_timer;
    uint64_t started_ms;
    uint64_t deadline_ms;    /* when the caller is answered */
    uint64_t missed_ms;      /* its first claim came back empty; 0 = not yet */
    bool looked;             /* its first claim was sent */
    uint64_t claim_until_ms; /* no claim starts later: the caller may be gone before its answer */
    /* The request, copied: the call may outlive it. Slices point into text. */
    bool wait, auto_ack, discovery, pinned;
    bool commits_late;         /* autoAck by way of a lease, so auto_ack is false: pop_settle.h */
    int32_t batch, partitions; /* 0: SQL chooses (autopilot) */
    bool default_batch;        /* autopilot, but batch is the default: SQL may deliver less */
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
    struct pop_ready *ready;
    struct table sets; /* by key */
    uint64_t waiting;  /* calls with wait=true, for the gauge that other workers look at */
    uint64_t keeper_looks, keeper_looked_ms; /* slot_keeper_looks(), and when it last moved */
    bool met_encrypted[1024];                /* by queue hash: pop_settle.h */
};

void pop_engine_start(struct worker *w);
/* The pop lane has a free connection. */
void pop_lane_idle(void *worker);
/* Once a second. The keeper looks for what no wake-up told of; while it is stopped or without a
 * database connection, all waiters (waiters.h) look for themselves. */
void pop_watch_keeper(struct worker *w);
/* SIGTERM: every parked call is answered 204. */
void pop_answer_parked(struct worker *w);

/* --- between the pop files --- */

/* Fires pop_call.deadline_timer. */
void pop_deadline(struct loop_timer *timer);
/* Changes the state. The call leaves the list that holds it, and enters `list` unless that is NULL.
 */
void pop_call_move(struct pop_call *call, enum pop_state state, struct pop_calls *list, bool first);
/* Queues a call for a claim. */
void pop_call_claim(struct pop_call *call);
/* Puts a call that still wants a claim into a line, first or last; its set counts it as looking
 * already. */
void pop_call_queue(struct pop_call *call, struct pop_line *line, bool first);
/* A call that looked before and waited for a connection until its caller's deadline is near: it
 * goes back to its set, which lets another look. True: it has. */
MUST_CHECK bool pop_call_too_late(struct pop_call *call);
/* The call still wants a claim. Its set goes on looking when its client has left, or when its time
 * is over and it is answered. */
void pop_call_again(struct pop_call *call, struct pop_line *line);
/* What a claim brought. rows [first, last) of r belong to the call; none with a partition: empty.
 */
void pop_call_deliver(struct pop_call *call, const PGresult *r, int first, int last);
/* Nothing claimable; look again in retry_after_ms (-1: when woken; 0: at once). */
void pop_call_empty(struct pop_call *call, int64_t retry_after_ms, enum pop_lack lack);
/* The claim failed. */
void pop_call_failed(struct pop_call *call);
/* Ends the call with an answer. */
void pop_call_answer_empty(struct pop_call *call);
void pop_call_free(struct pop_call *call);

/* Columns of log_pop_multi_v1 and log_pop_discover_v1. */
enum {
    POP_CLAIM,
    POP_QUEUE,
    POP_PARTITION_ID,
    POP_PARTITION,
    POP_BATCH_END,
    POP_LEASE_SECONDS,
    POP_ATTEMPT,
    POP_BASE,
    POP_START,
    POP_TAKE,
    POP_CREATED,
    POP_BLOB,
    POP_RETRY_MS,
    POP_CONFLATION,
    POP_CONFLATED,
    POP_HELD,
    POP_AUTO_PARTITIONS,
    POP_AUTO_BATCH,
    POP_BLOCKED,
};
#define POP_COLUMNS                                                                                \
    "claim, queue, partition_id, partition, batch_end, lease_seconds, attempt, base_offset,"       \
    " start_idx, take, created_at, blob, retry_after_ms, conflation, conflated, held,"             \
    " auto_partitions, auto_batch, blocked"

/* The same of log_pop_serve_v1 behind POP_CLAIM, and whether something is left behind the batch. */
#define POP_SERVED_COLUMNS                                                                         \
    "queue, partition_id, partition, batch_end, lease_seconds, attempt, base_offset, start_idx,"   \
    " take, created_at, blob, null::int, false, null::int, false, null::int, null::int,"           \
    " false, more"
enum { POP_MORE = POP_BLOCKED + 1 };

struct slice pop_call_lease(const struct pop_call *call);
/* Binds p_chosen of log_pop_serve_v1. */
void pop_bind_chosen(struct pg_params *params, struct pop_call *const *calls, size_t count);

/* How long a statement that no client waits for is retried. */
enum { POP_CLEANUP_MS = 180000 };

/* Hands back what the call has leased, or may have, in up to `most` partitions; with the lease id
 * that it has now. Of auto_ack calls nothing is leased, and nothing happens. */
struct pop_return *pop_return_new(const struct pop_call *call, size_t most);
/* queue: hash. Rows of one partition follow each other. */
void pop_return_add(struct pop_return *back, uint64_t queue, const struct uuid *partition);
void pop_return_send(struct pop_return *back);

/* Offsets from .. to. */
struct pop_run {
    int64_t from, to;
};
/* Files dead letters for what a batch (of the partition of that row) has and cannot be read; runs
 * holds struct pop_run. whole: it has nothing else, and is completed. */
void pop_unreadable_send(const struct pop_call *call, const PGresult *r, int row,
                         const struct buf *runs, bool whole);

/* The ready board's part. */
void pop_ready_start(struct pop_engine *engine);
/* Whether the board may name the partition for it. */
bool pop_ready_serves(const struct pop_call *call);
/* What a search brought is leased now: rows [first, last) as in pop_call_deliver(). */
void pop_ready_note(const struct pop_call *call, const PGresult *r, int first, int last);
/* A search that was sent at asked_us (clock_mono_us()) lacked room. The board stops serving the
 * group, so that the end of any of its leases wakes its polls. */
void pop_ready_close(const struct pop_call *call, uint64_t asked_us);
void pop_ready_lane_idle(struct pop_engine *engine);
/* Delivers rows [first, last), POP_SERVED_COLUMNS of batches that were entered as leased. */
void pop_ready_deliver(struct pop_call *call, const PGresult *r, int first, int last);
/* Enters a batch that was leased. */
void pop_ready_leased(const struct pop_call *call, const PGresult *r, int row, bool more);

/* Renders the delivered rows, registers the leases; body gets the whole JSON answer. Returns the
 * number of messages, or -1 with err if one of them cannot be decrypted. */
ssize_t pop_render(struct pop_call *call, const PGresult *r, int first, int last, struct buf *body,
                   struct err *err);
/* The answer of a call that got nothing, when it has a policy to tell; false: it has not. */
bool pop_render_empty(const struct pop_call *call, struct buf *body);

/* Parking. */
void pop_sets_init(struct pop_engine *engine);
void pop_park_join(struct pop_call *call);  /* names its set; before its first claim */
void pop_park_leave(struct pop_call *call); /* no longer waits */
/* A member's claim is over: it got something. */
void pop_park_served(struct pop_set *set);
/* PostgreSQL refuses the claim of a member: the set looks again in a second, whatever wakes it. */
void pop_park_refused(struct pop_set *set);
/* A member's claim is over: it got nothing. See pop_call_empty(). */
void pop_park_probed(struct pop_set *set, int64_t retry_after_ms, enum pop_lack lack);
/* How long a claim that starts now may be held for more to come; 0 = not at all. */
int32_t pop_park_hold_ms(const struct pop_call *call);
/* A member that was to look left before it did. */
void pop_park_unprobed(struct pop_set *set);
/* The ready board knows more about a queue and group: calls that it serves look again. */
void pop_park_looked(struct pop_engine *engine, uint64_t queue, uint64_t group);
/* Takes out a parked call that waits for the next message of the partition, whichever it is: its
 * claim is on its way from now on. NULL: there is none, or more than that message is to be had. */
struct pop_call *pop_park_offer(struct pop_engine *engine, struct slice queue,
                                const struct uuid *partition);
bool pop_park_known_empty(const struct pop_call *call);

/* Route handlers. */
void pop_handle_queue(const struct route_call *c);
void pop_handle_partition(const struct route_call *c);
void pop_handle_discovery(const struct route_call *c);

#endif
