/* Duplicates: each is answered with the id of the message that it repeats. */
#ifndef WORKER_PUSH_ORIGINALS_H
#define WORKER_PUSH_ORIGINALS_H

#include "worker/append/push_settle.h"

struct push_originals;

/* For at most `max` duplicates on that partition. */
struct push_originals *push_originals_new(struct worker *w, const struct uuid *partition_id,
                                          size_t max);
/* The item repeats the message at that offset, which may be STORE_OFFSET_WAITING. */
void push_originals_add(struct push_originals *o, struct push_item *item, int64_t offset);
/* Reads the ids from the log, then settles the items. Frees itself. */
void push_originals_read(struct push_originals *o);

#endif
