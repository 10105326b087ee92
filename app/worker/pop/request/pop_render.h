/* The body and the status of a pop's answer. */
#ifndef WORKER_POP_RENDER_H
#define WORKER_POP_RENDER_H

#include "base/clock.h"
#include "worker/pop/request/pop_frames.h"
#include "worker/pop/request/pop_params.h"

/* Zero at first, but for `params`. */
struct pop_rendering {
    const struct pop_params *params;
    struct buf body;
    const char *content_type; /* of the complete body; NULL = JSON */
    struct pop_frames frames;
    struct buf tail;          /* the end of a message, which those of one delivery share */
    struct uuid partition_id; /* that stands in it */
    int64_t created_us;
    char created[CLOCK_ISO_SIZE]; /* the same as text */
};

/* The next two serve a struct pop_caller. */
void pop_render_message(struct pop_rendering *p, const struct pop_message *message);

/* Completes the body, and returns the status. 0: there is no answer but *refusal. */
int pop_render_result(struct pop_rendering *p, struct request *r, const struct pop_result *result,
                      struct pop_refusal *refusal);

/* As the whole answer, and as the member `next` of an ack's. */
void pop_render_refusal(const struct pop_refusal *refusal, struct buf *out);
void pop_render_next_refusal(const struct pop_refusal *refusal, struct buf *out);

#endif
