/* Checks a token's header, then its signature, and only then reads its claims. */
#include "auth/token.h"

#include "auth/accepted.h"
#include "auth/claim.h"
#include "auth/client_name.h"
#include "auth/client_token.h"
#include "auth/jose.h"
#include "auth/roles.h"
#include "auth/tenant_id.h"
#include "auth/token_limits.h"
#include "wire/base64.h"
#include "wire/hex.h"
#include "wire/json_write.h"

#include <math.h>
#include <openssl/sha.h>

const char *token_verdict_text(enum token_verdict verdict)
{
    static const char *const texts[] = {
        [TOKEN_VALID] = "Valid token",
        [TOKEN_MISSING] = "Authentication required",
        [TOKEN_BAD_HEADER] = "Bad token header",
        [TOKEN_BAD_ALGORITHM] = "Unsupported token algorithm",
        [TOKEN_UNKNOWN_KEY] = "Unknown key ID",
        [TOKEN_BAD_SIGNATURE] = "Invalid token signature",
        [TOKEN_OTHER_KEY] = "Invalid token signature",
        [TOKEN_BAD_CLAIMS] = ("Invalid token claims: expected an object with numeric exp, nbf, "
                              "iat; " JOSE_NAME_RULE),
        [TOKEN_EXPIRED] = "Token has expired",
        [TOKEN_NOT_YET_VALID] = "Token not yet valid",
        [TOKEN_ISSUED_IN_FUTURE] = "Token issued in the future",
        [TOKEN_BAD_ISSUER] = "Invalid token issuer",
        [TOKEN_BAD_AUDIENCE] = "Invalid token audience",
        [TOKEN_UNEXPECTED_AUDIENCE] = "Invalid token audience: JWT_AUDIENCE must list the aud",
        [TOKEN_BAD_SUBJECT] = ("Invalid token claims: sub must be text of at most 255 bytes, and "
                               "not of the form MINTER" CLIENT_NAME_MARK "CLIENT"),
        [TOKEN_BAD_TENANT] = "Invalid token claims: the tenant must be text of 1 to 1024 bytes",
        [TOKEN_MISPLACED_TENANT] = "Invalid token claims: the tenant is not at JWT_TENANT_CLAIM",
        [TOKEN_BAD_QUEUES] = "Invalid token claims: queues must be an array of names and prefixes",
        [TOKEN_MISPLACED_QUEUES] = "Invalid token claims: the queues are not at JWT_QUEUES_CLAIM",
        [TOKEN_BAD_GRANTS] = ("Invalid token claims: grants must be an array of at most 64 valid "
                              "grants; if that claim is not for Queen, set JWT_GRANTS_CLAIM"),
        [TOKEN_MISPLACED_GRANTS] = "Invalid token claims: the grants are not at JWT_GRANTS_CLAIM",
        [TOKEN_BAD_RATE] = ("Invalid token claims: message_rate must be " TOKEN_RATE_RULE),
        [TOKEN_MISPLACED_RATE] = "Invalid token claims: the message rate is not at JWT_RATE_CLAIM",
    };
    return texts[verdict];
}

static json_object *token_decode_object(struct slice part)
{
    struct buf json = {0};
    json_object *object = base64url_decode(part, &json) ? jose_parse(buf_slice(&json)) : NULL;
    buf_free(&json);
    return object;
}

/* As in Queen MQ, the setting RS256 also accepts RS384 and RS512. */
static bool token_algorithm_allowed(const struct settings *settings, const struct algorithm *used)
{
    const char *allowed = settings->jwt_algorithm;
    if (used == NULL || (used->key_type == KEY_SECRET && *settings->jwt_secret == '\0'))
        return false;
    return strcmp(allowed, "auto") == 0 || signature_algorithm(slice_of(allowed)) == used ||
           (strcmp(allowed, "RS256") == 0 && used->key_type == KEY_RSA && !used->pss);
}

static bool token_key_matches(const struct token_key *key, const struct algorithm *algorithm,
                              struct slice id)
{
    return key->type == algorithm->key_type &&
           (key->algorithm == NULL || key->algorithm == algorithm) &&
           (id.n == 0 || key->id.n == 0 || slice_equal(id, buf_slice(&key->id)));
}

