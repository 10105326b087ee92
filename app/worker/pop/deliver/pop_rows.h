/* The result rows of all claim statements. A row is a run of messages in one segment. A search
 * that got nothing has one row without a partition, which says when to try again. A claim of named
 * partitions has no row then. */
#ifndef WORKER_POP_ROWS_H
#define WORKER_POP_ROWS_H

#include "worker/pop/pop.h"

/* Columns of log_pop_multi_v1, log_pop_list_v1 and log_pop_discover_v1. */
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
    POP_LAST_ERROR,  /* NULL unless the message comes back from its row of log_jobs */
    POP_EXPIRIES,    /* of pop_expiries_v2; NULL for a first delivery */
    POP_RETRY_ERROR, /* of pop_retry_error_v1; NULL for a first delivery */
    POP_ORIGINS,     /* of filter_origins_v1 from POP_BASE on; NULL outside a hidden queue */
};
#define POP_RETURN_COLUMNS(group)                                                                  \
    "last_error, case when attempt > 1 then queen.pop_expiries_v2(partition_id, " group            \
    ", case when last_error is not null then batch_end end) end,"                                  \
    " case when attempt > 1 and last_error is null"                                                \
    " then queen.pop_retry_error_v1(partition_id, " group ") end,"                                 \
    " case when queen.name_is_filter_v1(queue)"                                                    \
    " then queen.filter_origins_v1(partition_id, base_offset) end"
#define POP_COLUMNS(group)                                                                         \
    "claim, queue, partition_id, partition, batch_end, lease_seconds, attempt, base_offset,"       \
    " start_idx, take, created_at, blob, retry_after_ms, conflation, conflated, held,"             \
    " auto_partitions, auto_batch, blocked, " POP_RETURN_COLUMNS(group)

/* The same columns from POP_QUEUE on, for log_pop_serve_v1 and the statements that stand in for it.
 * They add POP_MORE, which says whether messages follow the batch. */
#define POP_SERVED_COLUMNS_WITH(retry_ms, return_columns)                                          \
    "queue, partition_id, partition, batch_end, lease_seconds, attempt, base_offset, start_idx,"   \
    " take, created_at, blob, " retry_ms ", false, null::int, false, null::int, null::int,"        \
    " false, " return_columns ", more"
#define POP_SERVED_COLUMNS POP_SERVED_COLUMNS_WITH("null::int", POP_RETURN_COLUMNS("$3[rank]"))
enum { POP_MORE = POP_ORIGINS + 1 };

/* The rows of a call follow each other. Those of call i begin at `first` and end before the
 * row that this returns. r may be NULL. */
int pop_rows_end(const PGresult *r, int first, size_t i);

/* What a claim would have returned for the one message that an ack has leased to the call. grant:
 * as in struct verdict_record. The caller frees the result. */
PGresult *pop_row_of_grant(const struct pop_call *call, const struct uuid *partition,
                           int64_t offset, struct slice grant);

static inline struct pop_claim pop_rows_leased(const PGresult *r, int first, int last)
{
    return (struct pop_claim){.status = CLAIM_LEASED, .rows = r, .first = first, .last = last};
}

/* Whether the row is a message that has used up maxDeliveries (pop_exhausted.h). */
static inline bool pop_row_is_exhausted(const PGresult *r, int row)
{
    return pg_get_int4(r, row, POP_TAKE) == 0;
}

/* Whether the row is a run of jobs. Its POP_PARTITION_ID is then the id of the first. */
bool pop_row_is_job(const PGresult *r, int row);

/* POP_RETRY_MS, or -1 for NULL. */
int64_t pop_row_retry_ms(const PGresult *r, int row);

/* The row's segment, which job_pop_one_v2 sends only with the first of its jobs. */
struct slice pop_row_blob(const PGresult *r, int row);

/* The hash of the row's queue, as the ready board and wake-ups use it. */
uint64_t pop_row_queue(const PGresult *r, int row);

#endif
