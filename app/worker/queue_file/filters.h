/* The conditions of the groups in a queue file. */
#ifndef WORKER_QUEUE_FILE_FILTERS_H
#define WORKER_QUEUE_FILE_FILTERS_H

#include "worker/control/reader_options.h"
#include "worker/queue_file/contents.h"

/* Checks the queue's filters, and appends the JSON object that queue_apply_filters_v1 takes. The
 * fault's text begins with the group. */
[[nodiscard]] bool filters_write(const struct file_queue *queue, struct arena *arena,
                                 struct buf *out, struct reader_fault *fault);

#endif
