/* Running dead jobs: each dead letter is replayed to its group, under its own transaction id. */
#ifndef WORKER_JOB_REPLAY_H
#define WORKER_JOB_REPLAY_H

#include "worker/jobs/job_call.h"

/* Replays the job at an offset of a partition, or with a NULL partition all dead jobs of the group,
 * in steps. Each step is added to the call's audit record. done() gets the number of dead letters,
 * and returns what render() does. The call must have passed key_guard_await(). */
void job_replay_start(struct job_call *call, const struct uuid *partition_id, int64_t offset,
                      int (*done)(struct job_call *call, int64_t replayed, struct buf *body));
/* For done(): whether a job waits for its flow, instead of being ready. */
bool job_replay_is_held(const struct job_call *call);

#endif
