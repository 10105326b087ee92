/* The signature algorithms of tokens (RFC 7518 and RFC 8037), computed by OpenSSL. */
#ifndef AUTH_SIGNATURE_H
#define AUTH_SIGNATURE_H

#include "base/buf.h"

#include <openssl/types.h>

/* Each algorithm takes one type of key, so a token cannot have a public key used as a secret. */
enum key_type { KEY_UNSUPPORTED, KEY_SECRET, KEY_RSA, KEY_P256, KEY_P384, KEY_P521, KEY_ED25519 };

struct algorithm {
    const char *name;
    const char *digest; /* OpenSSL's name; NULL for EdDSA */
    enum key_type key_type;
    bool pss; /* RSA with PSS padding instead of PKCS #1 v1.5 */
};

/* NULL for an unknown name, which includes "none". */
const struct algorithm *signature_algorithm(struct slice name);

/* RSA keys below 2048 bits are unsupported. */
enum key_type signature_key_type(const EVP_PKEY *key);

/* Appends the HMAC of the text. The algorithm and the key are of type KEY_SECRET. */
[[nodiscard]] bool signature_mac(const struct algorithm *algorithm, EVP_PKEY *key,
                                 struct slice text, struct buf *out);

/* The key is of the algorithm's type. */
[[nodiscard]] bool signature_verify(const struct algorithm *algorithm, EVP_PKEY *key,
                                    struct slice text, struct slice signature);

#endif
