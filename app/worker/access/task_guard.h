/* Keeps a task's request from creating its queue, which would be an ordered one without the task's
 * options. The client gets 404, sends the task's definition, and repeats the request.
 *
 * A push asks PostgreSQL only if it must (append/push_task.c), and a pop uses must_exist. */
#ifndef WORKER_TASK_GUARD_H
#define WORKER_TASK_GUARD_H

#include "worker/call/admin.h"
#include "worker/core/task_header.h"

#define TASK_NO_QUEUE_CODE "no_such_queue"
#define TASK_NO_QUEUE_TEXT "the queue of a task does not exist; send the task's definition first"

enum task_queue { TASK_QUEUE_MISSING, TASK_QUEUE_OF_JOBS, TASK_QUEUE_ORDERED };

/* Takes the stored name of a queue. task_guard_read() reads its result. */
extern const struct pg_statement *const task_guard_statement;
enum task_queue task_guard_read(const PGresult *result);

/* Answers 404. */
void task_guard_answer(struct request *r);

/* Answers 400 to a task's request that writes to several queues. */
void task_guard_answer_mixed(struct request *r);

/* Calls start() unless the request is a task's and the queue is missing. For any other request it
 * does so at once. queue is a stored name, and lives as long as the request. */
void task_guard_await(struct admin_call *call, struct slice queue,
                      void (*start)(struct admin_call *call));

#endif
