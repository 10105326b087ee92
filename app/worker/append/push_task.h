/* The push of a task, which never creates an ordered queue (access/task_guard.h).
 *
 * It costs no statement if the worker's lists show the queue as the task expects it. A missing
 * queue can thus go unnoticed: just after its deletion, or while PostgreSQL is away. The items are
 * then bound for the job partition, for which log_queue_create_v1 creates a job queue. That also
 * holds for their records in the spool, which the drain moves if it finds an ordered queue. */
#ifndef WORKER_PUSH_TASK_H
#define WORKER_PUSH_TASK_H

#include "worker/append/push_call.h"

/* Whether the push is a task's, and the worker's lists do not vouch for its queue. */
bool push_task_is_in_doubt(const struct push_call *push);

/* Ends the call if the queue is missing. Otherwise it resumes the call, possibly from within, and
 * may have changed the items' partitions and `spools`. All items are for one queue. */
void push_task_check(struct push_call *push);

#endif
