/* A transaction's data, in three parts: the request, one attempt, and the result. */
#ifndef WORKER_TRANSACTION_TYPES_H
#define WORKER_TRANSACTION_TYPES_H

#include "shm/registry.h"
#include "worker/ack/ack.h"
#include "worker/append/push_condition.h"
#include "worker/append/push_limit.h"
#include "worker/append/push_prepare.h"
#include "worker/kv/kv_ops.h"
#include "worker/timers/timer_ops.h"

enum { TXN_MAX_KV_OPS = 64 };

/* The acks of one (partition, group): one cursor, so one decision. */
struct txn_cursor {
    struct table_node node; /* its hash is of the partition id and the group */
    size_t first;           /* index of its first ack among the operations */
    struct uuid partition_id;
    struct slice group, lease; /* lease: what the acks themselves carry; empty = none */
    struct ack_item **acks;
    size_t count;
    bool all_completed;
    bool recognised; /* the acks are the whole batch: */
    struct registry_batch batch;
    struct slice batch_lease; /* its lease id as the request spells it */
};

/* One flattened operation: a pushed item or an ack. */
struct txn_entry {
    struct push_item *push; /* NULL: an ack */
    struct ack_item *ack;
    struct txn_cursor *cursor;
};

/* The snapshot of a message that the transaction dead-letters. */
struct txn_dead_letter {
    size_t cursor; /* place among the transaction's */
    struct dead_letter letter;
};

/* Consecutive positions of one queue and group. */
struct txn_seek {
    struct slice queue, group;
    int64_t count;
    struct slice partition; /* of the first position */
    int64_t offset;         /* likewise; -1 = the start of the subscription */
    struct audit *audit;    /* NULL unless the transaction is audited */
};

/* What the body asks for. After parsing, a step only adds what it learns to an operation, such as
 * a link's message or a push's offset, and appends the timers of delayed pushes. */
struct txn_request {
    bool counts_only; /* the answer counts the entries instead of listing them */
    struct txn_entry *entries;
    struct push_item *pushes;
    struct ack_item *acks;
    size_t entry_count, push_count, ack_count;
    struct push_links links;     /* of those pushes that are links */
    struct txn_cursor **cursors; /* in order of first mention */
    struct slice *leases;        /* all that the request names; own ones of acks too */
    size_t cursor_count, lease_count;
    bool names_leases; /* even if none of them could be a lease id */
    /* The elements of the arrays beside `operations`, whatever their kind. */
    size_t rider_count;
    struct kv_ops kv;
    struct timer_ops timers;
    struct {
        struct slice json; /* for positions_rows_v1 */
        struct txn_seek *seeks;
        size_t count, seek_count;
    } positions;
};

/* What the statement sends beside the request. After a rollback, it is amended to become the next
 * attempt. */
struct txn_attempt {
    struct uuid id;            /* SQL records the outcome under it; the answer's transactionId */
    struct push_group *groups; /* of the pushes that are no duplicates */
    struct store_segment *segments; /* for the groups, and then probes; NULL until it is sent */
    size_t group_count, segment_count;
    bool checks_keys; /* some pushes are duplicates by their uniqueKey */
    bool limited;     /* it is known to push to a queue with maxSize, and has `limit` filled */
    struct txn_dead_letter *dead_letters;
    size_t dead_count, dead_read; /* those from dead_read on are being read */
};

/* Why a transaction is not done. */
struct txn_refusal {
    int status;         /* HTTP; 200 for a rollback */
    const char *reason; /* the answer's field; lives as long as the request */
    struct err text;
    struct slice precondition;            /* SQL's detail of a lost one, or empty */
    const struct push_conflict *conflict; /* NULL unless an expectedOffset is the cause */
};

/* How it has ended. The results of single operations are in their elements of the request. */
struct txn_result {
    bool committed; /* otherwise its answer gives up the claims of its unique keys */
    struct txn_refusal refusal;
};

/* The opening comment of transaction.c describes them. */
enum txn_state {
    TXN_NEW,
    TXN_JUDGING,
    TXN_READING_LINKS,
    TXN_AT_GATE,
    TXN_CLAIMING_KEYS,
    TXN_QUEUED,
    TXN_RUNNING,
    TXN_AMENDING,
};

/* In the request's arena. A merged one is in its batch's, and borrows the first member's `r`. */
struct transaction {
    struct worker *w;
    struct request *r;
    enum txn_state state;
    struct txn_request request;
    struct txn_attempt attempt;
    struct txn_result result;
    struct batch *batch; /* NULL unless this is a merged transaction */

    /* What it waits in. */
    struct push_gate gate;
    struct push_limit limit; /* its member serves without a limit too */
    struct pg_call pg;       /* has the deadline and the scope */
    struct push_conflict_check conflict_check;
};

static inline struct transaction *transaction_of_member(struct batch_member *member)
{
    return TABLE_OWNER(member, struct transaction, limit.member);
}

static inline size_t transaction_operation_count(const struct txn_request *req)
{
    return req->entry_count + req->rider_count;
}

/* The elements of the request's `timers`. */
static inline size_t transaction_timer_riders(const struct txn_request *req)
{
    return req->timers.count - req->timers.pushed;
}

/* Whether SQL has to find and check the named leases, because its acks alone do not fence it. */
static inline bool transaction_seeks_leases(const struct txn_request *req)
{
    return req->names_leases && (req->cursor_count == 0 || req->positions.count > 0);
}

#endif
