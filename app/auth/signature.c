/* Maps token algorithms to OpenSSL calls. */
#include "auth/signature.h"

#include <openssl/ec.h>
#include <openssl/err.h>
#include <openssl/evp.h>
#include <openssl/rsa.h>

enum { RSA_MIN_BITS = 2048 };

static const struct algorithm algorithms[] = {
    {"HS256", "SHA256", KEY_SECRET, false}, {"HS384", "SHA384", KEY_SECRET, false},
    {"HS512", "SHA512", KEY_SECRET, false}, {"RS256", "SHA256", KEY_RSA, false},
    {"RS384", "SHA384", KEY_RSA, false},    {"RS512", "SHA512", KEY_RSA, false},
    {"PS256", "SHA256", KEY_RSA, true},     {"PS384", "SHA384", KEY_RSA, true},
    {"PS512", "SHA512", KEY_RSA, true},     {"ES256", "SHA256", KEY_P256, false},
    {"ES384", "SHA384", KEY_P384, false},   {"ES512", "SHA512", KEY_P521, false},
    {"EdDSA", NULL, KEY_ED25519, false},
};

const struct algorithm *signature_algorithm(struct slice name)
{
    if (slice_is(name, "Ed25519")) /* RFC 9864's name for EdDSA on the only curve supported here */
        name = SLICE_LITERAL("EdDSA");
    for (size_t i = 0; i < sizeof algorithms / sizeof *algorithms; i++)
        if (slice_is(name, algorithms[i].name))
            return &algorithms[i];
    return NULL;
}

enum key_type signature_key_type(const EVP_PKEY *key)
{
    char curve[32];
    if (key == NULL)
        return KEY_UNSUPPORTED;
    if (EVP_PKEY_is_a(key, "HMAC"))
        return KEY_SECRET;
    if (EVP_PKEY_is_a(key, "ED25519"))
        return KEY_ED25519;
    if (EVP_PKEY_is_a(key, "RSA") && EVP_PKEY_get_bits(key) >= RSA_MIN_BITS)
        return KEY_RSA;
    if (!EVP_PKEY_is_a(key, "EC") || !EVP_PKEY_get_group_name(key, curve, sizeof curve, NULL))
        return KEY_UNSUPPORTED;
    if (strcmp(curve, SN_X9_62_prime256v1) == 0)
        return KEY_P256;
    if (strcmp(curve, SN_secp384r1) == 0)
        return KEY_P384;
    return strcmp(curve, SN_secp521r1) == 0 ? KEY_P521 : KEY_UNSUPPORTED;
}

bool signature_mac(const struct algorithm *algorithm, EVP_PKEY *key, struct slice text,
                   struct buf *out)
{
    uint8_t mac[EVP_MAX_MD_SIZE];
    size_t n = sizeof mac;
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    bool done =
        context != NULL &&
        EVP_DigestSignInit_ex(context, NULL, algorithm->digest, NULL, NULL, key, NULL) == 1 &&
        EVP_DigestSign(context, mac, &n, (const uint8_t *)text.p, text.n) == 1;
    EVP_MD_CTX_free(context);
    if (done)
        buf_put(out, mac, n);
    return done;
}

/* A token holds ECDSA's r and s side by side. OpenSSL expects them in DER. */
static bool signature_to_der(const EVP_PKEY *key, struct slice signature, struct buf *out)
{
    const int half = (EVP_PKEY_get_bits(key) + 7) / 8;
    if (signature.n != 2 * (size_t)half)
        return false;
    const uint8_t *bytes = (const uint8_t *)signature.p;
    ECDSA_SIG *pair = ECDSA_SIG_new();
    if (pair == NULL ||
        !ECDSA_SIG_set0(pair, BN_bin2bn(bytes, half, NULL), BN_bin2bn(bytes + half, half, NULL)))
        die("out of memory");
    uint8_t *der = NULL;
    int n = i2d_ECDSA_SIG(pair, &der);
    if (n > 0)
        buf_put(out, der, (size_t)n);
    OPENSSL_free(der);
    ECDSA_SIG_free(pair);
    return n > 0;
}

static bool signature_use_pss(EVP_PKEY_CTX *options)
{
    return EVP_PKEY_CTX_set_rsa_padding(options, RSA_PKCS1_PSS_PADDING) > 0 &&
           EVP_PKEY_CTX_set_rsa_pss_saltlen(options, RSA_PSS_SALTLEN_DIGEST) > 0;
}

static bool signature_verify_public(const struct algorithm *algorithm, EVP_PKEY *key,
                                    struct slice text, struct slice signature)
{
    EVP_MD_CTX *context = EVP_MD_CTX_new();
    EVP_PKEY_CTX *options = NULL; /* owned by the context */
    bool valid =
        context != NULL &&
        EVP_DigestVerifyInit_ex(context, &options, algorithm->digest, NULL, NULL, key, NULL) == 1 &&
        (!algorithm->pss || signature_use_pss(options)) &&
        EVP_DigestVerify(context, (const uint8_t *)signature.p, signature.n,
                         (const uint8_t *)text.p, text.n) == 1;
    EVP_MD_CTX_free(context);
    return valid;
}

bool signature_verify(const struct algorithm *algorithm, EVP_PKEY *key, struct slice text,
                      struct slice signature)
{
    struct buf scratch = {0};
    bool valid;
    if (algorithm->key_type == KEY_SECRET)
        valid = signature_mac(algorithm, key, text, &scratch) && scratch.n == signature.n &&
                CRYPTO_memcmp(scratch.p, signature.p, signature.n) == 0;
    else if (EVP_PKEY_is_a(key, "EC"))
        valid = signature_to_der(key, signature, &scratch) &&
                signature_verify_public(algorithm, key, text, buf_slice(&scratch));
    else
        valid = signature_verify_public(algorithm, key, text, signature);
    buf_free(&scratch);
    ERR_clear_error(); /* libpq shares this thread's error queue */
    return valid;
}
