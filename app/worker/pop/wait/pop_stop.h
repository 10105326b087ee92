/* Ends the polls of a client that is stopping. It cannot hang up, because an answer with jobs may
 * be on its way. So its polls name it with workerId, and its heartbeat brings their deadlines
 * forward. That is a wake-up. A host that misses it learns of it from log_recent_changes_v1. It may
 * overtake a poll, so the client repeats the heartbeat until its polls are answered. */
#ifndef WORKER_POP_STOP_H
#define WORKER_POP_STOP_H

#include "worker/core/worker.h"

/* Stands for a client's id in wake-ups, in place of a queue's hash. It differs between scopes. */
uint64_t pop_stop_key(const struct request *r, struct slice worker_id);

/* The polls that name this id in the request's scope end as at their timeout. */
void pop_stop_announce(struct worker *w, const struct request *r, struct slice worker_id);

#endif
