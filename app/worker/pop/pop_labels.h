/* Resolves the labels of a waiting poll to a list of queues, which its set keeps. */
#ifndef WORKER_POP_LABELS_H
#define WORKER_POP_LABELS_H

#include "worker/pop/pop.h"

/* Does the step POP_RESOLVE for the call whose turn it is in the line, which the call leaves. */
void pop_labels_resolve(struct pop_line *line, struct pop_call *call);

#endif
