/* Tells the ready board what claims have found, whichever statement made them. */
#ifndef WORKER_POP_BOARD_H
#define WORKER_POP_BOARD_H

#include "worker/pop/pop.h"

/* The row's batch is leased. more: further messages follow it. */
void pop_board_note_batch(struct pop_call *call, const PGresult *r, int row, bool more);

/* The same for every batch in rows [first, last) of a search. asked_us, here and below, is
 * clock_mono_us() from before the statement was sent. */
void pop_board_note_search(struct pop_call *call, const PGresult *r, int first, int last,
                           uint64_t asked_us);

/* What a claim has left in a job partition. `row` is the claim's last: a row of jobs, or the empty
 * row of a call that has the partition from the board. */
void pop_board_note_jobs(struct pop_call *call, const PGresult *r, int row, uint64_t asked_us);

#endif
