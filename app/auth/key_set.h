/* The keys that verify tokens: from the settings, and from a JWKS document (RFC 7517). */
#ifndef AUTH_KEY_SET_H
#define AUTH_KEY_SET_H

#include "auth/signature.h"
#include "base/settings.h"

struct token_key {
    EVP_PKEY *material;
    enum key_type type;
    struct buf id;                     /* its kid; a key without one matches every kid */
    const struct algorithm *algorithm; /* NULL allows every algorithm of its type */
};

struct key_set {
    struct token_key *keys;
    size_t count;
    size_t configured; /* the first keys come from the settings, the rest from the JWKS */
};

/* Checks the JWT settings and loads their keys; JWT_SECRET comes first. Call key_set_free()
 * whatever the result. */
[[nodiscard]] bool key_set_load(struct key_set *set, const struct settings *settings,
                                struct err *err);

/* Whether the settings take public keys from JWT_JWKS_URL. */
bool key_set_uses_jwks(const struct settings *settings);

/* Replaces the JWKS keys with the document's signature keys of supported types. A malformed
 * document changes nothing. */
[[nodiscard]] bool key_set_update(struct key_set *set, struct slice document, struct err *err);

void key_set_free(struct key_set *set);

#endif
