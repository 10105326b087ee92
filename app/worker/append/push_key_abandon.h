/* Gives up the claims of a request that has not stored their jobs, so that no push waits for them.
 * Private. */
#ifndef WORKER_PUSH_KEY_ABANDON_H
#define WORKER_PUSH_KEY_ABANDON_H

#include "worker/append/push_prepare.h"

/* Does so when the request is answered, whatever the answer. A failure only costs the next push of
 * that key a wait. */
void push_keys_watch(const struct push_keys *keys);

#endif
