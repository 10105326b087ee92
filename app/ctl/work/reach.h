/* Holds all queues back while the handler cannot be reached or started. No job is taken to find out
 * whether that is over, because each delivery raises its attempt and counts for rateLimit. */
#ifndef CTL_WORK_REACH_H
#define CTL_WORK_REACH_H

#include "ctl/work/slot.h"

struct reach {
    bool blocked; /* no job is fetched until handler->probe() succeeds */
    bool probing;
    uint64_t failed_ms; /* when a job or probe last could not start; 0 = never */

    /* Private. */
    int64_t pause_ms;
    struct outage outage;
};

void reach_open(struct reach *reach, bool probe_first);

/* Starts a probe if one is due. */
void reach_probe(struct reach *reach, struct slots *slots);

/* Learns from a finished job or probe. */
void reach_finish(struct reach *reach, struct task *task);

/* Says why this job or probe could not start. */
void reach_report(struct reach *reach, struct job *job);

#endif
