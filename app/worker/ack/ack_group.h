/* The items and groups of an ack request, and the ways a group ends. */
#ifndef WORKER_ACK_GROUP_H
#define WORKER_ACK_GROUP_H

#include "log/txn_hash.h"
#include "shm/registry.h"
#include "worker/core/dead_letter.h"
#include "worker/pop/pop_next.h"
#include "worker/pop/pop_piggyback.h"

enum ack_status { ACK_COMPLETED, ACK_FAILED, ACK_RETRY, ACK_DLQ };

/* As SQL spells it. */
struct slice ack_status_word(enum ack_status status);

/* One acknowledgement. In the request's arena. */
struct ack_item {
    struct slice transaction_id;
    struct txn_hash hash;
    int64_t offset; /* of a job or a dead letter; otherwise -1 */
    enum ack_status status;
    struct slice reason;     /* why it failed; empty = none */
    int64_t delay_ms;        /* until it is delivered again; -1 = the queue decides */
    struct slice result;     /* of a job, as stored; p NULL = none, empty = dropped */
    struct ack_group *group; /* NULL in a transaction */
    /* The answer. */
    bool success, lease_released, dlq, noop;
    struct slice error; /* p NULL = null */
};

/* The items of one (partition, lease): decided together, independent of other groups. The jobs of
 * a job partition share a group, but each gets its own answer. */
struct ack_group {
    struct ack_request *request;
    struct ack_group *next;
    struct slice lease_text; /* as sent; empty = lease-less */
    struct uuid partition_id, lease_id;
    bool partition_is_uuid, lease_is_minted; /* else the id above says nothing */
    bool jobs;
    bool all_completed;
    bool has_results;
    struct ack_item **items;
    size_t count;
    uint64_t queue; /* hash, for the wake-up after a release; 0 = not known */
    /* The step under way. */
    struct pg_call pg;
    struct loop_timer timer; /* the flusher's deadline */
    struct table_node ticket_node;
    uint64_t ticket;
    bool by_hash; /* the flusher gets its hashes instead of a position; otherwise: */
    struct registry_part part;
    bool whole;    /* the part is its batch */
    bool releases; /* the part ends its batch */
    bool single;   /* as in struct registry_batch */
    struct piggyback piggyback;
    int32_t conflated; /* undelivered messages that this ack retires too; -1 = not conflated */
    struct dead_letter poison;
};

struct ack_request {
    struct worker *w;
    struct request *r;
    struct slice consumer_group;
    struct ack_item *items;
    size_t count;
    struct ack_group *groups;
    struct ack_group *next; /* to be started; NULL = all are */
    size_t open;            /* groups not decided yet */
    size_t running;         /* those of them that are started */
    bool starting;
    bool counts_only;     /* "answer":"counts" */
    bool unknown;         /* some group's outcome could not be settled: the answer is 503 */
    struct pop_next *pop; /* NULL without the field next */
    void (*group_done)(struct ack_request *ack);
};

/* The partitionId that an item of a group was sent with. */
struct uuid ack_item_partition(const struct ack_item *item);

/* Ends a group; answers the request after the last. */
void ack_group_done(struct ack_group *g);
/* The same with one error on every item. text must be a literal or live in the request's arena. */
void ack_group_fail(struct ack_group *g, struct slice text);
/* The same after a statement has failed for good. refused: the error if PostgreSQL refused it. */
void ack_group_give_up(struct ack_group *g, const struct pg_outcome *outcome, struct slice refused);
/* Every item succeeded. released: the batch is complete, and its lease has ended. */
void ack_group_committed(struct ack_group *g, bool released);
/* The same if the ack has also leased the partition to a pop. grant: as in struct verdict_record.
 */
void ack_group_granted(struct ack_group *g, struct slice grant);
/* After a release. again: messages of the batch are to be delivered once more. */
void ack_group_released(struct ack_group *g, bool again);

#define ACK_INVALID_LEASE SLICE_LITERAL("invalid or expired lease")
#define ACK_UNRESOLVABLE                                                                           \
    SLICE_LITERAL("unresolvable: transaction not in the ack window (hash purged or never "         \
                  "pushed); if leased, the message redelivers")
#define ACK_STALE                                                                                  \
    SLICE_LITERAL("already committed: the cursor moved past this message before this ack")
#define ACK_DLQ_REJECTED  SLICE_LITERAL("dlq rejected")
#define ACK_FLUSH_FAILED  SLICE_LITERAL("ack flush failed; lease will expire and redeliver")
#define ACK_DATABASE_AWAY SLICE_LITERAL("database unavailable; if leased, the message redelivers")

#endif
