/* Turns secrets, PEM text and JSON Web Keys into OpenSSL keys. */
#include "auth/key_set.h"

#include "auth/accepted.h"
#include "auth/jose.h"
#include "base/arena.h"
#include "base/exposure.h"
#include "base/settings_secret.h"
#include "wire/base64.h"

#include <curl/curl.h>
#include <errno.h>
#include <fnmatch.h>
#include <openssl/core_names.h>
#include <openssl/err.h>
#include <openssl/param_build.h>
#include <openssl/pem.h>
#include <stdlib.h>

enum { SECRET_MIN_BYTES = 32 }; /* RFC 7518, section 3.2 */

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

/* The length of the first text that its author expected a shell or a template to replace. */
static size_t secret_placeholder_bytes(const char *secret)
{
    static const char *const marks[][2] = {{"$(", ")"}, {"${", "}"}, {"{{", "}"}, {"`", "`"}};
    if (fnmatch("$+([A-Za-z0-9_])", secret, FNM_EXTMATCH) == 0)
        return strlen(secret);
    for (size_t i = 0; i < sizeof marks / sizeof *marks; i++) {
        const char *start = strstr(secret, marks[i][0]);
        const char *end = start != NULL ? strrchr(start + 1, *marks[i][1]) : NULL;
        if (end != NULL)
            return (size_t)(end + 1 - start);
    }
    return 0;
}

/* Why a stranger could know or guess the secret, or NULL. A random one may contain "$(" too. */
static const char *secret_weakness(const char *secret)
{
    size_t placeholder = secret_placeholder_bytes(secret);
    const char *comment = strstr(secret, " #");
    if (placeholder > 0 && strlen(secret) - placeholder < SECRET_MIN_BYTES)
        return "is shell syntax or a placeholder, which is not expanded";
    if (settings_secret_is_comment(secret))
        return "is a comment";
    if (comment != NULL && comment - secret < SECRET_MIN_BYTES)
        return "has fewer than 32 bytes before its comment";
    if (settings_secret_names_file(secret))
        return "is a file's name, which belongs in the setting that ends in _FILE";
    return strlen(secret) < SECRET_MIN_BYTES ? "has fewer than 32 bytes" : NULL;
}

static bool key_set_add_secret(struct key_set *set, const char *name, const char *secret,
                               struct err *err)
{
    if (strstr(secret, "-----BEGIN") != NULL)
        return err_set(err, "%s holds a PEM key; a public key belongs in JWT_PUBLIC_KEY", name);
    const char *weakness = secret_weakness(secret);
    if (weakness != NULL)
        return err_set(err,
                       "%s %s. Others could sign tokens with it, so use what `openssl rand -hex "
                       "32` prints",
                       name, weakness);
    EVP_PKEY *material =
        EVP_PKEY_new_raw_private_key(EVP_PKEY_HMAC, NULL, (const uint8_t *)secret, strlen(secret));
    return key_set_add(set, material) != NULL || err_set(err, "OpenSSL rejects %s", name);
}

/* Takes the text up to the next comma or line break, without the white space around it. Unlike the
 * entries of other lists, a secret may hold any character. */
static const char *secret_list_next(const char **list, struct arena *arena)
{
    struct buf entry = {0};
    const char *p = *list;
    for (; *p != '\0' && *p != ',' && *p != '\n'; p++) {
        if (p[0] == '\\' && p[1] == ',')
            p++;
        buf_putc(&entry, *p);
    }
    *list = *p != '\0' ? p + 1 : p;
    const char *secret = arena_cstr(arena, slice_trim(buf_slice(&entry)));
    buf_free(&entry);
    return secret;
}

