/* Judges the partitions that a request names by id, as acks and links do, against its grants.
 *
 * An id tells no names, so one statement reads them before the request's work starts. No later path
 * then needs a check of its own. Only a request with scope_judges_ids() pays for this. */
#ifndef WORKER_ID_GUARD_H
#define WORKER_ID_GUARD_H

#include "worker/core/worker.h"

struct id_guard;

/* In the request's arena. done() runs once, from the loop. Unless `allowed`, it must answer the
 * request with id_guard_refuse(). */
struct id_guard *id_guard_new(struct worker *w, struct request *r, void *owner,
                              void (*done)(struct id_guard *guard, void *owner, bool allowed));

/* The request consumes from this partition or job, as `group`. */
void id_guard_add(struct id_guard *guard, const struct uuid *id, struct grant_pattern group);

/* An id that no partition of the tenant has is allowed, and fails later as for any caller. */
void id_guard_start(struct id_guard *guard);

/* 403, or 503 if the names could not be read. */
void id_guard_refuse(const struct id_guard *guard);

#endif
