/* One queen-worker process: what its parts share. Everything here belongs to the engine thread. */
#ifndef WORKER_WORKER_H
#define WORKER_WORKER_H

#include "base/fair_queue.h"
#include "base/loop.h"
#include "base/name_limits.h"
#include "base/settings.h"
#include "base/table.h"
#include "fcgi/server.h"
#include "log/segment.h"
#include "pg/call.h"
#include "shm/dedup.h"
#include "shm/shm.h"
#include "shm/slots.h"
#include "shm/space.h"
#include "worker/core/scope.h"

struct admission;
struct block_wait;
struct cipher;
struct queue_list;
struct queue_lists;
struct gate;
struct group_activity;
struct push_fusion;
struct push_limiter;
struct push_spool;
struct pop_engine;
struct ack_pipe;
struct wake_out;

/* The worker's last look at the disk. */
struct storage {
    struct space space;
    uint64_t looked_ms;
    uint64_t pending; /* bytes of the host's accepted writes that had no answer yet */
    uint64_t taken;   /* bytes that this worker has accepted since */
};

/* See lifecycle/drain.h. */
struct drain {
    bool is_on;
    bool has_served;         /* since the last heartbeat, apart from health checks and scrapes */
    uint64_t polls_ended_ms; /* polls that arrived earlier wait no longer */
};

/* See decline.h. */
struct decline {
    bool knows_balancer;
    uint64_t until_ms; /* after an outage, it goes on declining until then */
};

struct worker {
    struct settings settings;
    struct loop *loop;
    struct shm *shm;
    struct slot slot;
    struct fcgi_server *server;
    struct drain drain;
    struct decline decline;
    struct gate *gate; /* NULL with authentication off */
    struct admission *admission;
    /* Separate lanes, so that one kind of work cannot starve another; see work.c. */
    struct pg_lane *push_lane, *pop_lane, *ack_lane, *admin_lane;
    struct pg_lane *kv_lane; /* key/value and timers */
    struct pg_lane *transaction_lane;
    struct pg_lane *streams_lane;
    struct pg_lane *report_lane; /* listings that read a row per partition, seeks */
    int timers_fifo;             /* to the keeper; -1 = not open */
    struct push_fusion *push;
    struct push_limiter *push_limiter, *transaction_limiter; /* for queues with maxSize */
    struct push_spool *spool;
    struct pop_engine *pop;
    struct fair_queue waiters;    /* waiters.h */
    struct fair_queue long_polls; /* long_poll.c */
    struct ack_pipe *ack;
    struct wake_out *wake;
    struct group_activity *group_activity;
    struct segment_packer *packer;
    struct segment_unpacker *unpacker;
    struct cipher *cipher;
    struct queue_lists *queue_lists;        /* owns the lists below */
    struct queue_list *limited_queues;      /* maxSize is in effect */
    struct queue_list *byte_limited_queues; /* retentionBytes is in effect */
    struct queue_list *capped_queues;       /* have a maxConcurrency */
    struct queue_list *filtered_groups;     /* pairs of a queue and a group */
    struct queue_list *spread_queues;       /* spread differs from that of a new queue */
    struct queue_list *encrypted_queues;    /* without a key: those that other hosts encrypt */
    struct queue_list *blocks;              /* blocked subjects and suspended tenants */
    struct block_wait *block_wait;
    struct buf sealing;                     /* scratch: the payload being sealed */
    struct buf hashes;              /* scratch: transaction hashes of the segment being written */
    struct dedup_suspects suspects; /* scratch: of the statement being built */
    struct storage storage;         /* storage.c */
    bool stopping;                  /* SIGTERM came: answer, park nothing, exit when drained */
};

/* The deadline of a request that arrives now. */
static inline uint64_t worker_deadline_ms(const struct worker *w)
{
    return loop_now_ms(w->loop) + (uint64_t)w->settings.request_timeout_ms;
}

static inline bool worker_has_key(const struct worker *w)
{
    return *w->settings.encryption_key != '\0';
}

#define WORKER_COUNT(w, field, n) slot_count(&(w)->slot.counters->field, (n))

/* Recorded for a request that was dropped because its client left. */
enum { STATUS_CLIENT_LEFT = 499 };

#define QUEUE_MODE_GROUP "__QUEUE_MODE__"

/* Results of name_check() and scope_queue(). */
enum { NAME_INVALID = 400, NAME_FORBIDDEN = 403, NAME_TOO_LONG = 413 };

/* Checks a queue, partition or group name: 1 to 512 bytes, UTF-8, no NUL. Returns 0, or the HTTP
 * status (400, 413) with err naming the field, the limit and what was found. */
[[nodiscard]] int name_check(const char *field, struct slice name, struct err *err);

/* The same for a group that a client consumes as, which must not be a reading queue's place. */
[[nodiscard]] int name_check_consumer(const char *field, struct slice group, struct err *err);

/* Whether a group is a reading queue's place. */
bool name_is_reader_group(struct slice group);
/* The same for the place of a filtered group. */
bool name_is_filter_place(struct slice group);

/* The stricter rule of locks and ephemeral queues: at most max_bytes, and no control character. */
[[nodiscard]] bool name_check_printable(const char *field, struct slice name, size_t max_bytes,
                                        struct err *err);

#define STORAGE_FULL "storage_full"

/* Looks how full the database's disk is. */
void storage_look(struct worker *w);
/* Before messages are taken: true when there is no room for them. Call it again after
 * request_reserve(). */
[[nodiscard]] bool storage_is_full(struct worker *w, struct request *r);
/* The same, and then r was answered 507. */
[[nodiscard]] bool storage_refuses(struct worker *w, struct request *r);
/* The same for key/value entries and stream state. They may use most of the reserve if the request
 * also settles messages, or if QUEEN_DATA_DIR is set. */
[[nodiscard]] bool storage_refuses_values(struct worker *w, struct request *r, bool settles);
/* Whether PostgreSQL's disk is full and no earlier try may have committed. */
[[nodiscard]] bool storage_stopped(struct worker *w, const struct pg_outcome *outcome,
                                   bool unsettled);
/* The same, and then r was answered 507. */
[[nodiscard]] bool storage_failed(struct worker *w, struct request *r, const struct pg_call *call,
                                  const struct pg_outcome *outcome);
void storage_answer_full(struct request *r);

#endif