/* *signer becomes the key that verifies it. */
static enum token_verdict token_check_signature(const struct settings *settings,
                                                const struct key_set *keys, json_object *header,
                                                struct slice signed_text, struct slice encoded,
                                                size_t *signer)
{
    /* No extension is implemented, so whatever crit lists is unknown. */
    if (header == NULL || json_object_object_get_ex(header, "crit", NULL))
        return TOKEN_BAD_HEADER;
    const struct algorithm *algorithm = signature_algorithm(jose_member(header, "alg"));
    if (!token_algorithm_allowed(settings, algorithm))
        return TOKEN_BAD_ALGORITHM;
    struct buf signature = {0};
    bool decoded = base64url_decode(encoded, &signature);
    enum token_verdict verdict = decoded ? TOKEN_UNKNOWN_KEY : TOKEN_BAD_SIGNATURE;
    enum token_verdict mismatch =
        algorithm->key_type == KEY_SECRET ? TOKEN_BAD_SIGNATURE : TOKEN_OTHER_KEY;
    for (size_t i = 0; decoded && i < keys->count && verdict != TOKEN_VALID; i++) {
        const struct token_key *key = &keys->keys[i];
        if (!token_key_matches(key, algorithm, jose_member(header, "kid")))
            continue;
        bool valid = signature_verify(algorithm, key->material, signed_text, buf_slice(&signature));
        verdict = valid ? TOKEN_VALID : mismatch;
        *signer = i;
    }
    buf_free(&signature);
    return verdict;
}

/* Leaves out unchanged if the claim is absent. */
static bool token_read_time(json_object *claims, const char *name, double *out)
{
    json_object *value;
    if (!json_object_object_get_ex(claims, name, &value))
        return true;
    *out = json_object_get_double(value);
    return json_object_is_type(value, json_type_int) ||
           (json_object_is_type(value, json_type_double) && isfinite(*out));
}

/* Cognito's access tokens have no aud. They name the client that they were issued to. */
static bool token_is_for(const char *audience, json_object *claims)
{
    json_object *aud;
    if (json_object_object_get_ex(claims, "aud", &aud))
        return accepted_in_claim(audience, aud);
    return accepted_has(audience, jose_member(claims, "client_id"));
}

static enum token_verdict token_check_claims(const struct settings *settings, json_object *claims,
                                             double now, bool is_minted, struct token *out)
{
    double expires = INFINITY, not_before = 0, issued = 0, skew = (double)settings->jwt_clock_skew;
    if (claims == NULL || !token_read_time(claims, "exp", &expires) ||
        !token_read_time(claims, "nbf", &not_before) || !token_read_time(claims, "iat", &issued))
        return TOKEN_BAD_CLAIMS;
    out->caller.expires = expires;
    out->valid_until = is_minted ? expires : expires + skew;
    if (now >= out->valid_until)
        return TOKEN_EXPIRED;
    if (not_before > now + skew)
        return TOKEN_NOT_YET_VALID;
    if (issued > now + skew)
        return TOKEN_ISSUED_IN_FUTURE;
    if (*settings->jwt_issuer != '\0' &&
        !slice_is(jose_member(claims, "iss"), settings->jwt_issuer))
        return TOKEN_BAD_ISSUER;
    if (*settings->jwt_audience != '\0')
        return token_is_for(settings->jwt_audience, claims) ? TOKEN_VALID : TOKEN_BAD_AUDIENCE;
    return json_object_object_get(claims, "aud") == NULL ? TOKEN_VALID : TOKEN_UNEXPECTED_AUDIENCE;
}

/* A sub in the form of a client's name would let a minter produce it. */
static bool token_read_subject(json_object *claims, struct arena *arena, struct caller *caller)
{
    return claim_read_text(json_object_object_get(claims, "sub"), arena, &caller->subject) &&
           caller->subject.n <= TOKEN_MAX_SUBJECT_BYTES &&
           client_name_split(caller->subject).client.n == 0;
}

/* The digest leaves out the signature, which can be written in several ways. */
static struct slice token_digest_name(struct slice signed_text, struct arena *arena)
{
    enum { SHOWN_BYTES = 8 };
    uint8_t digest[SHA256_DIGEST_LENGTH];
    struct buf text = {0};
    if (SHA256((const uint8_t *)signed_text.p, signed_text.n, digest) == NULL)
        die("SHA-256 is not available");
    BUF_PUT_LITERAL(&text, "token:");
    hex_encode(digest, SHOWN_BYTES, &text);
    struct slice name = arena_copy(arena, buf_slice(&text));
    buf_free(&text);
    return name;
}

