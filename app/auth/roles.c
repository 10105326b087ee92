/* Maps the values of a token's role claims to roles, and roles back to those values. */
#include "auth/roles.h"

#include "auth/accepted.h"
#include "auth/claim.h"
#include "auth/jose.h"

enum { ROLE_COUNT = 5 };

struct role_table {
    struct {
        enum role role;
        const char *name, *setting;
    } rows[ROLE_COUNT];
};

/* The weakest role comes first. */
static struct role_table roles_table(const struct settings *settings)
{
    return (struct role_table){{
        {ROLE_READ_ONLY, "read-only", settings->jwt_role_read_only},
        {ROLE_WRITE_ONLY, "write-only", settings->jwt_role_write_only},
        {ROLE_READ_WRITE, "read-write", settings->jwt_role_read_write},
        {ROLE_ADMIN, "admin", settings->jwt_role_admin},
        {ROLE_OPERATOR, "operator", settings->jwt_role_operator},
    }};
}

static bool roles_in_scopes(const char *setting, struct slice scopes)
{
    for (size_t start = 0, end = 0; start < scopes.n; start = ++end) {
        while (end < scopes.n && scopes.p[end] != ' ')
            end++;
        if (accepted_has(setting, (struct slice){scopes.p + start, end - start}))
            return true;
    }
    return false;
}

/* Only OAuth's scope claims are split at spaces. The role "Billing admin" is not "admin". */
static unsigned roles_of_claim(const struct settings *settings, json_object *claims,
                               const char *name)
{
    struct role_table table = roles_table(settings);
    json_object *value = claim_find(claims, name).value;
    bool scopes = strcmp(name, "scope") == 0 || strcmp(name, "scp") == 0;
    unsigned roles = 0;
    for (size_t i = 0; i < ROLE_COUNT; i++)
        if (accepted_in_claim(table.rows[i].setting, value) ||
            (scopes && roles_in_scopes(table.rows[i].setting, jose_string(value))))
            roles |= table.rows[i].role;
    return roles;
}

unsigned roles_of_claims(const struct settings *settings, json_object *claims)
{
    return roles_of_claim(settings, claims, settings->jwt_roles_claim) |
           roles_of_claim(settings, claims, settings->jwt_roles_array_claim);
}

unsigned roles_named(struct slice name)
{
    static const struct settings unused;
    struct role_table table = roles_table(&unused);
    for (size_t i = 0; i < ROLE_COUNT; i++)
        if (slice_is(name, table.rows[i].name))
            return table.rows[i].role;
    return 0;
}

unsigned roles_included(unsigned roles)
{
    if (roles & ROLE_OPERATOR)
        roles |= ROLE_ADMIN;
    if (roles & ROLE_ADMIN)
        roles |= ROLE_READ_WRITE;
    if (roles & ROLE_READ_WRITE)
        roles |= ROLE_READ_ONLY | ROLE_WRITE_ONLY;
    return roles;
}

const char *roles_setting(const struct settings *settings, const char *name)
{
    struct role_table table = roles_table(settings);
    for (size_t i = 0; i < ROLE_COUNT; i++)
        if (strcmp(name, table.rows[i].name) == 0)
            return table.rows[i].setting;
    return NULL;
}

const char *roles_needed(const struct settings *settings, enum access access, struct arena *arena)
{
    struct role_table table = roles_table(settings);
    struct buf text = {0};
    for (size_t i = 0; i < ROLE_COUNT; i++) {
        if (!(table.rows[i].role & (unsigned)access))
            continue;
        buf_printf(&text, "%s%s", text.n == 0 ? "needs the role " : " or ", table.rows[i].name);
        if (strcmp(table.rows[i].name, table.rows[i].setting) != 0)
            buf_printf(&text, " (%s)", table.rows[i].setting);
    }
    const char *needed = arena_cstr(arena, buf_slice(&text));
    buf_free(&text);
    return needed;
}
