/* Items with a uniqueKey. sql/functions/job_keys/README.md has the rules. */
#ifndef WORKER_PUSH_KEY_H
#define WORKER_PUSH_KEY_H

#include "worker/push/push_types.h"

/* Takes the key from the member uniqueKey, or else from the header queen-unique-key. A wrong value
 * only gets a warning. */
void push_key_read(struct arena *arena, struct json_value key, struct json_value headers,
                   struct push_item *item);

struct push_keys {
    struct worker *w;
    struct request *r;
    struct push_item *items; /* spread, and with their repeats marked */
    size_t count;
    uint64_t deadline_ms;
    bool leaves_repeats; /* an item with the id of the waiting job is left to deduplication */
    void (*done)(void *owner);
    void *owner;
};

/* Claims the keys, sets their holders and calls done(). The caller then marks repeats again.
 * False: no key applies, and nothing was done. */
MUST_CHECK bool push_keys_claim(const struct push_keys *keys);

/* Clears the holders that have this status. True if there were any. */
bool push_keys_release(struct push_item *items, size_t count, enum push_status status);

/* Whether the item is a duplicate of a stored job. */
static inline bool push_key_is_held(const struct push_item *item)
{
    return item->key != NULL && item->key->holder != NULL && item->key->digest.n > 0;
}

#endif
