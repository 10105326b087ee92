/* Handover: a push leases what it stores to calls that wait for it, in its own transaction
 * (log_push_lease_v1). The message is on its way one statement, one commit and two wake-ups
 * earlier than by a claim after the push. That happens only while the polls keep up, so that no
 * older message is passed over. */
#ifndef WORKER_POP_HANDOVER_H
#define WORKER_POP_HANDOVER_H

#include "worker/pop/claim/pop_bind.h"
#include "worker/pop/deliver/pop_rows.h"

/* Columns of log_push_lease_v1 as a claim's: see POP_COLUMNS. A row with an ordinal is the
 * verdict on a segment, and one with a call is a lease. Some are both. */
#define POP_HANDOVER_COLUMNS                                                                       \
    "ordinal, " POP_SERVED_COLUMNS_WITH(                                                           \
        "retry_after_ms", "null::text, null::int8[], null::text, null::int8[]") ", call"

#define POP_HANDOVER_ARGS                                                                          \
    "p_groups => " POP_IF_LABELLED(                                                                \
        "$5", "null", "$11", "$12",                                                                \
        "$13") ", p_budgets => $6,"                                                                \
               " p_lease_seconds => $7, p_workers => $8, p_chosen => $9, p_jobs => $10,"           \
               " p_awaited => $14, p_spare => $15, p_most_bytes => $16"
#define POP_HANDOVER_TYPES                                                                         \
    PG_TEXT_ARRAY, PG_INT4_ARRAY, PG_INT4_ARRAY, PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_INT4_ARRAY,      \
        PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_INT4_ARRAY, PG_INT4_ARRAY, PG_INT4

/* The most segments of such a push. Beyond that, a shared claim after the push costs less. */
enum { POP_HANDOVER_MAX = 4 };

struct pop_handover_segment {
    struct slice queue;
    struct uuid partition;
    size_t messages;
};

/* The calls that a statement may serve. */
struct pop_handover;

/* Attaches parked calls for the segments: one for a batch, and as many as jobs need. NULL: there
 * are none. */
struct pop_handover *pop_handover_offer(struct worker *w,
                                        const struct pop_handover_segment *segments, size_t count);

/* Appends the parameters $11 to $22. */
void pop_handover_bind(const struct pop_handover *handover, struct pg_params *params);

/* Delivers the leased rows, and frees the handover. The other calls claim for themselves. r is NULL
 * if the statement has failed. */
void pop_handover_end(struct pop_handover *handover, const PGresult *r);

/* It is not known whether the push has committed. The calls go on under new lease ids. Once that is
 * decided, pop_handover_return() hands back any leases under the old ids, and frees the handover.
 */
void pop_handover_lost(struct pop_handover *handover);
void pop_handover_return(struct pop_handover *handover);

#endif
