/* Items with a uniqueKey. sql/functions/job_keys/README.md has the rules. */
#ifndef WORKER_PUSH_KEY_H
#define WORKER_PUSH_KEY_H

#include "worker/append/push_types.h"

struct push_keys {
    struct worker *w;
    struct request *r;
    struct push_item *items; /* spread, and with their repeats marked */
    size_t count;
    uint64_t deadline_ms;
    bool leaves_repeats; /* an item with the id of the waiting job is left to deduplication */
    bool spools;         /* so the keys are checked, but not claimed */
    bool again;          /* the request has claimed before, and must not wait for its own claims */
    const bool *committed; /* of a transaction; NULL = the statuses of the items tell */
    void (*done)(void *owner);
    void *owner;
};

/* Claims the keys, sets their holders and calls done(). The caller then marks repeats again.
 * A request with a key that does not apply is answered instead.
 * False: no key applies, and nothing was done. */
[[nodiscard]] bool push_keys_claim(const struct push_keys *keys);

/* Clears the holders that have this status. True if there were any. */
bool push_keys_release(struct push_item *items, size_t count, enum push_status status);

/* Whether the item is a duplicate of a stored job. */
static inline bool push_key_is_held(const struct push_item *item)
{
    return item->key != NULL && item->key->holder != NULL && item->key->digest.n > 0;
}

#endif
