/* The groups of an ack, and the ways a group ends. */
#ifndef WORKER_ACK_GROUP_H
#define WORKER_ACK_GROUP_H

#include "shm/registry.h"
#include "worker/ack/ack_call.h"
#include "worker/core/dead_letter.h"
#include "worker/pop/claim/pop_piggyback.h"

/* The items of one (partition, lease): decided together, independent of other groups. The jobs of
 * a job partition share a group, but each gets its own answer. */
struct ack_group {
    struct ack_call *call;
    struct ack_group *next;
    struct slice lease_text; /* as sent; empty = lease-less */
    struct uuid partition_id, lease_id;
    bool partition_is_uuid, lease_is_minted; /* else the id above says nothing */
    bool jobs;
    bool all_completed;
    bool has_results;
    bool offsets_differ; /* from those that the registry has for its ids */
    struct ack_item **items;
    size_t count;
    uint64_t queue; /* hash, for the wake-up after a release; 0 = not known */
    /* The step under way. */
    struct pg_call pg;
    struct loop_timer timer; /* the flusher's deadline */
    struct table_node ticket_node;
    uint64_t ticket;
    bool by_hash; /* the flusher gets its hashes instead of a position; otherwise: */
    struct registry_part part;
    bool whole;    /* the part is its batch */
    bool releases; /* the part ends its batch */
    bool single;   /* as in struct registry_batch */
    struct piggyback piggyback;
    int32_t conflated; /* undelivered messages that this ack retires too; -1 = not conflated */
    struct dead_letter poison;
};

/* Ends a group; ends the call after the last. */
void ack_group_done(struct ack_group *g);
/* The same with one error on every item. */
void ack_group_fail(struct ack_group *g, enum ack_error error);
/* The same after a statement has failed for good. refused: the error if PostgreSQL refused it. */
void ack_group_give_up(struct ack_group *g, const struct pg_outcome *outcome,
                       enum ack_error refused);
/* The error of the items whose statement has failed for good. It may make the whole call's outcome
 * unknown. pg: the statement's call. */
enum ack_error ack_group_failure(struct ack_group *g, const struct pg_call *pg,
                                 const struct pg_outcome *outcome, enum ack_error refused);
/* Every item succeeded. released: the batch is complete, and its lease has ended. */
void ack_group_committed(struct ack_group *g, bool released);
/* The same if the ack has also leased the partition to a pop. grant: as in struct verdict_record.
 */
void ack_group_granted(struct ack_group *g, struct slice grant);
/* After a release. again: messages of the batch are to be delivered once more. */
void ack_group_released(struct ack_group *g, bool again);

#endif
