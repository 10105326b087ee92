/* Transactions: what one request asks for, and its way through PostgreSQL. */
#ifndef WORKER_TRANSACTION_H
#define WORKER_TRANSACTION_H

#include "shm/registry.h"
#include "worker/ack/ack.h"
#include "worker/core/route_call.h"
#include "worker/kv/kv_ops.h"
#include "worker/push/push_conflict_check.h"
#include "worker/push/push_limit.h"
#include "worker/push/push_link.h"
#include "worker/timers/timer_ops.h"

enum { TXN_MAX_KV_OPS = 64 };

/* The acks of one (partition, group): one cursor, so one decision. */
struct txn_cursor {
    struct txn_cursor *next; /* in order of first mention */
    size_t first;            /* index of its first ack among the operations */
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

/* In the request's arena. */
struct transaction {
    struct worker *w;
    struct request *r;
    struct uuid id; /* the answer's transactionId, and the request id of all tries */

    bool counts_only; /* the answer counts the entries instead of listing them */
    struct txn_entry *entries;
    size_t entry_count;
    struct push_item *pushes;
    size_t push_count;
    bool committed;
    bool checks_keys;        /* some of them are duplicates by their uniqueKey */
    struct push_links links; /* of those pushes that are links */
    struct ack_item *acks;
    size_t ack_count;
    struct push_group *groups;
    size_t group_count;
    struct store_segment *segments; /* from the first try on: for the groups, and then probes */
    size_t segment_count;
    struct txn_cursor **cursors; /* in order of first mention */
    size_t cursor_count;
    struct slice *leases; /* all that the request names; own ones of acks too */
    size_t lease_count;
    bool names_leases; /* even if none of them could be a lease id */
    struct kv_ops kv;
    struct timer_ops timers;
    struct {
        size_t count;
        struct slice json; /* for positions_rows_v1 */
        struct txn_seek *seeks;
        size_t seek_count;
    } positions;
    /* The first ack that cannot be right, whatever the database says; text.p NULL = none. */
    struct {
        size_t index;
        struct slice text;
    } hopeless;

    bool limited; /* it is known to push to a queue with maxSize, and has `limit` filled */
    struct push_limit limit; /* its member serves without a limit too */
    /* Set in a merged transaction, which borrows the first member's request for its arena. */
    struct batch *batch;
    struct push_gate gate;
    struct pg_call pg;
    struct push_conflict_check conflict_check;
    struct txn_dead_letter *dead_letters;
    size_t dead_count, dead_cap;
    size_t dead_read; /* those from here on are being read */
};

static inline struct transaction *transaction_of_member(struct batch_member *member)
{
    return TABLE_OWNER(member, struct transaction, limit.member);
}

/* Whether SQL has to find and check the named leases, because its acks alone do not fence it. */
static inline bool transaction_seeks_leases(const struct transaction *t)
{
    return t->names_leases && (t->cursor_count == 0 || t->positions.count > 0);
}

/* Why a transaction is not done: reason is one of contract 1, section 5. */
struct txn_refusal {
    int status;
    char reason[48];
    struct err text;
    const struct push_conflict *conflict; /* NULL unless an expectedOffset is the cause */
};

/* Reads the body and gathers the acks. The pushes are grouped later, when the links are read. */
MUST_CHECK bool transaction_parse(struct transaction *t, struct txn_refusal *refusal);
MUST_CHECK bool transaction_parse_positions(struct transaction *t, struct json_value list,
                                            struct txn_refusal *refusal);

/* Opens an audit record for each of positions.seeks. */
void transaction_audit_positions(struct transaction *t);

/* The call of log_transaction_call_v2. */
extern const struct pg_statement transaction_statement;
enum { TXN_OUTCOME, TXN_STATE, TXN_ERROR, TXN_DETAIL }; /* columns */
void transaction_build(struct pg_job *job, struct pg_params *params);
/* Its parameter p_ack_hashes: those of each cursor's acks, joined. */
void transaction_build_hashes(const struct transaction *t, struct pg_params *params);

/* After the transaction lane exists. */
void transaction_limiter_start(struct worker *w);
/* What a try of a transaction, merged or not, means for its limits. Unless that is BATCH_DONE, the
 * try has stored nothing. */
enum batch_end transaction_limit_end(const struct transaction *t, const struct pg_outcome *outcome);
/* After a refusal, which may be recorded under the request id. */
void transaction_renew_id(struct transaction *t);

/* Fills t->limit.member. */
void transaction_member_init(struct transaction *t);
void transaction_batch_run(struct batch *batch);

/* For a refusal of duplicates, with its detail: marks them. True: the refusal is not final,
 * because all are links, or because they bar a partition (push_conditions_bar()). */
MUST_CHECK bool transaction_mark_duplicates(struct transaction *t, struct slice detail);

/* Reads the detail of a refusal for an expectedOffset. In the request's arena. */
struct push_conflict *transaction_read_conflict(const struct transaction *t, struct slice detail);
void transaction_refuse_conflict(struct transaction *t, const struct push_conflict *conflict);
/* True: an item has a condition that it cannot have, and the request was answered. */
MUST_CHECK bool transaction_refuse_misplaced(struct transaction *t);
/* True: a PUSH_DUPLICATE item was pushed, not only linked, and the request was answered. */
MUST_CHECK bool transaction_refuse_repeat(struct transaction *t);

/* Answers of status 503. */
void transaction_answer_unknown(struct transaction *t);
void transaction_answer_timeout(struct transaction *t);
/* After the commit: wake-ups, what this host remembers, and the answer. */
void transaction_committed(struct transaction *t, struct slice outcome);
/* The answer of one that was rolled back or never begun. detail: of a lost precondition, or empty.
 */
void transaction_refuse(struct transaction *t, const struct txn_refusal *refusal,
                        struct slice detail);
/* The same for a rollback as duplicate or ack_rejected, after SQL has looked for a cause that the
 * client can cure. */
void transaction_diagnose(struct transaction *t, const struct txn_refusal *refusal);
/* What SQL answered instead of an outcome, as a refusal. */
void transaction_refused(struct transaction *t, struct slice state, struct slice error,
                         struct slice detail);

/* Route handlers. */
void transaction_handle(const struct route_call *c);

#endif
