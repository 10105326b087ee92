/* The ways a group of acks is decided. Callers of an ack need only ack_call.h. */
#ifndef WORKER_ACK_H
#define WORKER_ACK_H

#include "wire/json.h"
#include "worker/ack/ack_group.h"

/* Decides a group: fast path if the registry knows the batch, else by hash. */
void ack_group_start(struct ack_group *g);
/* log_ack_by_hash_v1, the authoritative procedure. It passes a group of jobs to the next. */
void ack_hash_start(struct ack_group *g);
/* Passes on the "warning" in an answer of SQL, if it has one. */
void ack_warn(struct request *r, struct json_value warning);
/* job_ack_v1. */
void ack_job_start(struct ack_group *g);
/* One positional advance by this worker: no flusher, or it did not answer. */
void ack_positional_start(struct ack_group *g);
/* The dead letter that a cursor's acks ask for, not read yet. The item marked dlq is its own nack.
 */
struct dead_letter ack_dead_letter_of(const struct uuid *partition_id, struct slice group,
                                      int64_t offset, struct ack_item *const *items, size_t count);
/* After the commit: counts and logs the dead letters of the items that are marked dlq. */
void ack_dead_letters_filed(struct worker *w, struct request *r, const struct uuid *partition_id,
                            struct slice group, struct ack_item *const *items, size_t count);
/* Files the dead letter at the offset; then ends the group. */
void ack_dead_letter_start(struct ack_group *g, int64_t offset);

/* The way to the flusher and back. */
[[nodiscard]] bool ack_pipe_start(struct worker *w, struct err *err);
void ack_pipe_stop(struct worker *w);
/* Every heartbeat: gives up a flusher that has none. */
void ack_pipe_check(struct worker *w);
/* False: no flusher, its FIFO is full, or the group does not fit into a record. */
[[nodiscard]] bool ack_pipe_send(struct ack_group *g);

#endif