static void token_name_caller(struct slice signed_text, struct arena *arena, struct caller *caller)
{
    if (caller->subject.n == 0) {
        caller->name = token_digest_name(signed_text, arena);
        return;
    }
    caller->name = caller->is_minted ? client_name_join(caller->minter, caller->subject, arena)
                                     : caller->subject;
    struct buf json = {0};
    json_write_string(&json, caller->name);
    caller->producer_json = arena_copy(arena, buf_slice(&json));
    buf_free(&json);
}

static bool token_read_tenant_id(const struct settings *settings, json_object *value,
                                 struct arena *arena, struct caller *caller)
{
    if (!claim_read_text(value, arena, &caller->tenant) || caller->tenant.n == 0)
        return false;
    if (settings->jwt_tenant_from_name) {
        struct uuid id = tenant_id_of(caller->tenant);
        char text[UUID_TEXT_SIZE];
        uuid_format(&id, text);
        caller->tenant = arena_copy(arena, (struct slice){text, sizeof text});
    }
    return true;
}

static bool token_may_be_tenant(json_object *)
{
    return true;
}

/* The operator's role counts only in a token without a tenant, so an unreadable claim must never
 * pass for a missing one. */
static enum token_verdict token_read_tenant(const struct settings *settings, json_object *claims,
                                            struct arena *arena, struct caller *caller)
{
    const char *name = settings->jwt_tenant_claim;
    struct claim claim = *name != '\0' ? claim_find(claims, name) : (struct claim){0};
    if (claim.state == CLAIM_FOUND) {
        caller->roles &= ~(unsigned)ROLE_OPERATOR;
        return token_read_tenant_id(settings, claim.value, arena, caller) ? TOKEN_VALID
                                                                          : TOKEN_BAD_TENANT;
    }
    if (claim.state == CLAIM_BROKEN ||
        (*name != '\0' && claim_occurs(claims, name, CLAIM_PATH_SIGNS, token_may_be_tenant)))
        return TOKEN_MISPLACED_TENANT;
    if (caller_may(caller, ACCESS_OPERATOR))
        caller->roles |= ROLE_ADMIN;
    return TOKEN_VALID;
}

static enum token_verdict token_read_caller(const struct settings *settings, json_object *claims,
                                            struct arena *arena, struct caller *caller)
{
    caller->roles = roles_of_claims(settings, claims);
    if (!token_read_subject(claims, arena, caller))
        return TOKEN_BAD_SUBJECT;
    enum token_verdict verdict = token_read_tenant(settings, claims, arena, caller);
    return verdict == TOKEN_VALID ? token_limits_read(settings, claims, arena, caller) : verdict;
}

static struct slice token_part(const char *start, const char *end)
{
    return (struct slice){start, (size_t)(end - start)};
}

enum token_verdict token_verify(const struct settings *settings, const struct key_set *keys,
                                struct slice text, double now, struct arena *arena,
                                struct token *out)
{
    if (text.n == 0)
        return TOKEN_MISSING;
    const char *first_dot = memchr(text.p, '.', text.n), *last_dot = memrchr(text.p, '.', text.n);
    if (first_dot == last_dot)
        return TOKEN_BAD_HEADER;
    const struct slice prefix = SLICE_LITERAL(CLIENT_TOKEN_PREFIX);
    bool is_minted = text.n > prefix.n && slice_equal((struct slice){text.p, prefix.n}, prefix);
    size_t signer = 0;
    json_object *header =
        token_decode_object(token_part(text.p + (is_minted ? prefix.n : 0), first_dot));
    enum token_verdict verdict =
        token_check_signature(settings, keys, header, token_part(text.p, last_dot),
                              token_part(last_dot + 1, text.p + text.n), &signer);
    json_object_put(header);
    if (verdict != TOKEN_VALID)
        return verdict;
    bool by_secret = keys->keys[signer].type == KEY_SECRET;
    if (is_minted && !by_secret)
        return TOKEN_BAD_ALGORITHM;
    out->caller = (struct caller){.authenticated = true, .secret = by_secret ? signer : 0};
    json_object *claims = token_decode_object(token_part(first_dot + 1, last_dot));
    verdict = token_check_claims(settings, claims, now, is_minted, out);
    if (verdict == TOKEN_VALID && is_minted)
        verdict = client_token_read(claims, arena, &out->caller) ? TOKEN_VALID : TOKEN_BAD_GRANTS;
    else if (verdict == TOKEN_VALID)
        verdict = token_read_caller(settings, claims, arena, &out->caller);
    json_object_put(claims);
    if (verdict == TOKEN_VALID)
        token_name_caller(token_part(text.p, last_dot), arena, &out->caller);
    return verdict;
}
