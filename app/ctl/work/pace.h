/* The part of policy.c that concerns one queue. It slows the queue while its handler is down or
 * asks for a pause, and decides which failures of JOB_UNAVAILABLE use a retry. */
#ifndef CTL_WORK_PACE_H
#define CTL_WORK_PACE_H

#include "ctl/work/suspects.h"

struct task;

/* Starts zeroed. A job's number is its place in the order of starts. */
struct pace {
    uint64_t due_ms;       /* no job is fetched before this time */
    bool slowed;           /* jobs are fetched one by one, as probes */
    uint64_t slowed_after; /* only the answer to a job of a higher number ends that */
    int64_t rounds;        /* of failures since the last answer; parallel jobs count once */
    uint64_t returned_ms;  /* when all jobs that were given back are ready again */
    struct suspects suspects;

    /* Private. */
    uint64_t started, answered; /* the numbers of the newest such jobs */
    uint64_t round_after;       /* the newest job of the last round */
    uint64_t throttle_end_ms;   /* a job that starts earlier was fetched before the pause */
    uint64_t lone_id;           /* the only job that has failed in these rounds, or 0 */
    uint64_t down_since_ms;     /* when they began */
    uint64_t free_until_ms;     /* time alone costs no further retry before this */
    uint64_t crash_duration_ms; /* of the last job that may have killed the handler */
    uint64_t restart_after;     /* the newest job at that crash */
    uint64_t restart_end_ms;    /* until when the handler may be restarting after that */
};

/* Numbers the job. */
void pace_start(struct pace *pace, struct task *task, uint64_t now_ms);

/* Learns from a finished job, and sets its final outcome, delay and streak. `convicted` says that
 * its shared crash counts as its own. */
void pace_finish(struct pace *pace, struct task *task, bool convicted, uint64_t now_ms);

void pace_pause(struct pace *pace, uint64_t until_ms);

/* The job has become a dead letter. */
void pace_note_death(struct pace *pace, const struct task *task);

/* Whether so many jobs have failed in a row that the handler counts as down. */
bool pace_is_in_outage(const struct pace *pace);

/* Whether --until-empty should stop waiting for the jobs that were given back. */
bool pace_has_given_up(const struct pace *pace, uint64_t now_ms);

#endif
