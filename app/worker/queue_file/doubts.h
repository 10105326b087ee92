/* Warnings about the names in a queue file. Each function appends to an open JSON array. */
#ifndef WORKER_QUEUE_FILE_DOUBTS_H
#define WORKER_QUEUE_FILE_DOUBTS_H

#include "worker/queue_file/contents.h"

/* For the names of queues, schedules and partitions, and for labels. Payloads are not judged. */
void doubts_write(const struct contents *file, struct arena *arena, struct buf *list);

/* For the stored name of a queue that the file creates. */
void doubts_write_new_queue(struct slice queue, struct buf *list);

#endif
