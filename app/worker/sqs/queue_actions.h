/* The actions on queues. SQL checks attributes and tags (sql/functions/sqs/README.md). */
#ifndef WORKER_SQS_QUEUE_ACTIONS_H
#define WORKER_SQS_QUEUE_ACTIONS_H

#include "worker/sqs/call.h"

/* queue_change.c */
void sqs_create_queue(struct sqs_call *call);
void sqs_set_queue_attributes(struct sqs_call *call);
void sqs_tag_queue(struct sqs_call *call);
void sqs_untag_queue(struct sqs_call *call);

/* queue_report.c */
void sqs_get_queue_url(struct sqs_call *call);
void sqs_get_queue_attributes(struct sqs_call *call);
void sqs_list_queue_tags(struct sqs_call *call);
/* On a queue, it lists those that have it as their dead-letter queue. */
void sqs_list_queues(struct sqs_call *call);

/* queue_remove.c */
void sqs_purge_queue(struct sqs_call *call);
void sqs_delete_queue(struct sqs_call *call);

#endif
