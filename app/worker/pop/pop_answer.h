/* What becomes of a call after its claim. It is answered and freed, or parked, or goes back to
 * pop_gather.h. So the caller must not use the call after any of these functions. */
#ifndef WORKER_POP_ANSWER_H
#define WORKER_POP_ANSWER_H

#include "worker/pop/pop_park.h"
#include "worker/pop/pop_sql.h"

/* The claim brought rows [first, last) of r. */
void pop_call_deliver(struct pop_call *call, const PGresult *r, int first, int last);

/* Nothing was claimable. Another claim may succeed in retry_after_ms: 0 is at once, and -1 is after
 * a wake-up. */
void pop_call_empty(struct pop_call *call, int64_t retry_after_ms, enum pop_lack lack);

/* The claim failed. */
void pop_call_failed(struct pop_call *call);

/* SQL declined the claim as too large (pop_size.h). The call tries again in `line` or the large
 * one. */
void pop_call_declined(struct pop_call *call, const PGresult *r, int row, struct pop_line *line);

/* The claim decided nothing, so the call tries again at the front of `line`. If its client has left
 * or its time is over, it ends, and another member of its set tries instead. */
void pop_call_again(struct pop_call *call, struct pop_line *line);

/* Fires pop_call.deadline_timer. */
void pop_deadline(struct loop_timer *timer);

/* End a call that has no claim in flight: with an empty answer, or with none. */
void pop_call_answer_empty(struct pop_call *call);
void pop_call_free(struct pop_call *call);

#endif
