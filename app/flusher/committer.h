/* Commits acks in batches. One statement is in flight at a time, which gathers the most. */
#ifndef FLUSHER_COMMITTER_H
#define FLUSHER_COMMITTER_H

#include "flusher/fold.h"
#include "flusher/verdict.h"
#include "pg/lane.h"
#include "pg/pacer.h"

struct committer {
    /* Set by the owner, before committer_init(). */
    struct loop *loop;
    struct pg_lane *lane;
    struct verdict_box *verdicts;
    struct shm *shm;
    struct slot_counters *counters;
    uint64_t patience_ms; /* from a batch's first ack on: then it is answered, tried or not */
    /* Called when a batch is answered, unless closing: there may be room for more records. */
    void (*idle)(void *owner);
    void *owner;

    bool closing;           /* the lane is being freed: no more tries */
    uint64_t commits, rows; /* committed since the last summary */
    size_t pending;         /* acks without a verdict */
    TAILQ_HEAD(fold_batch_list, fold_batch)
    batches;         /* the first is the one in flight, or the next to fly */
    bool busy;       /* the first batch is with the lane, or pauses before its next try */
    bool sealed;     /* ... and its rows are fixed: the statement was built from them */
    bool unsettled;  /* ... and an earlier try may have committed */
    bool one_by_one; /* ... and its rows are tried one at a time, from `row` on */
    size_t row;
    bool complained; /* ... and its first failure was logged */
    size_t answered; /* ... and this many of its acks have a verdict */
    struct pg_job job;
    struct loop_timer again;
    unsigned tries;         /* of its first batch: pg_retry_ms() */
    struct loop_task flush; /* at the end of a round: sends what has gathered */
    struct pacer pacer;
};

void committer_init(struct committer *c);

/* Adds a record: to a batch that is not sealed, or to a new one. The first batch is sent at the end
 * of a round, when none is in flight and the pacer agrees. */
void committer_add(struct committer *c, const struct ack_record *record, struct slice tail);

/* After pg_lane_free(): answers what is left, with "not tried" or, where an earlier try may have
 * committed, "unknown". */
void committer_close(struct committer *c);

#endif
