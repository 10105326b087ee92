/* A pop of one message that rides on an ack: the update that ends the ack's lease grants the pop
 * the partition's next message (log_ack_lease_v1). That saves a statement and a write of the
 * cursor.
 *
 * The pop must be waiting when the ack leaves for the flusher. Either it is parked, or it has
 * arrived while such acks of its group were in flight, and is held for the next one. A held pop
 * claims for itself when none is in flight any more, or when one that was sent after its arrival
 * has ended. An ack may also bring its own pop (pop_next.h), which gives way only to a parked one.
 */
#ifndef WORKER_POP_PIGGYBACK_H
#define WORKER_POP_PIGGYBACK_H

#include "worker/pop/pop.h"

/* The pops' side of an ack in flight. Zero at first. */
struct piggyback {
    struct piggyback_group *group; /* NULL: no pop is held for the ack */
    struct pop_call *call;         /* NULL: none was waiting */
    uint64_t arrivals;             /* of the group, when the ack was sent */
    struct uuid partition;
    int64_t offset;          /* of the message to be leased */
    struct pop_return *back; /* see pop_piggyback_lost() */
};

/* Holds a new call if an ack is likely to serve it. */
MUST_CHECK bool pop_piggyback_hold(struct pop_call *call);

/* An ack is about to end a lease before `offset`. Sets p->call if a pop is to follow it.
 * own: the idle call of the ack's request, or NULL. */
void pop_piggyback_offer(struct piggyback *p, struct worker *w, uint64_t queue, struct slice group,
                         const struct uuid *partition, int64_t offset, struct pop_call *own);

/* The ack was decided. grant: as in struct verdict_record; if it is empty, the pop claims for
 * itself. */
void pop_piggyback_end(struct piggyback *p, struct slice grant);

/* The flusher may have committed the ack, or may still do so. The pop claims under another lease
 * id. Once the ack is decided, pop_piggyback_return() hands back what was leased under the old one.
 */
void pop_piggyback_lost(struct piggyback *p);
void pop_piggyback_return(struct piggyback *p);

#endif
