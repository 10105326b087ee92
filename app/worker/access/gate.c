/* Joins the token cache, the keys and the JWKS into a decision about one request. */
#include "worker/access/gate.h"

#include "auth/jwks.h"
#include "auth/roles.h"
#include "auth/token_cache.h"
#include "base/clock.h"
#include "wire/uri.h"
#include "worker/access/sign_on.h"

#include <strings.h>

/* Requests that may wait for one download. They hold connections without being authenticated. */
enum { GATE_MAX_WAITING = 1024 };

/* A new worker waits this long for its keys, so that a reload does not fail a health check. */
enum { GATE_FIRST_DOWNLOAD_MS = 1000 };

/* Existing consumers retry a 5xx only if its text contains "timeout". */
#define GATE_NO_KEYS "timeout: the token keys have not been loaded from JWT_JWKS_URL yet"

#define GATE_SIGN_ON_IS_OFF "a user from nginx needs a token too, unless JWT_ACCEPT_SIGN_ON is true"

struct gate_waiter {
    struct request *r;
    enum access access;
};

struct gate {
    const struct settings *settings;
    void (*passed)(struct request *r);
    struct key_set keys;
    struct jwks *jwks; /* NULL with static keys */
    struct token_cache cache;
    struct gate_waiter waiting[GATE_MAX_WAITING];
    size_t waiting_count;
};

static bool gate_has_scheme(struct slice header, struct slice scheme)
{
    return header.n >= scheme.n && strncasecmp(header.p, scheme.p, scheme.n) == 0;
}

/* The scheme is optional, because some clients send the bare token. Behind auth_basic, the header
 * holds the password that nginx has checked. */
static struct slice gate_token_text(const struct request *r)
{
    struct slice header = request_head(r)->authorization, scheme = SLICE_LITERAL("Bearer ");
    if (sign_on_is_present(request_head(r)) && gate_has_scheme(header, SLICE_LITERAL("Basic ")))
        return (struct slice){0};
    if (!gate_has_scheme(header, scheme))
        return header;
    size_t start = scheme.n;
    while (start < header.n && header.p[start] == ' ')
        start++;
    return (struct slice){header.p + start, header.n - start};
}

/* Fills caller only if the token is valid. */
static enum token_verdict gate_verify(struct gate *gate, struct slice text, struct arena *arena,
                                      struct caller *caller)
{
    double now = (double)clock_wall_us() / 1e6;
    if (token_cache_get(&gate->cache, text, now, arena, caller))
        return TOKEN_VALID;
    struct token token;
    enum token_verdict verdict =
        token_verify(gate->settings, &gate->keys, text, now, arena, &token);
    if (verdict == TOKEN_VALID) {
        token_cache_put(&gate->cache, text, &token);
        *caller = token.caller;
    }
    return verdict;
}

/* Sets the request's caller, who has no roles unless the verdict is TOKEN_VALID. */
static enum token_verdict gate_identify(struct gate *gate, struct request *r)
{
    struct slice text = gate_token_text(r);
    struct caller *caller = arena_zarray(request_arena(r), 1, sizeof *caller);
    enum token_verdict verdict = TOKEN_VALID;
    if (text.n == 0 && gate->settings->jwt_accept_sign_on && sign_on_is_complete(r))
        caller->roles = ROLES_ALL;
    else
        verdict = gate_verify(gate, text, request_arena(r), caller);
    caller->roles = sign_on_limit(r, caller->roles);
    request_set_identity(r, caller);
    return verdict;
}

/* Compares the path as it was sent, like the router, so that both see the same route. */
static bool gate_skips(const struct gate *gate, const struct request *r)
{
    struct slice path, query, entry;
    uri_split(request_head(r)->target, &path, &query);
    for (const char *list = gate->settings->jwt_skip_paths; settings_list_next(&list, &entry);) {
        bool prefix = entry.n > 1 && entry.p[entry.n - 1] == '/' && path.n > entry.n;
        if (slice_equal(entry, (struct slice){path.p, prefix ? entry.n : path.n}))
            return true;
    }
    return false;
}

