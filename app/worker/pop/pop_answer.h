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

/* Adds what the board or a search says of an entry without work to call->rest. */
void pop_outlook_add(struct pop_call *call, struct board_key key, int64_t again_ms, bool blocked);

/* As pop_call_empty() with call->rest. If other entries may have work, as pop_call_missed(). */
void pop_call_empty_in_part(struct pop_call *call);

/* What the board had suggested had nothing. The call asks it again, and at last lets SQL search. */
void pop_call_missed(struct pop_call *call);

/* The claim failed. */
void pop_call_failed(struct pop_call *call);

/* SQL has not found the queue of a call with must_exist. */
void pop_call_lacks_queue(struct pop_call *call);

/* SQL declined the claim as too large (pop_size.h). The call tries again in its line or the large
 * one. */
void pop_call_declined(struct pop_call *call, const PGresult *r, int row);

/* The claim decided nothing, so the call goes to the front of the step's line. If its client has
 * left or its time is over, it ends, and another member of its set tries instead. */
void pop_call_again(struct pop_call *call, enum pop_step step);

/* Fires pop_call.deadline_timer. */
void pop_deadline(struct loop_timer *timer);

/* End a call that has no claim in flight: with an empty answer, or with none. */
void pop_call_answer_empty(struct pop_call *call);
void pop_call_free(struct pop_call *call);

#endif
