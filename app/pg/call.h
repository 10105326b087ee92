/* A statement that is retried until it has a final outcome or its deadline passes. An impatient
 * job is retried only while its outcome is unknown. */
#ifndef PG_CALL_H
#define PG_CALL_H

#include "pg/lane.h"

/* Embedded in its owner, which must live until done() has run. */
struct pg_call {
    struct pg_job job; /* the argument of build() and done(); its scope holds for every run */
    struct pg_lane *lane;
    bool once;      /* not repeatable: an unknown outcome is final */
    bool reads;     /* changes nothing: an unknown outcome does not set `unsettled` */
    bool frees;     /* helps to free space, so it is retried on a full disk too */
    bool unsettled; /* some try may have committed; stays set until the owner clears it */
    /* If set, an impatient try that may be repeated, or a brief one that took too long, is repeated
     * there, and neither impatient nor brief. */
    struct pg_lane *patient_lane;
    struct pg_call *merged; /* another call that carries this one's work for now, or NULL */

    /* Private. */
    struct loop *loop;
    struct loop_timer timer;
    unsigned tries;
    bool begun; /* a statement has been sent */
    void (*done)(struct pg_job *job, const struct pg_outcome *outcome);
};

/* deadline_ms is a clock_mono_ms() time, and covers every statement that the call runs. */
void pg_call_init(struct pg_call *call, struct loop *loop, struct pg_lane *lane,
                  uint64_t deadline_ms);

/* build() runs before every try. done() runs once, with the outcome of the last try; it may run
 * another statement or free the call. */
void pg_call_run(struct pg_call *call, const struct pg_statement *statement,
                 void (*build)(struct pg_job *, struct pg_params *),
                 void (*done)(struct pg_job *, const struct pg_outcome *));

/* Nobody needs the outcome. Ends a call that has not begun; with `cancel`, any call. done() runs
 * later, with a failure. */
void pg_call_withdraw(struct pg_call *call, bool cancel);

#endif
