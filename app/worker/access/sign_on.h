/* The user and the role that a location of nginx passes on. README.md has the rules. */
#ifndef WORKER_SIGN_ON_H
#define WORKER_SIGN_ON_H

#include "auth/caller.h"
#include "worker/core/worker.h"

/* Whether nginx has passed on a user or a role, even an empty one. */
static inline bool sign_on_is_present(const struct request_head *head)
{
    return head->user.p != NULL || head->role.p != NULL;
}

/* Checks the user's name, and the role against `access`. Makes the role the caller's; the gate then
 * replaces that caller with the token's. False: the request was refused. */
[[nodiscard]] bool sign_on_screen(const struct settings *settings, struct request *r,
                                  enum access access);

/* What remains of a set of enum role under the passed role. All of it, if none was passed. */
unsigned sign_on_limit(const struct request *r, unsigned roles);

/* False if a role was passed and lacks this access. */
bool sign_on_allows(const struct request *r, enum access access);

/* Whether nginx has passed on both a name and a role. Only those can stand in for a token. */
bool sign_on_is_complete(const struct request *r);

#endif
