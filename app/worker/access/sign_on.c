/* Applies the FastCGI parameters QUEEN_USER and QUEEN_ROLE to a request. */
#include "worker/access/sign_on.h"

#include "auth/roles.h"
#include "auth/token.h"
#include "wire/input.h"
#include "wire/utf8.h"
#include "worker/access/gate.h"

static_assert(TOKEN_MAX_SUBJECT_BYTES == 255, "SIGN_ON_BAD_USER names the limit");
#define SIGN_ON_BAD_USER "QUEEN_USER from nginx must be UTF-8 text of at most 255 bytes"

unsigned sign_on_limit(const struct request *r, unsigned roles)
{
    struct slice role = request_head(r)->role;
    return role.p == NULL ? roles : roles_included(roles) & roles_included(roles_named(role));
}

bool sign_on_allows(const struct request *r, enum access access)
{
    struct caller at_most = {.roles = sign_on_limit(r, ROLES_ALL)};
    return caller_may(&at_most, access);
}

static const char *sign_on_refusal(const struct settings *settings, struct request *r,
                                   enum access access)
{
    struct slice role = request_head(r)->role;
    struct arena *arena = request_arena(r);
    struct buf text = {0};
    if (roles_named(role) != 0)
        buf_printf(&text, "%s, but QUEEN_ROLE from nginx is %.*s",
                   roles_needed(settings, access, arena), SLICE_ARGS(role));
    else
        buf_printf(&text,
                   "QUEEN_ROLE from nginx is \"%.*s\"; it must be read-only, write-only, "
                   "read-write, admin or operator",
                   INPUT_QUOTE(role));
    const char *refusal = arena_cstr(arena, buf_slice(&text));
    buf_free(&text);
    return refusal;
}

bool sign_on_screen(const struct settings *settings, struct request *r, enum access access)
{
    struct slice user = request_head(r)->user;
    if (user.n > TOKEN_MAX_SUBJECT_BYTES || !utf8_valid(user)) {
        request_refuse(r, 400, SIGN_ON_BAD_USER);
        return false;
    }
    if (!sign_on_allows(r, access)) {
        request_refuse_in_detail(r, 403, GATE_FORBIDDEN, sign_on_refusal(settings, r, access));
        return false;
    }
    struct caller *caller = arena_zarray(request_arena(r), 1, sizeof *caller);
    caller->roles = sign_on_limit(r, ROLES_ALL);
    request_set_identity(r, caller);
    return true;
}

bool sign_on_is_complete(const struct request *r)
{
    return request_head(r)->user.n > 0 && request_head(r)->role.n > 0;
}
