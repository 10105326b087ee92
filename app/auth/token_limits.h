/* The claims that limit a token: its queues, its grants and its rate. A token without them has no
 * limit, so one that seems to have them in another place or form is refused. */
#ifndef AUTH_TOKEN_LIMITS_H
#define AUTH_TOKEN_LIMITS_H

#include "auth/token.h"

#include <json-c/json_object.h>

enum { TOKEN_RATE_MAX_MESSAGES = 10000000, TOKEN_RATE_MAX_SECONDS = 86400 };

#define TOKEN_RATE_RULE                                                                            \
    "1 to 10000000 messages in a period of up to a day, such as 600/m; a plain number is a "       \
    "second's"

/* Sets the caller's grants and rate, in the arena. */
[[nodiscard]] enum token_verdict token_limits_read(const struct settings *settings,
                                                   json_object *claims, struct arena *arena,
                                                   struct caller *caller);

/* Reads the text of a rate claim. False unless it keeps TOKEN_RATE_RULE. */
[[nodiscard]] bool token_rate_parse(const char *text, struct rate *out);

#endif
