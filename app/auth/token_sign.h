/* Signs the tokens of `queenctl token` and of POST /api/v1/tokens. */
#ifndef AUTH_TOKEN_SIGN_H
#define AUTH_TOKEN_SIGN_H

#include "auth/key_set.h"

#include <json-c/json_object.h>

/* Whether the set has JWT_SECRET, which is then its first key. */
bool token_can_sign(const struct key_set *keys);

/* Adds iat and exp, and the iss and aud that the settings require. */
void token_stamp(const struct settings *settings, int64_t issued, int64_t expires,
                 json_object *claims);

/* Appends the token. The key is a secret. The signature also covers what `token` holds already. */
[[nodiscard]] bool token_sign(const struct settings *settings, const struct token_key *key,
                              json_object *claims, struct buf *token, struct err *err);

#endif
