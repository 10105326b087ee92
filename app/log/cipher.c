/* Key parsing and the envelope around AES-256-GCM. */
#include "log/cipher.h"

#include "wire/base64.h"
#include "wire/hex.h"

#include <endian.h>
#include <inttypes.h>
#include <limits.h>
#include <openssl/evp.h>
#include <openssl/rand.h>
#include <openssl/sha.h>
#include <stdlib.h>

enum {
    KEY_BYTES = 32,
    KEY_HEX_DIGITS = 2 * KEY_BYTES,
    KEY_ID_BYTES = 8,
    NONCE_BYTES = 12,
    TAG_BYTES = 16,
    NONCE_AT = 1 + KEY_ID_BYTES,
    TEXT_AT = NONCE_AT + NONCE_BYTES,
    NONCE_STOCK = 256, /* drawn together, because a draw costs more than a small encryption */
};

struct cipher_key {
    uint64_t id; /* big-endian */
    EVP_CIPHER_CTX *context;
};

struct cipher {
    struct cipher_key *keys; /* QUEEN_ENCRYPTION_KEY first */
    size_t key_count;
    uint8_t nonces[NONCE_STOCK][NONCE_BYTES];
    size_t nonces_left;
};

static bool cipher_parse_key(struct slice text, uint8_t key[KEY_BYTES])
{
    if (text.n == KEY_HEX_DIGITS)
        return hex_decode(text, key);
    struct buf bytes = {0};
    bool parsed = base64_decode(text, &bytes) && bytes.n == KEY_BYTES;
    if (parsed)
        memcpy(key, bytes.p, KEY_BYTES);
    buf_free(&bytes);
    return parsed;
}

static bool cipher_add_key(struct cipher *cipher, const char *setting, struct slice text,
                           struct err *err)
{
    uint8_t bytes[KEY_BYTES], digest[SHA256_DIGEST_LENGTH];
    if (!cipher_parse_key(text, bytes))
        return err_set(
            err, "%s: a key must be 32 bytes, as 64 hex digits or base64 (openssl rand -hex 32)",
            setting);
    cipher->keys = mem_realloc(cipher->keys, (cipher->key_count + 1) * sizeof *cipher->keys);
    struct cipher_key *key = &cipher->keys[cipher->key_count++];
    key->context = EVP_CIPHER_CTX_new();
    if (key->context == NULL || SHA256(bytes, KEY_BYTES, digest) == NULL ||
        EVP_EncryptInit_ex(key->context, EVP_aes_256_gcm(), NULL, bytes, NULL) != 1)
        return err_set(err, "%s: OpenSSL does not provide AES-256-GCM", setting);
    memcpy(&key->id, digest, KEY_ID_BYTES);
    return true;
}

struct cipher *cipher_new(const struct settings *settings, struct err *err)
{
    struct cipher *cipher = mem_zalloc(sizeof *cipher);
    struct slice text = slice_of(settings->encryption_key);
    bool loaded = text.n == 0 || cipher_add_key(cipher, "QUEEN_ENCRYPTION_KEY", text, err);
    const char *old_keys = settings->encryption_old_keys;
    while (loaded && settings_list_next(&old_keys, &text))
        loaded = cipher_add_key(cipher, "QUEEN_ENCRYPTION_OLD_KEYS", text, err);
    if (loaded)
        return cipher;
    cipher_free(cipher);
    return NULL;
}

struct slice cipher_key_id(const struct cipher *cipher, size_t index)
{
    if (index >= cipher->key_count)
        return (struct slice){0};
    return (struct slice){(const char *)&cipher->keys[index].id, KEY_ID_BYTES};
}

bool cipher_is_current(const struct cipher *cipher, struct slice payload)
{
    return cipher_is_envelope(payload) && payload.n >= NONCE_AT &&
           memcmp(payload.p + 1, &cipher->keys[0].id, KEY_ID_BYTES) == 0;
}

void cipher_free(struct cipher *cipher)
{
    if (cipher == NULL)
        return;
    for (size_t i = 0; i < cipher->key_count; i++)
        EVP_CIPHER_CTX_free(cipher->keys[i].context);
    free(cipher->keys);
    free(cipher);
}