bool gate_allows(const struct gate *gate, const struct request *r, enum access access)
{
    return caller_may(scope_caller(r), access) ||
           (gate != NULL && gate_skips(gate, r) && sign_on_allows(r, access));
}

/* A newer key set could change the verdict. */
static bool gate_wants_keys(const struct gate *gate, enum token_verdict verdict)
{
    return gate->jwks != NULL && (verdict == TOKEN_UNKNOWN_KEY || verdict == TOKEN_OTHER_KEY);
}

static void gate_decide(const struct gate *gate, struct request *r, enum access access,
                        enum token_verdict verdict)
{
    if (gate_allows(gate, r, access)) {
        gate->passed(r);
    } else if (verdict == TOKEN_VALID) {
        request_refuse_in_detail(r, 403, GATE_FORBIDDEN,
                                 roles_needed(gate->settings, access, request_arena(r)));
    } else if (gate_wants_keys(gate, verdict) && !jwks_is_current(gate->jwks)) {
        request_refuse(r, 503, GATE_NO_KEYS);
    } else {
        const char *challenge = verdict == TOKEN_MISSING ? "Bearer" : GATE_CHALLENGE_INVALID;
        request_add_header(r, "WWW-Authenticate", slice_of(challenge));
        request_set_code(r, verdict == TOKEN_EXPIRED ? GATE_TOKEN_EXPIRED : "unauthorized");
        bool signed_on = verdict == TOKEN_MISSING && sign_on_is_complete(r);
        request_refuse_in_detail(r, 401, token_verdict_text(verdict),
                                 signed_on ? GATE_SIGN_ON_IS_OFF : NULL);
    }
}

void gate_screen(struct gate *gate, struct request *r, enum access access)
{
    enum token_verdict verdict = gate_identify(gate, r);
    enum jwks_reason reason = verdict == TOKEN_UNKNOWN_KEY ? JWKS_UNKNOWN_KEY : JWKS_OTHER_KEY;
    bool wants_keys = gate_wants_keys(gate, verdict) && access != ACCESS_PUBLIC;
    if (!wants_keys || !jwks_demand(gate->jwks, reason))
        gate_decide(gate, r, access, verdict);
    else if (gate->waiting_count == GATE_MAX_WAITING)
        request_refuse(r, 503, GATE_NO_KEYS);
    else
        gate->waiting[gate->waiting_count++] = (struct gate_waiter){r, access};
}

static void gate_download_finished(void *owner, bool keys_replaced)
{
    struct gate *gate = owner;
    if (keys_replaced)
        token_cache_clear(&gate->cache);
    for (size_t i = 0; i < gate->waiting_count; i++) {
        struct gate_waiter waiter = gate->waiting[i];
        gate_decide(gate, waiter.r, waiter.access, gate_identify(gate, waiter.r));
    }
    gate->waiting_count = 0;
}

bool gate_start(struct worker *w, void (*passed)(struct request *r), struct err *err)
{
    if (!w->settings.jwt_enabled)
        return true;
    struct gate *gate = w->gate = mem_zalloc(sizeof *gate);
    gate->settings = &w->settings;
    gate->passed = passed;
    if (key_set_uses_jwks(gate->settings)) {
        struct jwks_config config = {gate->settings, &gate->keys, gate_download_finished, gate};
        gate->jwks = jwks_start(w->loop, &config, err);
        if (gate->jwks == NULL)
            return false;
    }
    if (!key_set_load(&gate->keys, gate->settings, err))
        return false;
    if (gate->jwks != NULL)
        jwks_await(gate->jwks, GATE_FIRST_DOWNLOAD_MS);
    return true;
}

const struct key_set *gate_keys(const struct gate *gate)
{
    return &gate->keys;
}

bool gate_lacks_keys(const struct gate *gate)
{
    return gate != NULL && gate->keys.count == 0;
}
