/* Reads and searches lists of hashes. */
#include "worker/ack/ack_tokens.h"

#include "wire/hex.h"

#include <stdlib.h>

bool ack_token_read(struct json_value token, struct txn_hash *hash)
{
    *hash = (struct txn_hash){{0}};
    return token.type == JSON_STRING && token.raw.n == 2 * TXN_HASH_SIZE + 2 &&
           hex_decode((struct slice){token.raw.p + 1, token.raw.n - 2}, hash->bytes);
}

struct ack_tokens ack_tokens_read(struct arena *arena, struct json_value list)
{
    struct ack_tokens t = {0};
    struct json_value token;
    if (list.type != JSON_ARRAY)
        return t;
    t.hashes = arena_alloc(arena, list.raw.n / 2 + sizeof *t.hashes);
    for (struct json_iter it = json_iterate(list); json_next(&it, &token);)
        t.count += ack_token_read(token, &t.hashes[t.count]);
    qsort(t.hashes, t.count, sizeof *t.hashes, txn_hash_compare);
    return t;
}

bool ack_tokens_have(const struct ack_tokens *tokens, const struct txn_hash *hash)
{
    return tokens->count > 0 && bsearch(hash, tokens->hashes, tokens->count, sizeof *tokens->hashes,
                                        txn_hash_compare) != NULL;
}
