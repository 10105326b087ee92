/* The worker's loop: it gives jobs to the slots, and acks those that have finished. One thread owns
 * all of this state. */
#ifndef CTL_WORK_DISPATCH_H
#define CTL_WORK_DISPATCH_H

#include "ctl/work/heartbeat.h"
#include "ctl/work/policy.h"
#include "ctl/work/reach.h"
#include "ctl/work/slot.h"

struct dispatch {
    struct source *sources; /* earlier ones first */
    size_t source_count, slot_count;
    bool json, until_empty;
    struct policy policy;
    struct consumer consumer;
    struct slots slots;
    struct reach reach;
    struct heartbeat heartbeat;
    struct tasks unacked; /* held tasks that wait for a request */
    struct task *waiting; /* the held task that waits to start, or NULL */
    size_t occupied;      /* slots; a job frees its own while its ack is under way */

    /* Of fetch.c. */
    bool searching;         /* a separate search is under way */
    bool dry;               /* the last answers showed no further job in any queue */
    size_t batch_max;       /* the slots that one request may reserve */
    bool lists_work;        /* a host has served a list since the last refusal, so acks use one */
    uint64_t lists_due_ms;  /* until then, pops name single queues */
    struct entry *entries;  /* room for the list that is being made */
    uint64_t search_due_ms; /* of the next one, where no poll can wait */
    uint64_t fetch_due_ms;  /* the end of the pause after a failed pop */
    int64_t fetch_pause_ms;
    atomic_bool emptied; /* --until-empty has stopped the worker */
};

/* Does not open the slots. Prints the reason on failure. Call dispatch_close() either way. */
[[nodiscard]] bool dispatch_open(struct dispatch *dispatch, const struct options *options);
void dispatch_close(struct dispatch *dispatch);

/* Asks the policy at the current time. The loop wakes when a wait that it orders is over. */
struct decision dispatch_decide(struct dispatch *dispatch, struct event event);

/* A thread's function. It returns when the worker stops and holds no job. */
void *dispatch_run(void *argument);

#endif