static const uint8_t *cipher_nonce(struct cipher *cipher)
{
    if (cipher->nonces_left == 0) {
        if (RAND_bytes((uint8_t *)cipher->nonces, sizeof cipher->nonces) != 1)
            die("OpenSSL has no random bytes");
        cipher->nonces_left = NONCE_STOCK;
    }
    return cipher->nonces[--cipher->nonces_left];
}

void cipher_seal(struct cipher *cipher, struct slice plain, struct buf *out)
{
    const struct cipher_key *key = &cipher->keys[0];
    const uint8_t *nonce = cipher_nonce(cipher);
    buf_putc(out, CIPHER_ENVELOPE_MARK);
    buf_put(out, &key->id, KEY_ID_BYTES);
    buf_put(out, nonce, NONCE_BYTES);
    buf_reserve(out, plain.n + TAG_BYTES);
    uint8_t *text = (uint8_t *)out->p + out->n, *tag = text + plain.n;
    int written;
    if (plain.n > INT_MAX || EVP_EncryptInit_ex(key->context, NULL, NULL, NULL, nonce) != 1 ||
        EVP_EncryptUpdate(key->context, text, &written, (const uint8_t *)plain.p, (int)plain.n) !=
            1 ||
        EVP_EncryptFinal_ex(key->context, tag, &written) != 1 ||
        EVP_CIPHER_CTX_ctrl(key->context, EVP_CTRL_GCM_GET_TAG, TAG_BYTES, tag) != 1)
        die("OpenSSL cannot encrypt %zu bytes", plain.n);
    out->n += plain.n + TAG_BYTES;
}

static bool cipher_decrypt(EVP_CIPHER_CTX *context, struct slice envelope, struct buf *out)
{
    const uint8_t *bytes = (const uint8_t *)envelope.p;
    size_t n = envelope.n - TEXT_AT - TAG_BYTES;
    uint8_t tag[TAG_BYTES];
    memcpy(tag, bytes + TEXT_AT + n, TAG_BYTES);
    buf_reserve(out, envelope.n);
    uint8_t *plain = (uint8_t *)out->p + out->n;
    int written;
    if (EVP_DecryptInit_ex(context, NULL, NULL, NULL, bytes + NONCE_AT) != 1 ||
        EVP_DecryptUpdate(context, plain, &written, bytes + TEXT_AT, (int)n) != 1 ||
        EVP_CIPHER_CTX_ctrl(context, EVP_CTRL_GCM_SET_TAG, TAG_BYTES, tag) != 1 ||
        EVP_DecryptFinal_ex(context, plain + n, &written) != 1)
        return false;
    out->n += n;
    return true;
}

/* NULL if the envelope's key is not loaded. Sets *id in any case. */
static const struct cipher_key *cipher_key_of(const struct cipher *cipher, struct slice envelope,
                                              uint64_t *id)
{
    uint64_t stored;
    memcpy(&stored, envelope.p + 1, KEY_ID_BYTES);
    *id = be64toh(stored);
    for (size_t i = 0; i < cipher->key_count; i++)
        if (cipher->keys[i].id == stored)
            return &cipher->keys[i];
    return NULL;
}

bool cipher_lacks_key(const struct cipher *cipher, struct slice payload, uint64_t *id)
{
    return cipher_is_envelope(payload) && payload.n >= NONCE_AT &&
           cipher_key_of(cipher, payload, id) == NULL;
}

bool cipher_open(struct cipher *cipher, struct slice envelope, struct buf *out, struct err *err)
{
    if (envelope.n < TEXT_AT + TAG_BYTES || envelope.n > INT_MAX)
        return err_set(err, "the encrypted payload is damaged");
    uint64_t id;
    const struct cipher_key *key = cipher_key_of(cipher, envelope, &id);
    if (key != NULL)
        return cipher_decrypt(key->context, envelope, out) ||
               err_set(err, "the encrypted payload is damaged");
    return err_set(err,
                   "the payload is encrypted with key %016" PRIx64
                   ", which is in neither QUEEN_ENCRYPTION_KEY nor QUEEN_ENCRYPTION_OLD_KEYS",
                   id);
}
