/* A ring of verified tokens with a hash index. */
#include "auth/token_cache.h"

#include <openssl/crypto.h>

static bool token_cache_equal(const struct table_node *node, const void *key)
{
    const struct cached_token *entry = TABLE_OWNER(node, const struct cached_token, node);
    const struct slice *text = key;
    return entry->text.n == text->n && CRYPTO_memcmp(entry->text.p, text->p, text->n) == 0;
}

static struct caller caller_copy(const struct caller *caller, struct arena *arena)
{
    struct caller copy = *caller;
    copy.subject = arena_copy(arena, caller->subject);
    copy.name = arena_copy(arena, caller->name);
    copy.producer_json = arena_copy(arena, caller->producer_json);
    copy.tenant = arena_copy(arena, caller->tenant);
    copy.minter = arena_copy(arena, caller->minter);
    copy.grants = (struct grant_layers){0};
    grant_layers_append(&copy.grants, caller->grants, (struct slice){0}, arena);
    return copy;
}

static void token_cache_evict(struct token_cache *cache, struct cached_token *entry)
{
    if (entry->text.n == 0)
        return;
    table_remove(&cache->index, &entry->node);
    arena_free(&entry->arena);
    *entry = (struct cached_token){0};
}

bool token_cache_get(struct token_cache *cache, struct slice text, double now, struct arena *arena,
                     struct caller *out)
{
    struct table_node *node = table_find(&cache->index, table_hash(text, (struct slice){0}), &text);
    if (node == NULL)
        return false;
    struct cached_token *entry = TABLE_OWNER(node, struct cached_token, node);
    if (now >= entry->token.valid_until) {
        token_cache_evict(cache, entry);
        return false;
    }
    *out = caller_copy(&entry->token.caller, arena);
    return true;
}

void token_cache_put(struct token_cache *cache, struct slice text, const struct token *token)
{
    struct cached_token *entry = &cache->entries[cache->next];
    cache->next = (cache->next + 1) % TOKEN_CACHE_ENTRIES;
    token_cache_evict(cache, entry);
    entry->text = arena_copy(&entry->arena, text);
    entry->token = (struct token){caller_copy(&token->caller, &entry->arena), token->valid_until};
    cache->index.equal = token_cache_equal;
    table_insert(&cache->index, &entry->node, table_hash(text, (struct slice){0}));
}

void token_cache_clear(struct token_cache *cache)
{
    for (size_t i = 0; i < TOKEN_CACHE_ENTRIES; i++)
        token_cache_evict(cache, &cache->entries[i]);
    table_free(&cache->index);
    cache->index = (struct table){0};
}
