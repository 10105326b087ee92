/* What the worker remembers of one queue's jobs that have ended as JOB_UNAVAILABLE. */
#ifndef CTL_WORK_SUSPECTS_H
#define CTL_WORK_SUSPECTS_H

#include <stddef.h>
#include <stdint.h>

enum { SUSPECTS_MAX = 4096 }; /* an hour of probes */

struct suspect {
    uint64_t id;
    uint64_t since_ms; /* its first failure; it wraps if that was before the clock's start */
    uint64_t number;   /* of that run; 0 = none */
    uint64_t newest;   /* the number of the newest job at that failure */
    uint64_t evidence; /* answers to jobs after `newest`, less the retries that they have cost */
    uint64_t extra_trial_ms; /* by which its trial has grown */
    unsigned timeouts, shared_crashes;
    bool only_in_outage; /* the handler already counted as down at each of its failures */
};

/* Starts zeroed. */
struct suspects {
    struct suspect *all;
    size_t count;
};

/* NULL if the job is unknown. */
struct suspect *suspects_find(const struct suspects *suspects, uint64_t id);

/* Adds the job if it is unknown. A full list forgets another one for it. */
struct suspect *suspects_get(struct suspects *suspects, uint64_t id, uint64_t since_ms);

void suspects_remove(struct suspects *suspects, uint64_t id);

/* The handler has answered the job of this number. */
void suspects_add_evidence(struct suspects *suspects, uint64_t number);

/* The outage was real, so drops the evidence against jobs that failed only in it. Otherwise a
 * second outage would kill those that had not returned in between. */
void suspects_excuse_outage(struct suspects *suspects);

void suspects_free(struct suspects *suspects);

#endif
