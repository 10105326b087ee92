/* Turns secrets, PEM text and JSON Web Keys into OpenSSL keys. */
#include "auth/key_set.h"

#include "auth/accepted.h"
#include "auth/jose.h"
#include "wire/base64.h"

#include <errno.h>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>
#include <stdlib.h>

/* Takes the material. Returns NULL if its type is unsupported. */
static struct token_key *key_set_add(struct key_set *set, EVP_PKEY *material)
{
    enum key_type type = signature_key_type(material);
    ERR_clear_error();
    if (type == KEY_UNSUPPORTED) {
        EVP_PKEY_free(material);
        return NULL;
    }
    set->keys = mem_realloc(set->keys, (set->count + 1) * sizeof *set->keys);
    set->keys[set->count] = (struct token_key){.material = material, .type = type};
    return &set->keys[set->count++];
}

static void key_set_truncate(struct key_set *set, size_t count)
{
    while (set->count > count) {
        struct token_key *key = &set->keys[--set->count];
        EVP_PKEY_free(key->material);
        buf_free(&key->id);
    }
}

void key_set_free(struct key_set *set)
{
    key_set_truncate(set, 0);
    free(set->keys);
    *set = (struct key_set){0};
}

static bool key_set_add_secret(struct key_set *set, const char *secret, struct err *err)
{
    if (strstr(secret, "-----BEGIN") != NULL)
        return err_set(err, "JWT_SECRET holds a PEM key; a public key belongs in JWT_PUBLIC_KEY");
    EVP_PKEY *material =
        EVP_PKEY_new_raw_private_key(EVP_PKEY_HMAC, NULL, (const uint8_t *)secret, strlen(secret));
    return key_set_add(set, material) != NULL || err_set(err, "OpenSSL rejects JWT_SECRET");
}

/* Environment files and web consoles often hold a key on one line, with \n for its line breaks. */
static void pem_unescape(const char *pem, struct buf *out)
{
    for (const char *p = pem; *p != '\0'; p++) {
        if (p[0] == '\\' && (p[1] == 'n' || p[1] == 'r'))
            buf_putc(out, *++p == 'n' ? '\n' : '\r');
        else
            buf_putc(out, *p);
    }
}

/* A certificate only carries the key: its dates and its issuer are not checked. */
static EVP_PKEY *pem_public_key(const char *pem)
{
    struct buf plain = {0};
    pem_unescape(pem, &plain);
    BIO *text = BIO_new_mem_buf(plain.p, (int)plain.n);
    if (text == NULL)
        die("out of memory");
    EVP_PKEY *material = PEM_read_bio_PUBKEY(text, NULL, NULL, NULL);
    if (material == NULL && BIO_reset(text) == 1) {
        X509 *certificate = PEM_read_bio_X509(text, NULL, NULL, NULL);
        material = certificate != NULL ? X509_get_pubkey(certificate) : NULL;
        X509_free(certificate);
    }
    BIO_free(text);
    buf_free(&plain);
    return material;
}

static bool key_set_add_pem(struct key_set *set, const char *pem, const struct algorithm *algorithm,
                            struct err *err)
{
    if (strstr(pem, "PRIVATE KEY") != NULL)
        return err_set(err, "JWT_PUBLIC_KEY holds a private key; use `openssl pkey -pubout`");
    const struct token_key *key = key_set_add(set, pem_public_key(pem));
    if (key == NULL)
        return err_set(err, "JWT_PUBLIC_KEY must be a PEM public key or certificate: %s",
                       strstr(pem, "-----BEGIN") == NULL
                           ? "it takes the text itself, and JWT_PUBLIC_KEY_FILE takes a file name"
                           : "RSA of at least 2048 bits, P-256, P-384, P-521 or Ed25519");
    if (algorithm != NULL && algorithm->key_type != key->type)
        return err_set(err, "JWT_PUBLIC_KEY is not a key for JWT_ALGORITHM=%s", algorithm->name);
    return true;
}

