/* The worker's loop: it gives jobs to the slots, and acks those that have finished. One thread owns
 * all of this state. */
#ifndef CTL_WORK_DISPATCH_H
#define CTL_WORK_DISPATCH_H

#include "ctl/work/reach.h"
#include "ctl/work/slot.h"

struct dispatch {
    struct source *sources; /* earlier ones first */
    size_t source_count, slot_count;
    bool json, until_empty;
    struct consumer consumer;
    struct slots slots;
    struct reach reach;
    struct tasks held;    /* from their pop to the answer to their ack */
    struct tasks unacked; /* those of them that wait for a request */
    size_t isolated;      /* those of them that run alone, or wait to */
    size_t occupied;      /* slots; a job frees its own while its ack is under way */

    /* Of fetch.c. */
    bool searching;         /* a separate search is under way */
    bool dry;               /* the last search found nothing in any queue */
    bool caught_up;         /* the last job came from a poll, and was the only one ready */
    uint64_t search_due_ms; /* of the next one, where no poll can wait */
    uint64_t fetch_due_ms;  /* the end of the pause after a failed pop */
    int64_t fetch_pause_ms;
    atomic_bool emptied; /* --until-empty has stopped the worker */
};

/* Does not open the slots. Prints the reason on failure. Call dispatch_close() either way. */
MUST_CHECK bool dispatch_open(struct dispatch *dispatch, const struct options *options);
void dispatch_close(struct dispatch *dispatch);

/* A thread's function. It returns when the worker stops and holds no job. */
void *dispatch_run(void *argument);

#endif
