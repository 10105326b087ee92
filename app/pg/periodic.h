/* Database work that repeats: a round of statements, a pause, the next round. Rounds never
 * overlap. Of several failed rounds in a row, only the first is logged. */
#ifndef PG_PERIODIC_H
#define PG_PERIODIC_H

#include "pg/lane.h"

/* One statement of a round. Both callbacks receive the periodic's `job`. */
struct pg_step {
    const struct pg_statement *statement;
    void (*build)(struct pg_job *job, struct pg_params *params); /* may be NULL */
    /* Runs for every outcome. Returns the pause before the next round in ms, or the result of
     * pg_periodic_continue(). It must not free the periodic. */
    uint64_t (*done)(struct pg_job *job, const struct pg_outcome *outcome);
    /* Begins the warning if the round ends with this step's failure. NULL: no warning. */
    const char *failure;
};

/* Embedded in its owner, which must outlive the lane. The steps and texts are borrowed. */
struct pg_periodic {
    /* Set by the owner before pg_periodic_start(); everything else is zero. */
    const struct pg_step *first;
    const char *component; /* of the warning */
    /* Runs before each round. Returns 0 to run it, or a pause in ms to skip it. May be NULL. */
    uint64_t (*skip)(struct pg_job *job);

    struct pg_job job; /* skip() may set its deadline_ms */
    uint64_t began_ms; /* loop_now_ms() at the start of the latest round */
    bool failing;      /* the last round that ended has failed; read-only */

    /* Private. */
    struct loop *loop;
    struct pg_lane *lane;
    struct loop_timer timer; /* armed between rounds */
    const struct pg_step *step;
    uint64_t wake_ms; /* the earliest pg_periodic_wake() of this round; UINT64_MAX = none */
};

/* The first round begins in the loop's next turn. */
void pg_periodic_start(struct pg_periodic *p, struct loop *loop, struct pg_lane *lane);

/* Call it after pg_lane_free(), which ends a running round without a warning. */
void pg_periodic_stop(struct pg_periodic *p);

/* For done() to return: the round goes on with this step at once. */
[[nodiscard]] uint64_t pg_periodic_continue(struct pg_periodic *p, const struct pg_step *step);

/* For done() to return: the pause after which the next round begins interval_ms after this one
 * began; 0 if this one took longer. */
[[nodiscard]] uint64_t pg_periodic_every(const struct pg_periodic *p, uint64_t interval_ms);

/* Ends the current pause, or the one after the running round, at at_ms (a clock_mono_ms() time) at
 * the latest. */
void pg_periodic_wake(struct pg_periodic *p, uint64_t at_ms);

static inline bool pg_periodic_pausing(const struct pg_periodic *p)
{
    return loop_timer_armed(&p->timer);
}

#endif
