/* Changes a call's attempt: its step, the entry that it claims from, and what it has found. */
#ifndef WORKER_POP_ATTEMPT_H
#define WORKER_POP_ATTEMPT_H

#include "worker/pop/pop.h"

/* Replaces the call's attempt with a new one. The old one may be all zeroes. */
void pop_attempt_reset(struct pop_call *call);
void pop_attempt_free(struct pop_call *call);

/* Whether the ready board may name the call's partitions now. A pop by labels also needs its wait
 * set's list of queues for that. */
bool pop_attempt_uses_board(const struct pop_call *call);

/* The step with which an attempt starts, or starts over. */
enum pop_step pop_attempt_first_step(const struct pop_call *call);

/* The search that covers at least the partitions of the present step. */
enum pop_step pop_attempt_search_step(const struct pop_call *call);

/* POP_SEARCH_ALL drops what the board has said. For one queue, it becomes POP_SEARCH_ONE. */
void pop_attempt_set_step(struct pop_call *call, enum pop_step step);

/* Makes entry i the target. */
void pop_attempt_select(struct pop_call *call, size_t i);

/* A pop by labels takes its wait set's present list of queues as its entries. */
void pop_attempt_update_entries(struct pop_call *call);

/* Empties `picks`, and makes room in it for all entries. */
void pop_attempt_clear_picks(struct pop_attempt *attempt);

/* Gives the ready board its job partition back, if the call has one and has not claimed there. */
void pop_attempt_return_job_partition(struct pop_call *call);

/* Adds an entry without work to `recheck`. It may have work in after_ms, or with -1 only after a
 * wake-up. */
void pop_attempt_note_empty(struct pop_call *call, struct board_key key, int64_t after_ms,
                            bool blocked);

/* Records the group's policy. If it holds for all the call's queues, the wait set keeps it for
 * members that are answered without a claim of their own. */
void pop_attempt_note_policy(struct pop_call *call, enum pop_policy policy);

/* The most messages of a claim that names ordered partitions. */
static inline int32_t pop_call_ordered_budget(const struct pop_call *call)
{
    return call->attempt.target.one_in_order ? 1 : pop_call_budget(call);
}

/* Whether the client may be answered before its lease is durable (QUEEN_CONSUME_FAST). */
static inline bool pop_call_is_relaxed(const struct pop_call *call)
{
    return call->w->settings.consume_fast && !call->request->auto_ack;
}

/* Whether the call is the `next` of an ack whose statement could serve it (pop_piggyback.h). */
static inline bool pop_call_can_follow_ack(const struct pop_call *call)
{
    const struct pop_request *request = call->request;
    return request->of_ack && request->single && request->uses_board &&
           request->entries[0].batch == 1 && !request->auto_ack && !pop_call_is_relaxed(call);
}

#endif
