/* Writes a JSON Web Token with an HMAC. */
#include "auth/token_sign.h"

#include "auth/accepted.h"
#include "wire/base64.h"
#include "wire/json_tree.h"

bool token_can_sign(const struct key_set *keys)
{
    return keys->configured > 0 && keys->keys[0].type == KEY_SECRET;
}

void token_stamp(const struct settings *settings, int64_t issued, int64_t expires,
                 json_object *claims)
{
    struct slice audience = accepted_first(settings->jwt_audience);
    if (*settings->jwt_issuer != '\0')
        json_tree_add_text(claims, "iss", settings->jwt_issuer);
    if (audience.n > 0)
        json_tree_add(claims, "aud", json_object_new_string_len(audience.p, (int)audience.n));
    json_tree_add_int(claims, "iat", issued);
    json_tree_add_int(claims, "exp", expires);
}

bool token_sign(const struct settings *settings, const struct token_key *key, json_object *claims,
                struct buf *token, struct err *err)
{
    const char *name =
        strcmp(settings->jwt_algorithm, "auto") == 0 ? "HS256" : settings->jwt_algorithm;
    struct buf header = {0}, mac = {0};
    buf_printf(&header, "{\"alg\":\"%s\",\"typ\":\"JWT\"}", name);
    base64url_encode(buf_slice(&header), token);
    buf_putc(token, '.');
    base64url_encode(slice_of(json_object_to_json_string_ext(claims, JSON_C_TO_STRING_PLAIN)),
                     token);
    bool done =
        signature_mac(signature_algorithm(slice_of(name)), key->material, buf_slice(token), &mac);
    buf_putc(token, '.');
    base64url_encode(buf_slice(&mac), token);
    buf_free(&header);
    buf_free(&mac);
    return done || err_set(err, "OpenSSL cannot sign with %s", name);
}
