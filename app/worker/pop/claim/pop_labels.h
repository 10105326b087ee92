/* Resolves the labels of a waiting poll to a list of queues, which its set keeps. */
#ifndef WORKER_POP_LABELS_H
#define WORKER_POP_LABELS_H

#include "worker/pop/claim/pop_line.h"

/* Sends the statement of the step POP_RESOLVE, for a call that has had its turn in the line. */
void pop_labels_resolve(struct pop_line *line, struct pop_call *call);

#endif
