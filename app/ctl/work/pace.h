/* Holds jobs back while the handler is down or asks for a pause, and tells an outage from a job
 * that crashes its handler.
 *
 * A job that ends as JOB_UNAVAILABLE is given back, and further jobs start one by one as probes.
 * The first jobs to end so become suspects. Once the handler has answered a job that started later,
 * a suspect's further failures are its own, and use its retries. */
#ifndef CTL_WORK_PACE_H
#define CTL_WORK_PACE_H

#include "ctl/work/outage.h"
#include "ctl/work/task.h"

enum { PACE_SUSPECTS = 1024 }; /* more than there can be slots */

struct suspect {
    uint64_t id;      /* a hash of the message's id */
    uint64_t witness; /* an answer to the job of this number, or a later one, convicts it */
};

struct pace {
    uint64_t due_ms;      /* no job is fetched and no probe starts before this time */
    bool unreachable;     /* no job is fetched until handler->probe() succeeds */
    bool slowed;          /* jobs are fetched one by one */
    uint64_t returned_ms; /* when the jobs are ready again that the first rounds gave back */

    /* Private. */
    struct outage outage, throttle;
    int64_t timeout_s;
    int64_t unreachable_pause_ms;
    uint64_t started, answered; /* the numbers of the newest such jobs */
    uint64_t slowed_after;      /* only the answer to a later job ends the slowdown */
    int64_t rounds;             /* of failures since the last answer; parallel jobs count once */
    uint64_t round_after;       /* the newest job of the last round */
    uint64_t throttle_end_ms;   /* a job that starts earlier was fetched before the pause */
    uint64_t partition;         /* a hash of the only one that has failed in these rounds, or 0 */
    uint64_t outage_ms;         /* since when its present message has failed; 0 = not yet */
    unsigned sacrificed;        /* ordered messages that were failed without evidence */
    struct suspect suspects[PACE_SUSPECTS];
    size_t suspect_count; /* ever added; the oldest are overwritten */
};

/* `probe_first`: no job is fetched before a probe has succeeded. */
void pace_open(struct pace *pace, int64_t timeout_s, bool probe_first);

void pace_start(struct pace *pace, struct task *task);

/* Learns from a finished job or probe. It sets the job's final outcome and delay. */
void pace_finish(struct pace *pace, struct task *task);

/* The broker has confirmed the outcome of this job. */
void pace_acked(struct pace *pace, struct task *task);

/* Whether jobs were given back, and the handler has answered none since. */
static inline bool pace_is_in_outage(const struct pace *pace)
{
    return pace->rounds > 0;
}

#endif
