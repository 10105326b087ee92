/* The queues that have some option, and the blocks, known without a statement per push.
 *
 * Each worker polls the list, which is current for QUEUE_LIST_TRUST_MS from the moment it asked. A
 * call that changes it delays its answer by the same time (call/confirm.h). After that answer,
 * every worker on every host either has the change in its list or knows that its list is old.
 * A request that stores messages therefore waits until queue_lists_cover() it. */
#ifndef WORKER_QUEUE_LIST_H
#define WORKER_QUEUE_LIST_H

#include "worker/core/worker.h"

enum { QUEUE_LIST_TRUST_MS = 1000 };

/* Sets the lists of struct worker. No call waits for w->capped_queues, so a change reaches it only
 * with the next poll. answered() is called once the lists have the answer of a poll. */
void queue_lists_start(struct worker *w, void (*answered)(struct worker *w, uint64_t asked_ms));

/* Polls now, instead of at the usual time. */
void queue_lists_refresh(const struct worker *w);

/* Whether the lists have every change that configure had answered when the request arrived. If not,
 * the worker also asks on the push lane, because the regular poll may be stuck behind acks. */
bool queue_lists_cover(const struct worker *w, const struct request *r);

/* Whether PostgreSQL has refused the last poll for good, so that waiting for one is useless. */
bool queue_lists_refused(const struct worker *w);

/* The maxSize of a queue (a stored name) in the last answer of w->limited_queues; 0 = none. */
int64_t queue_list_max_size(const struct queue_list *list, struct slice queue);

/* Its retentionBytes in the last answer of w->byte_limited_queues; 0 = none. */
int64_t queue_list_byte_limit(const void *list, struct slice queue);

/* The option spread of a queue in the last answer of w->spread_queues; 0 = none. */
int64_t queue_list_spread(const struct queue_list *list, struct slice queue);

/* When the block of this name (blocks_list_v1) ends, by w->blocks; 0 = there is none. */
int64_t queue_list_block_end_us(const struct queue_list *list, struct slice name);

bool queue_list_is_empty(const struct queue_list *list);

/* Whether the queue was in the last answer. */
bool queue_list_has(const struct queue_list *list, struct slice queue);

/* The same, but true for every queue while the list is old, as in an outage. */
bool queue_list_may_have(const struct queue_list *list, struct slice queue);

/* Whether the pair was in the last answer of w->filtered_groups. No call waits for that list. */
bool queue_list_has_group(const struct queue_list *list, struct slice queue, struct slice group);

enum queue_list_age { LIST_UNREAD, LIST_OLD, LIST_CURRENT };
enum queue_list_age queue_list_age(const struct queue_list *list);

/* On a worker without an encryption key: whether the last answer said that some host has one. */
bool queue_list_key_is_elsewhere(const struct worker *w);

/* The same, or that some queue is encrypted. */
bool queue_list_needs_key(const struct worker *w);

#endif
