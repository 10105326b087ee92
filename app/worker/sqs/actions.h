/* The table of actions. */
#ifndef WORKER_SQS_ACTIONS_H
#define WORKER_SQS_ACTIONS_H

#include "worker/admission/work.h"
#include "worker/sqs/call.h"

enum sqs_action_flag {
    /* It is on an existing queue, which QueueUrl or the path names. The endpoint checks the scope
     * and fills call->queue, or answers QueueDoesNotExist. */
    SQS_ON_QUEUE = 1 << 0,
    SQS_BATCH = 1 << 1,     /* its input has Entries */
    SQS_OLD_QUEUE = 1 << 2, /* call->queue may be of any age, and the action refreshes it */
};

struct sqs_action {
    const char *name;
    const char *route; /* its label in the metrics and logs */
    enum access access;
    enum work work;                     /* nginx gives it the class of this work */
    void (*run)(struct sqs_call *call); /* NULL: it is not supported */
    unsigned flags;                     /* enum sqs_action_flag */
};

/* NULL if SQS has no such action. */
const struct sqs_action *sqs_action_find(struct slice name);

#endif
