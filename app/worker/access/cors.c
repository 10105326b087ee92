/* CORS headers, preflight answers, and the refusal of other origins. */
#include "worker/access/cors.h"

#include <strings.h>

#define CORS_REFUSAL "a page of another origin may not call the API without a token"
#define CORS_REMEDY                                                                                \
    "list the page's origin in QUEEN_CORS_ORIGINS; if it is the API's own, let your proxy pass "   \
    "on the Host header with its port"

/* The entry of the list that allows the origin, or an empty slice. */
static struct slice cors_match(const char *list, struct slice origin)
{
    struct slice entry;
    while (origin.n > 0 && settings_list_next(&list, &entry))
        if (slice_is(entry, "*") || slice_equal(entry, origin))
            return entry;
    return (struct slice){0};
}

bool cors_screen(const struct settings *settings, struct request *r)
{
    if (*settings->cors_origins == '\0')
        return false;
    request_add_header(r, "Vary", slice_of("Origin"));
    struct slice allowed = cors_match(settings->cors_origins, request_header(r, "Origin"));
    if (allowed.n == 0)
        return false;
    request_add_header(r, "Access-Control-Allow-Origin", allowed);
    if (!slice_is(request_head(r)->method, "OPTIONS") ||
        request_header(r, "Access-Control-Request-Method").n == 0) {
        request_add_header(r, "Access-Control-Expose-Headers", slice_of("*"));
        return false;
    }
    request_add_header(r, "Access-Control-Allow-Methods", slice_of("GET, HEAD, POST, PUT, DELETE"));
    /* The wildcard does not cover Authorization. */
    request_add_header(r, "Access-Control-Allow-Headers",
                       slice_of("Authorization, Content-Type, Prefer, *"));
    request_add_header(r, "Access-Control-Max-Age", slice_of("86400"));
    request_refuse(r, 204, "");
    return true;
}

/* Whether the URL or origin has the host and port that the request was sent to. */
static bool cors_is_own(const struct request *r, struct slice url)
{
    const char *start = url.n > 0 ? memmem(url.p, url.n, "://", strlen("://")) : NULL;
    if (start == NULL)
        return false;
    start += strlen("://");
    struct slice host = {start, (size_t)(url.p + url.n - start)};
    const char *path = memchr(host.p, '/', host.n);
    if (path != NULL)
        host.n = (size_t)(path - host.p);
    return host.n > 0 && slice_equal(host, request_header(r, "Host"));
}

/* Every browser has this word in its User-Agent, which a page cannot change without a preflight.
 * "Mozilla" would match PowerShell too. */
static bool cors_is_from_browser(const struct request *r)
{
    struct slice agent = request_header(r, "User-Agent");
    return agent.n > 0 && memmem(agent.p, agent.n, "Gecko", strlen("Gecko")) != NULL;
}

/* Browsers send Sec-Fetch-Site only over HTTPS and on loopback, and Origin not for an image.
 * An image's request may thus have no mark at all, so a browser's pop must show its own page. */
static bool cors_is_foreign(const struct request *r, bool get_changes)
{
    struct slice site = request_header(r, "Sec-Fetch-Site");
    /* "none" marks the user's own choice, but Chromium also sends it when a page prefetches. */
    if (slice_is(site, "none"))
        return request_header(r, "Sec-Purpose").n > 0;
    if (site.n > 0)
        return !slice_is(site, "same-origin");
    struct slice origin = request_header(r, "Origin");
    if (origin.n > 0)
        return !cors_is_own(r, origin);
    return get_changes && cors_is_from_browser(r) && !cors_is_own(r, request_header(r, "Referer"));
}

/* A page needs a preflight to send a token. The browser itself adds only other schemes, such as
 * Basic. Some clients send the bare token. */
static bool cors_has_token(const struct request *r)
{
    struct slice header = request_head(r)->authorization, scheme = SLICE_LITERAL("Bearer ");
    return header.n > 0 &&
           (memchr(header.p, ' ', header.n) == NULL ||
            (header.n > scheme.n && strncasecmp(header.p, scheme.p, scheme.n) == 0));
}

bool cors_admit(const struct settings *settings, struct request *r, bool get_changes)
{
    if (cors_has_token(r) || !cors_is_foreign(r, get_changes) ||
        cors_match(settings->cors_origins, request_header(r, "Origin")).n > 0)
        return true;
    request_refuse_in_detail(r, 403, CORS_REFUSAL, CORS_REMEDY);
    return false;
}
