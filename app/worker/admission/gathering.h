/* Keeps a busy host's connections on as few workers as its load needs, because only the requests of
 * one worker share a commit. README.md has the rules. */
#ifndef WORKER_GATHERING_H
#define WORKER_GATHERING_H

#include "worker/core/worker.h"

/* After the FastCGI server has started. */
void gathering_start(struct worker *w, size_t max_connections);

/* A request was answered. Until then, a worker of a quiet host looks at the load once a second. */
void gathering_note_answer(struct worker *w);

#endif
