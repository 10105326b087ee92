/* Commits acks in batches. One statement is in flight at a time, which gathers the most. While
 * commits are slow, the pacer may start a second one beside it. */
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

    bool closing;                     /* the lane is being freed: no more tries */
    uint64_t commits, rows;           /* committed since the last summary */
    size_t pending;                   /* acks without a verdict */
    TAILQ_HEAD(flights, flight) line; /* the batches, oldest first */
    unsigned started;                 /* batches that have started; they are the oldest */
    struct loop_task flush;           /* at the end of a round: sends what has gathered */
    struct pacer pacer;
};

void committer_init(struct committer *c);

/* Adds a record: to a batch that is not sealed, or to a new one. A batch starts at the end of a
 * round, when the committer has room and the pacer agrees. */
void committer_add(struct committer *c, const struct ack_record *record, struct slice tail);

/* False: no batch can start before one has ended. */
bool committer_has_room(const struct committer *c);

/* After pg_lane_free(): answers what is left, with "not tried" or, where an earlier try may have
 * committed, "unknown". */
void committer_close(struct committer *c);

#endif
