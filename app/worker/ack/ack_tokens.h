/* The lists of hashes in the answers of log_ack_by_hash_v1. */
#ifndef WORKER_ACK_TOKENS_H
#define WORKER_ACK_TOKENS_H

#include "log/txn_hash.h"
#include "wire/json.h"

/* A hash as SQL writes it: 32 hex digits in quotes. */
[[nodiscard]] bool ack_token_read(struct json_value token, struct txn_hash *hash);

/* A JSON array of those, sorted to search in. */
struct ack_tokens {
    struct txn_hash *hashes;
    size_t count;
};

/* Anything but an array gives no hashes. */
struct ack_tokens ack_tokens_read(struct arena *arena, struct json_value list);
bool ack_tokens_have(const struct ack_tokens *tokens, const struct txn_hash *hash);

#endif
