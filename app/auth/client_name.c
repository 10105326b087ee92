/* Joins and splits the names of clients. */
#include "auth/client_name.h"

#include <ctype.h>
#include <stdio.h>

enum { MARK_BYTES = sizeof CLIENT_NAME_MARK - 1 };

bool client_sub_is_valid(struct slice sub)
{
    for (size_t i = 0; i < sub.n; i++)
        if (!isalnum((unsigned char)sub.p[i]) &&
            memchr(CLIENT_SUB_SIGNS, sub.p[i], sizeof CLIENT_SUB_SIGNS - 1) == NULL)
            return false;
    return sub.n > 0 && sub.n <= CLIENT_SUB_MAX_BYTES;
}

struct slice client_name_join(struct slice minter, struct slice client, struct arena *arena)
{
    size_t length = minter.n + MARK_BYTES + client.n;
    char *name = arena_alloc(arena, length + 1);
    (void)snprintf(name, length + 1, "%.*s" CLIENT_NAME_MARK "%.*s", SLICE_WHOLE(minter),
                   SLICE_WHOLE(client));
    return (struct slice){name, length};
}

struct client_name client_name_split(struct slice name)
{
    const char *mark = name.n > 0 ? memrchr(name.p, *CLIENT_NAME_MARK, name.n) : NULL;
    size_t rest = mark != NULL ? (size_t)(name.p + name.n - mark) : 0;
    if (rest < MARK_BYTES || memcmp(mark, CLIENT_NAME_MARK, MARK_BYTES) != 0)
        return (struct client_name){0};
    struct client_name parts = {{name.p, name.n - rest}, {mark + MARK_BYTES, rest - MARK_BYTES}};
    return client_sub_is_valid(parts.client) ? parts : (struct client_name){0};
}

bool client_name_is_of(struct slice name, struct slice sub)
{
    struct client_name parts = client_name_split(name);
    return slice_equal(name, sub) || slice_equal(parts.minter, sub) ||
           slice_equal(parts.client, sub);
}