bool key_set_uses_jwks(const struct settings *settings)
{
    const struct algorithm *algorithm = signature_algorithm(slice_of(settings->jwt_algorithm));
    return *settings->jwt_jwks_url != '\0' && *settings->jwt_public_key == '\0' &&
           (algorithm == NULL || algorithm->key_type != KEY_SECRET);
}

static bool key_set_check_ca_file(const char *path, struct err *err)
{
    if (*path != '/')
        return err_set(err, "JWT_JWKS_CA_FILE=\"%s\" must be an absolute path", path);
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return err_set(err, "JWT_JWKS_CA_FILE=\"%s\": %s", path, strerror(errno));
    X509 *certificate = PEM_read_X509_AUX(file, NULL, NULL, NULL);
    bool found = certificate != NULL;
    X509_free(certificate);
    ERR_clear_error();
    (void)fclose(file);
    return found || err_set(err, "JWT_JWKS_CA_FILE=\"%s\" holds no PEM certificate", path);
}

static bool key_set_check_jwks(const struct settings *settings, struct err *err)
{
    const char *url = settings->jwt_jwks_url, *ca_file = settings->jwt_jwks_ca_file;
    if (strncmp(url, "https://", 8) != 0 && strncmp(url, "http://", 7) != 0)
        return err_set(err, "JWT_JWKS_URL must begin with https:// or http://");
    return *ca_file == '\0' || key_set_check_ca_file(ca_file, err);
}

bool key_set_load(struct key_set *set, const struct settings *settings, struct err *err)
{
    const char *name = settings->jwt_algorithm;
    const struct algorithm *algorithm = signature_algorithm(slice_of(name));
    *set = (struct key_set){0};
    if (algorithm == NULL && strcmp(name, "auto") != 0)
        return err_set(err,
                       "JWT_ALGORITHM=\"%s\" is not one of HS256, HS384, HS512, RS256, RS384, "
                       "RS512, PS256, PS384, PS512, ES256, ES384, ES512, EdDSA, Ed25519 and auto",
                       name);
    bool takes_secret = algorithm == NULL || algorithm->key_type == KEY_SECRET;
    bool takes_public = algorithm == NULL || algorithm->key_type != KEY_SECRET;
    if (takes_secret && *settings->jwt_secret != '\0' &&
        !key_set_add_secret(set, settings->jwt_secret, err))
        return false;
    if (takes_public && *settings->jwt_public_key != '\0' &&
        !key_set_add_pem(set, settings->jwt_public_key, algorithm, err))
        return false;
    set->configured = set->count;
    if (key_set_uses_jwks(settings))
        return key_set_check_jwks(settings, err);
    return set->count > 0 ||
           err_set(err, "JWT_ALGORITHM=%s needs %s%s%s", name, takes_secret ? "JWT_SECRET" : "",
                   algorithm == NULL ? ", " : "",
                   takes_public ? "JWT_PUBLIC_KEY or JWT_JWKS_URL" : "");
}

static EVP_PKEY *jwk_import(const char *type, OSSL_PARAM *parameters)
{
    EVP_PKEY *material = NULL;
    EVP_PKEY_CTX *context = EVP_PKEY_CTX_new_from_name(NULL, type, NULL);
    if (context != NULL && parameters != NULL && EVP_PKEY_fromdata_init(context) == 1)
        (void)EVP_PKEY_fromdata(context, &material, EVP_PKEY_PUBLIC_KEY, parameters);
    EVP_PKEY_CTX_free(context);
    return material;
}

static BIGNUM *jwk_number(json_object *jwk, const char *name)
{
    struct buf bytes = {0};
    BIGNUM *number = NULL;
    if (base64url_decode(jose_member(jwk, name), &bytes))
        number = BN_bin2bn((const uint8_t *)bytes.p, (int)bytes.n, NULL);
    buf_free(&bytes);
    return number;
}

