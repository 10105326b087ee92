/* What the actions on messages need to know about a queue. Each worker remembers it for a second,
 * and for as long as PostgreSQL is away. */
#ifndef WORKER_SQS_QUEUE_H
#define WORKER_SQS_QUEUE_H

#include "worker/core/queue_list.h"
#include "worker/sqs/call.h"

/* So one wait outlasts both a copy and the lists (call/confirm.h). */
enum { SQS_QUEUE_TRUST_MS = QUEUE_LIST_TRUST_MS };

struct sqs_queue {
    struct uuid id;
    struct slice name;   /* as the client knows it */
    struct slice stored; /* scope_queue() */
    bool ordered;        /* it is received from as a FIFO queue */
    bool fifo;           /* it is ordered, and its sends need a group and a deduplication id */
    bool content_deduplication, deduplication_by_group;
    int32_t visibility_seconds, wait_seconds;
    int32_t delay_seconds; /* 0 if it is ordered, because delayedProcessing then holds messages */
    int32_t max_message_bytes;
    struct slice dead_letter_queue; /* a stored name; empty without a redrive policy */
    int32_t max_receive_count;
};

/* Finds a queue by its stored name. done() runs once, possibly from within, unless the request is
 * answered with a failure. It gets a copy in the request's arena, or NULL if there is no such
 * queue. The scope's queues claim does not apply. */
void sqs_queue_find(struct sqs_call *call, struct slice stored, void *context,
                    void (*done)(void *context, const struct sqs_queue *queue));

/* Sets call->queue to what the worker remembers, however old. False: it remembers nothing. */
[[nodiscard]] bool sqs_queue_recall(struct sqs_call *call, struct slice stored);

/* sqs_queue_find() for call->queue, by a request that cannot fail any more. It waits for at most a
 * second, and done() also gets NULL if nothing is known by then. */
void sqs_queue_refresh(struct sqs_call *call, void *context,
                       void (*done)(void *context, const struct sqs_queue *queue));

/* This worker has changed or deleted the queue. */
void sqs_queue_forget(struct slice stored);

#endif
