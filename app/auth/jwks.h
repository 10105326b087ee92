/* Keeps a key set up to date with JWT_JWKS_URL. Downloads run in a thread of their own, and
 * everything else in the loop's thread. A failed download leaves the keys as they are. */
#ifndef AUTH_JWKS_H
#define AUTH_JWKS_H

#include "auth/key_set.h"
#include "base/loop.h"

struct jwks;

struct jwks_config {
    const struct settings *settings;
    struct key_set *keys;
    void (*finished)(void *owner, bool keys_replaced); /* after every download */
    void *owner;
};

/* Starts the first download. The result lives as long as the process; NULL on failure. */
[[nodiscard]] struct jwks *jwks_start(struct loop *loop, const struct jwks_config *config,
                                      struct err *err);

/* Blocks until the running download has ended and been applied, or the time has passed. */
void jwks_await(struct jwks *jwks, int timeout_ms);

enum jwks_reason { JWKS_UNKNOWN_KEY, JWKS_OTHER_KEY, JWKS_REASONS };

/* Asks for a download because no key verifies a token. Each reason starts at most one download in
 * five seconds, so bad signatures cannot delay a new kid. Returns whether one is running. */
[[nodiscard]] bool jwks_demand(struct jwks *jwks, enum jwks_reason reason);

/* Whether the last download has succeeded. */
bool jwks_is_current(const struct jwks *jwks);

/* Appends the answer of JWT_JWKS_URL to the document. Blocks. */
[[nodiscard]] bool jwks_download(const struct settings *settings, struct buf *document,
                                 struct err *err);

#endif
