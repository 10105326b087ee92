/* Where a call waits for its claim. This is the only way into a claim, for the first attempt and
 * for every later one. Nothing here sends a statement: the line's fire_task does that, on the event
 * loop's next round. */
#ifndef WORKER_POP_GATHER_H
#define WORKER_POP_GATHER_H

#include "worker/pop/pop.h"

/* Whether the ready board may name the call's partitions. Otherwise SQL searches for them. */
bool pop_ready_serves(const struct pop_call *call);

/* Whether the call is of the kind that can ride on an ack (pop_piggyback.h). */
bool pop_ack_serves(const struct pop_call *call);

/* Gives the ready board its job partition back, if the call has it and has not claimed there. */
void pop_call_return_turn(struct pop_call *call);

/* Makes one of the call's entries the one that it claims from. */
void pop_call_select(struct pop_call *call, size_t i);

/* A call by labels takes its set's present list of queues. Others stay as they are. */
void pop_call_relist(struct pop_call *call);

/* Changes the call's state. It leaves the list that holds it, and enters `list` unless that is
 * NULL. */
void pop_call_move(struct pop_call *call, enum pop_state state, struct fair_list *list, bool first);

/* Starts an attempt, and counts it in the call's set. */
void pop_call_begin(struct pop_call *call);

/* The same, and queues the call for its first step. */
void pop_call_claim(struct pop_call *call);

/* The step with which an attempt starts, or starts over. */
enum pop_step pop_call_first_step(const struct pop_call *call);

/* Continues an attempt, at the front or the end of the step's line. The set already counts the
 * call. */
void pop_call_queue(struct pop_call *call, enum pop_step step, bool first);

/* The same in another line, for the step that it has. */
void pop_call_line_up(struct pop_call *call, struct pop_line *line, bool first);

#endif
