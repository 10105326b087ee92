/* The header Queen-Task, which marks the requests of a task. access/task_guard.h has its rules. */
#ifndef WORKER_TASK_HEADER_H
#define WORKER_TASK_HEADER_H

#include "fcgi/request.h"

static inline bool request_is_of_encrypted_task(const struct request *r)
{
    return slice_is(request_head(r)->task, "encrypted");
}

static inline bool request_is_of_task(const struct request *r)
{
    return slice_is(request_head(r)->task, "plain") || request_is_of_encrypted_task(r);
}

#endif
