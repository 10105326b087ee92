/* Remembers verified tokens, so that a client's signature is checked once. */
#ifndef AUTH_TOKEN_CACHE_H
#define AUTH_TOKEN_CACHE_H

#include "auth/token.h"
#include "base/table.h"

enum { TOKEN_CACHE_ENTRIES = 1024 };

struct cached_token {
    struct table_node node;
    struct slice text; /* empty in an unused entry */
    struct token token;
    struct arena arena;
};

/* Zero-initialise. When the cache is full, a new token replaces the oldest. */
struct token_cache {
    struct table index;
    struct cached_token entries[TOKEN_CACHE_ENTRIES];
    size_t next;
};

/* Copies the caller into the arena. False if the token is unknown or has expired. */
[[nodiscard]] bool token_cache_get(struct token_cache *cache, struct slice text, double now,
                                   struct arena *arena, struct caller *out);

/* Adds a token that token_cache_get() did not find. */
void token_cache_put(struct token_cache *cache, struct slice text, const struct token *token);

/* Forgets every token and frees its memory. Call this whenever the keys change. */
void token_cache_clear(struct token_cache *cache);

#endif
