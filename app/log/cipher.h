/* Encrypts payloads with OpenSSL's AES-256-GCM.
 *
 * Envelope: 0x01 | 8 B key id | 12 B random nonce | ciphertext | 16 B tag
 * No JSON text begins with 0x01, so a client cannot send something that passes for an envelope.
 * The key id is the start of the key's SHA-256. */
#ifndef LOG_CIPHER_H
#define LOG_CIPHER_H

#include "base/buf.h"
#include "base/settings.h"

enum { CIPHER_ENVELOPE_MARK = 1 };

/* The keys of one thread. */
struct cipher;

/* Loads QUEEN_ENCRYPTION_KEY and QUEEN_ENCRYPTION_OLD_KEYS, which may both be unset. NULL if a key
 * is malformed. */
[[nodiscard]] struct cipher *cipher_new(const struct settings *settings, struct err *err);
void cipher_free(struct cipher *cipher);

static inline bool cipher_is_envelope(struct slice payload)
{
    return payload.n > 0 && payload.p[0] == CIPHER_ENVELOPE_MARK;
}

/* The id of key number `index`, as envelopes carry it; empty after the last key. */
struct slice cipher_key_id(const struct cipher *cipher, size_t index);

/* Whether the payload is an envelope of QUEEN_ENCRYPTION_KEY, which must be set. */
bool cipher_is_current(const struct cipher *cipher, struct slice payload);

/* Whether the payload is an envelope of a key that is not loaded. *id is then that key's id. */
bool cipher_lacks_key(const struct cipher *cipher, struct slice payload, uint64_t *id);

/* Appends the envelope. QUEEN_ENCRYPTION_KEY must be set. */
void cipher_seal(struct cipher *cipher, struct slice plain, struct buf *out);

/* Appends the plain text, or nothing if the key is missing or the envelope was altered. */
[[nodiscard]] bool cipher_open(struct cipher *cipher, struct slice envelope, struct buf *out,
                               struct err *err);

#endif
