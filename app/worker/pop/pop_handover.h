/* Handover: a push leases what it stores to a call that waits for it, in its own transaction
 * (log_push_lease_v1). The message is on its way one statement, one commit and two wake-ups
 * earlier than by a claim after the push. */
#ifndef WORKER_POP_HANDOVER_H
#define WORKER_POP_HANDOVER_H

#include "worker/pop/pop_sql.h"

/* Columns of log_push_lease_v1 as a claim's: see POP_COLUMNS. */
#define POP_HANDOVER_COLUMNS                                                                       \
    "ordinal, " POP_SERVED_COLUMNS_WITH("retry_after_ms", "null::text, null::int8[]")

#define POP_HANDOVER_ARGS                                                                          \
    "p_groups => " POP_IF_LABELLED(                                                                \
        "$11", "null", "$17", "$18",                                                               \
        "$19") ", p_budgets => $12,"                                                               \
               " p_lease_seconds => $13, p_workers => $14, p_chosen => $15, p_jobs => $16"
#define POP_HANDOVER_TYPES                                                                         \
    PG_TEXT_ARRAY, PG_INT4_ARRAY, PG_INT4_ARRAY, PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_INT4_ARRAY,      \
        PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_TEXT_ARRAY

/* Segments in a statement. With more to do, claims that travel together cost less. */
enum { POP_HANDOVER_MAX = 4 };

/* What a statement may serve: for each segment the parked call that is to get it, or NULL. */
struct pop_handover {
    struct worker *w;
    size_t count;
    uint64_t asked_us;
    struct {
        struct pop_call *call;
        struct uuid partition;
        struct pop_return *back; /* see pop_handover_lost() */
    } segments[];
};

/* Looks for a call that waits for segment i of `count`, which goes to this partition. *handover is
 * made with the first one that is found. */
void pop_handover_offer(struct pop_handover **handover, struct worker *w, size_t i, size_t count,
                        struct slice queue, const struct uuid *partition);

/* Appends the parameters $11 to $19. */
void pop_handover_bind(const struct pop_handover *handover, struct pg_params *params);

/* Ends it: delivers the rows that were leased, the other calls look again. r: NULL = nothing was.
 */
void pop_handover_end(struct pop_handover *handover, const PGresult *r);

/* Whether the push was committed is not known: the calls look again, and the leases that it may
 * have made are handed back by pop_handover_return(), which comes when that has been decided. */
void pop_handover_lost(struct pop_handover *handover);
void pop_handover_return(struct pop_handover *handover);

#endif
