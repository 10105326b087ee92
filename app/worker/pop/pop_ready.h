/* Claims of the partitions that the ready board names, and what other claims tell the board. */
#ifndef WORKER_POP_READY_H
#define WORKER_POP_READY_H

#include "worker/pop/pop_sql.h"

/* Sets up the engine's named line. */
void pop_ready_start(struct pop_engine *engine);

/* Tells the board that the row's batch is leased, and whether more messages follow it. */
void pop_ready_leased(struct pop_call *call, const PGresult *r, int row, bool more);

/* The same for every batch in rows [first, last) of a search that was sent at asked_us. */
void pop_ready_note(struct pop_call *call, const PGresult *r, int first, int last,
                    uint64_t asked_us);

/* Tells the board what a claim that was sent at asked_us has left in a job partition. `row` is its
 * last: one of jobs, or the empty one of a call that has that partition's turn. */
void pop_ready_jobs(struct pop_call *call, const PGresult *r, int row, uint64_t asked_us);

/* pop_call_deliver() for rows of POP_SERVED_COLUMNS, after pop_ready_leased(). */
void pop_ready_deliver(struct pop_call *call, const PGresult *r, int first, int last);

#endif
