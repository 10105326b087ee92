/* Claims of the partitions that the ready board names, and what other claims tell the board. */
#ifndef WORKER_POP_READY_H
#define WORKER_POP_READY_H

#include "worker/pop/pop_sql.h"

/* Sets up the engine's named line. */
void pop_ready_start(struct pop_engine *engine);

/* Tells the board that the row's batch is leased, and whether more messages follow it. */
void pop_ready_leased(const struct pop_call *call, const PGresult *r, int row, bool more);

/* The same for every batch in rows [first, last) of a search. */
void pop_ready_note(const struct pop_call *call, const PGresult *r, int first, int last);

/* pop_call_deliver() for rows of POP_SERVED_COLUMNS, after pop_ready_leased(). */
void pop_ready_deliver(struct pop_call *call, const PGresult *r, int first, int last);

#endif
