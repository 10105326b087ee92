/* Who sent a request, and what a route requires of them. */
#ifndef AUTH_CALLER_H
#define AUTH_CALLER_H

#include "auth/grant.h"
#include "wire/rate.h"

/* A caller holds a set of roles. */
enum role {
    ROLE_READ_ONLY = 1,
    ROLE_WRITE_ONLY = 2,
    ROLE_READ_WRITE = 4,
    ROLE_ADMIN = 8,
    ROLE_OPERATOR = 16, /* an admin who is bound to no tenant */
    ROLES_ALL = 31,
};

/* The access level of a route is the set of roles that may call it. */
enum access {
    ACCESS_OPERATOR = ROLE_OPERATOR,
    ACCESS_ADMIN = ROLE_ADMIN,
    ACCESS_READ_WRITE = ROLE_READ_WRITE | ACCESS_ADMIN,
    ACCESS_READ = ROLE_READ_ONLY | ACCESS_READ_WRITE,
    ACCESS_WRITE = ROLE_WRITE_ONLY | ACCESS_READ_WRITE,
    ACCESS_ANY_ROLE = ACCESS_READ | ACCESS_WRITE,
    ACCESS_PUBLIC = 32, /* needs no token */
};

/* With authentication off, every caller is an operator without claims. With it on, a request to a
 * public route that has no valid token has no roles. A role from nginx limits either.
 * All text is UTF-8 without NUL. */
struct caller {
    bool authenticated;   /* a token was verified */
    unsigned roles;       /* enum role */
    struct slice subject; /* the sub claim, or empty */
    /* What blocks and rates know a token by: its sub, a client's name (client_name.h), or without a
     * sub "token:" and a digest. Empty without a token. */
    struct slice name;
    struct slice producer_json; /* the name as a JSON string; empty without a sub */
    struct slice tenant;        /* the tenant claim or the UUID derived from it, or empty */
    bool confined;              /* `grants` has a layer, which may be empty */
    struct grant_layers grants;
    struct rate rate;    /* of messages; zero = no limit */
    bool is_minted;      /* a client token */
    bool shares_rate;    /* its messages count against its minter's budget */
    bool is_of_operator; /* an operator has minted it */
    struct slice minter; /* the name of the token that has minted it, or empty */
    double expires;      /* the exp claim of a verified token; infinite without one */
    size_t secret;       /* the place in the key set of the secret that has signed it, or 0 */
};

static inline bool caller_may(const struct caller *caller, enum access access)
{
    return access == ACCESS_PUBLIC || (caller->roles & (unsigned)access) != 0;
}

/* A minter chooses its tokens' subjects, so a log must always show that a token is minted. */
static inline struct slice caller_minted_by(const struct caller *caller)
{
    return caller->is_minted && caller->minter.n == 0 ? SLICE_LITERAL("-") : caller->minter;
}

#endif