static EVP_PKEY *jwk_rsa(json_object *jwk)
{
    BIGNUM *modulus = jwk_number(jwk, "n"), *exponent = jwk_number(jwk, "e");
    OSSL_PARAM_BLD *builder = OSSL_PARAM_BLD_new();
    OSSL_PARAM *parameters = NULL;
    if (builder != NULL && modulus != NULL && exponent != NULL && !BN_is_one(exponent) &&
        OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_RSA_N, modulus) &&
        OSSL_PARAM_BLD_push_BN(builder, OSSL_PKEY_PARAM_RSA_E, exponent))
        parameters = OSSL_PARAM_BLD_to_param(builder);
    EVP_PKEY *material = jwk_import("RSA", parameters);
    OSSL_PARAM_free(parameters);
    OSSL_PARAM_BLD_free(builder);
    BN_free(modulus);
    BN_free(exponent);
    return material;
}

static EVP_PKEY *jwk_ec(json_object *jwk, struct slice curve)
{
    char group[sizeof "P-256"] = {0}; /* OpenSSL knows the curves by the same names */
    if (!slice_is(curve, "P-256") && !slice_is(curve, "P-384") && !slice_is(curve, "P-521"))
        return NULL;
    memcpy(group, curve.p, curve.n);
    struct buf point = {0};
    EVP_PKEY *material = NULL;
    buf_putc(&point, POINT_CONVERSION_UNCOMPRESSED);
    if (base64url_decode(jose_member(jwk, "x"), &point) &&
        base64url_decode(jose_member(jwk, "y"), &point)) {
        OSSL_PARAM parameters[] = {
            OSSL_PARAM_construct_utf8_string(OSSL_PKEY_PARAM_GROUP_NAME, group, 0),
            OSSL_PARAM_construct_octet_string(OSSL_PKEY_PARAM_PUB_KEY, point.p, point.n),
            OSSL_PARAM_construct_end(),
        };
        material = jwk_import("EC", parameters);
    }
    buf_free(&point);
    return material;
}

static EVP_PKEY *jwk_ed25519(json_object *jwk)
{
    struct buf point = {0};
    EVP_PKEY *material = NULL;
    if (base64url_decode(jose_member(jwk, "x"), &point))
        material = EVP_PKEY_new_raw_public_key(EVP_PKEY_ED25519, NULL, (uint8_t *)point.p, point.n);
    buf_free(&point);
    return material;
}

/* Symmetric keys are never taken from a JWKS, because anyone can read it. */
static EVP_PKEY *jwk_material(json_object *jwk)
{
    struct slice type = jose_member(jwk, "kty"), curve = jose_member(jwk, "crv");
    if (slice_is(type, "RSA"))
        return jwk_rsa(jwk);
    if (slice_is(type, "EC"))
        return jwk_ec(jwk, curve);
    if (slice_is(type, "OKP") && slice_is(curve, "Ed25519"))
        return jwk_ed25519(jwk);
    return NULL;
}

static bool jwk_may_verify(json_object *jwk)
{
    struct slice use = jose_member(jwk, "use");
    json_object *operations = json_object_object_get(jwk, "key_ops");
    return (use.n == 0 || slice_is(use, "sig")) &&
           (operations == NULL || accepted_in_claim("verify", operations));
}

static void key_set_add_jwk(struct key_set *set, json_object *jwk)
{
    struct slice name = jose_member(jwk, "alg");
    const struct algorithm *algorithm = signature_algorithm(name);
    if (!jwk_may_verify(jwk) || (name.n > 0 && algorithm == NULL))
        return;
    struct token_key *key = key_set_add(set, jwk_material(jwk));
    if (key == NULL)
        return;
    key->algorithm = algorithm;
    buf_put_slice(&key->id, jose_member(jwk, "kid"));
}

bool key_set_update(struct key_set *set, struct slice document, struct err *err)
{
    json_object *root = jose_parse(document);
    json_object *list = json_object_object_get(root, "keys");
    bool valid = json_object_is_type(list, json_type_array);
    if (valid) {
        key_set_truncate(set, set->configured);
        for (size_t i = 0; i < json_object_array_length(list); i++)
            key_set_add_jwk(set, json_object_array_get_idx(list, i));
    }
    json_object_put(root);
    return valid || err_set(err, "the answer is not a JSON object with a \"keys\" array");
}
