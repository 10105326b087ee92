/* The name of a minted token's holder: its minter's name, CLIENT_NAME_MARK and its own sub. No sub
 * of a client has a slash, and no other token's sub has this form, so only one minter can produce a
 * name. Messages store it, so the form never changes. */
#ifndef AUTH_CLIENT_NAME_H
#define AUTH_CLIENT_NAME_H

#include "base/arena.h"

#define CLIENT_NAME_MARK "/~"

enum { CLIENT_SUB_MAX_BYTES = 128 };

/* Besides letters and digits. */
#define CLIENT_SUB_SIGNS "._-@+:|"

bool client_sub_is_valid(struct slice sub);

struct client_name {
    struct slice minter, client;
};

struct slice client_name_join(struct slice minter, struct slice client, struct arena *arena);

/* Both parts are empty unless it is a client's name. */
struct client_name client_name_split(struct slice name);

/* Whether a block of `sub` covers the name: it is the name, or either part of it. */
bool client_name_is_of(struct slice name, struct slice sub);

#endif
