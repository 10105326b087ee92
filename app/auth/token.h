/* Verifies a JSON Web Token (RFC 7519) and reads the caller from its claims. */
#ifndef AUTH_TOKEN_H
#define AUTH_TOKEN_H

#include "auth/caller.h"
#include "auth/key_set.h"
#include "base/arena.h"

/* As in OpenID Connect. It is stored with every message. */
enum { TOKEN_MAX_SUBJECT_BYTES = 255 };

enum token_verdict {
    TOKEN_VALID,
    TOKEN_MISSING,
    TOKEN_BAD_HEADER,
    TOKEN_BAD_ALGORITHM,
    TOKEN_UNKNOWN_KEY,
    TOKEN_BAD_SIGNATURE,
    TOKEN_OTHER_KEY, /* a matching public key rejects the signature: it may have been replaced */
    TOKEN_BAD_CLAIMS,
    TOKEN_EXPIRED,
    TOKEN_NOT_YET_VALID,
    TOKEN_ISSUED_IN_FUTURE,
    TOKEN_BAD_ISSUER,
    TOKEN_BAD_AUDIENCE,
    TOKEN_UNEXPECTED_AUDIENCE, /* the token names its recipients, but this broker has no name */
    TOKEN_BAD_SUBJECT,
    TOKEN_BAD_TENANT,
    TOKEN_MISPLACED_TENANT,
    TOKEN_BAD_QUEUES,
    TOKEN_MISPLACED_QUEUES,
    TOKEN_BAD_GRANTS,
    TOKEN_MISPLACED_GRANTS,
    TOKEN_BAD_RATE,
    TOKEN_MISPLACED_RATE,
};

struct token {
    struct caller caller;
    double valid_until; /* seconds since 1970, clock skew included; infinite without exp */
};

/* now is in seconds since 1970. out is meaningful only for TOKEN_VALID and points into the arena.
 */
[[nodiscard]] enum token_verdict token_verify(const struct settings *settings,
                                              const struct key_set *keys, struct slice text,
                                              double now, struct arena *arena, struct token *out);

/* The error text of the 401 answer. */
const char *token_verdict_text(enum token_verdict verdict);

#endif
