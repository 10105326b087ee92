/* Piggybacking: the update that ends an ack's lease also leases the partition's next message to
 * that ack's `next` (log_ack_lease_v1). That saves a statement, a commit and a write of the cursor.
 *
 * The pop must want one message of one queue, with a lease. SQL grants it if the claim is plain and
 * the segment fits into a record of the verdict FIFO. Otherwise the pop claims for itself.
 *
 * The partition is never free during a run of such acks, so the ready board ends the run
 * (board_may_continue()): when another partition has been ready for 250 ms, when it needs a
 * refresh, which is about once a second, and when another pop may be waiting for this partition.
 * Another host's polls count for all queues, because its keeper does not name them. Behind a
 * pooler, which may lose that notice, it is enough that another host exists. */
#ifndef WORKER_POP_PIGGYBACK_H
#define WORKER_POP_PIGGYBACK_H

#include "worker/pop/pop.h"

/* The pop's side of an ack in flight. Zero at first. */
struct piggyback {
    struct pop_call *call; /* NULL: no pop is attached */
    struct uuid partition;
    int64_t offset;          /* of the message to be leased */
    struct pop_return *back; /* see pop_piggyback_lost() */
};

/* An ack is about to end a lease before `offset`. Attaches the idle call of its `next`, and sets
 * p->call, if the rules above allow it. `queue` is a hash. */
void pop_piggyback_offer(struct piggyback *p, struct pop_call *call, uint64_t queue,
                         struct slice group, const struct uuid *partition, int64_t offset);

/* The ack was decided. grant: as in struct verdict_record; if it is empty, the pop claims for
 * itself. */
void pop_piggyback_end(struct piggyback *p, struct slice grant);

/* The flusher may have committed the ack, or may still do so. The pop claims under another lease
 * id. Once the ack is decided, pop_piggyback_return() hands back what was leased under the old one.
 */
void pop_piggyback_lost(struct piggyback *p);
void pop_piggyback_return(struct piggyback *p);

#endif