static bool key_set_add_secrets(struct key_set *set, const struct settings *settings,
                                struct err *err)
{
    const char *list = settings->jwt_old_secrets;
    if (*settings->jwt_secret == '\0')
        return *list == '\0' || err_set(err, "JWT_OLD_SECRETS needs JWT_SECRET");
    struct arena arena = {0};
    bool added = key_set_add_secret(set, "JWT_SECRET", settings->jwt_secret, err);
    while (added && *list != '\0') {
        const char *secret = secret_list_next(&list, &arena);
        if (*secret != '\0')
            added = key_set_add_secret(set, "an entry of JWT_OLD_SECRETS", secret, err);
    }
    arena_free(&arena);
    return added;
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

/* The key of one PEM block, or NULL. A certificate only carries the key: its dates and its issuer
 * are not checked. The caller frees *certificate, which is NULL for a plain key. */
static EVP_PKEY *pem_block_key(struct slice block, X509 **certificate)
{
    BIO *text = BIO_new_mem_buf(block.p, (int)block.n);
    if (text == NULL)
        die("out of memory");
    EVP_PKEY *material = PEM_read_bio_PUBKEY(text, NULL, NULL, NULL);
    *certificate = NULL;
    if (material == NULL && BIO_reset(text) == 1)
        *certificate = PEM_read_bio_X509(text, NULL, NULL, NULL);
    BIO_free(text);
    return *certificate != NULL ? X509_get_pubkey(*certificate) : material;
}

static bool key_set_add_public(struct key_set *set, EVP_PKEY *material,
                               const struct algorithm *algorithm, struct err *err)
{
    const struct token_key *key = key_set_add(set, material);
    if (key == NULL)
        return err_set(err, "JWT_PUBLIC_KEY must be a PEM public key or certificate: RSA of at "
                            "least 2048 bits, P-256, P-384, P-521 or Ed25519");
    if (algorithm != NULL && algorithm->key_type != key->type)
        return err_set(err, "JWT_PUBLIC_KEY is not a key for JWT_ALGORITHM=%s", algorithm->name);
    return true;
}

/* Several keys allow a change-over. In a certificate chain, the issuers' keys do not count. */
static bool key_set_add_pem(struct key_set *set, const char *pem, const struct algorithm *algorithm,
                            struct err *err)
{
    if (strstr(pem, "PRIVATE KEY") != NULL)
        return err_set(err, "JWT_PUBLIC_KEY holds a private key; use `openssl pkey -pubout`");
    if (strstr(pem, "-----BEGIN") == NULL)
        return err_set(err, "JWT_PUBLIC_KEY must be a PEM public key or certificate: it takes the "
                            "text itself, and JWT_PUBLIC_KEY_FILE takes a file name");
    struct buf plain = {0};
    pem_unescape(pem, &plain);
    buf_putc(&plain, '\0');
    X509 *previous = NULL;
    bool added = true;
    for (const char *block = strstr(plain.p, "-----BEGIN"), *next; added && block; block = next) {
        next = strstr(block + 1, "-----BEGIN");
        struct slice text = {block, next != NULL ? (size_t)(next - block) : strlen(block)};
        X509 *certificate;
        EVP_PKEY *material = pem_block_key(text, &certificate);
        if (previous != NULL && material != NULL && X509_verify(previous, material) == 1)
            EVP_PKEY_free(material);
        else
            added = key_set_add_public(set, material, algorithm, err);
        X509_free(previous);
        previous = certificate;
    }
    X509_free(previous);
    ERR_clear_error();
    buf_free(&plain);
    return added;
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

static bool url_is_on_loopback(const char *url)
{
    CURLU *parts = curl_url();
    char *host = NULL;
    bool local = curl_url_set(parts, CURLUPART_URL, url, 0) == CURLUE_OK &&
                 curl_url_get(parts, CURLUPART_HOST, &host, 0) == CURLUE_OK &&
                 (strcmp(host, "[::1]") == 0 || exposure_is_loopback(host));
    curl_free(host);
    curl_url_cleanup(parts);
    return local;
}

static bool key_set_check_jwks(const struct settings *settings, struct err *err)
{
    const char *url = settings->jwt_jwks_url, *ca_file = settings->jwt_jwks_ca_file;
    if (strncmp(url, "https://", 8) != 0 &&
        (strncmp(url, "http://", 7) != 0 || !url_is_on_loopback(url)))
        return err_set(err, "JWT_JWKS_URL must begin with https://, or with http:// on loopback, "
                            "because whoever can alter the key set can issue tokens");
    if (*settings->jwt_audience == '\0')
        return err_set(err, "JWT_JWKS_URL needs JWT_AUDIENCE, or the provider's tokens for other "
                            "services would be accepted. Set it to the aud of your tokens");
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
    if (takes_secret && !key_set_add_secrets(set, settings, err))
        return false;
    if (takes_public && *settings->jwt_public_key != '\0' &&
        !key_set_add_pem(set, settings->jwt_public_key, algorithm, err))
        return false;
    set->configured = set->count;
    if (key_set_uses_jwks(settings))
        return key_set_check_jwks(settings, err);
    if (set->count == 0 && !takes_public && (*settings->jwt_public_key || *settings->jwt_jwks_url))
        return err_set(err,
                       "JWT_ALGORITHM=%s takes only JWT_SECRET. For JWT_PUBLIC_KEY or "
                       "JWT_JWKS_URL, set it to the alg of your tokens, such as RS256",
                       name);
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
    return valid ||
           err_set(err, "the answer is not a JSON object with a \"keys\" array; " JOSE_NAME_RULE);
}
