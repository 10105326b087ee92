/* CORS headers, preflight answers, and the refusal of other origins and of navigations. */
#include "worker/access/cors.h"

#include "wire/origin.h"

#define CORS_REFUSAL "a page of another origin may not call the API"
#define CORS_REMEDY                                                                                \
    "list the page's origin in QUEEN_CORS_ORIGINS; if it is the API's own, let your proxy pass "   \
    "on the Host header with its port"
#define NAVIGATION_REFUSAL "a link, a form or an image may not change anything"
#define NAVIGATION_REMEDY  "send this request from a script, or with a program such as curl"

/* The value for Access-Control-Allow-Origin, or an empty slice if the list lacks the origin.
 * Browsers compare that value with the bytes that they sent. */
static struct slice cors_match(const char *list, struct slice sent)
{
    struct slice entry;
    struct origin origin, listed;
    for (const char *rest = list; sent.n > 0 && settings_list_next(&rest, &entry);)
        if (slice_is(entry, "*") || slice_equal(entry, sent))
            return entry;
    if (origin_of_url(sent, &origin))
        while (settings_list_next(&list, &entry))
            if (origin_of_url(entry, &listed) && listed.is_whole_url &&
                origin_equal(&listed, &origin))
                return sent;
    return (struct slice){};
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
    struct origin origin;
    return origin_of_url(url, &origin) && origin_has_host(&origin, request_header(r, "Host"));
}

/* Every browser has this word in its User-Agent, which a page cannot change without a preflight.
 * "Mozilla" would match PowerShell too. */
static bool cors_is_from_browser(const struct request *r)
{
    struct slice agent = request_header(r, "User-Agent");
    return agent.n > 0 && memmem(agent.p, agent.n, "Gecko", strlen("Gecko")) != NULL;
}

enum sender {
    SENDER_OWN,        /* a program, or a script of the API's own origin */
    SENDER_FOREIGN,    /* a page of another origin */
    SENDER_NAVIGATION, /* a link, a form, a redirect or the address bar, whatever its origin */
};

/* Browsers send the Sec-Fetch headers over HTTPS and on loopback. */
static enum sender sender_by_fetch_metadata(const struct request *r, struct slice site,
                                            bool get_changes)
{
    struct slice mode = request_header(r, "Sec-Fetch-Mode");
    /* "none" says that no page has asked. It stays when a link from a mail leads to a site that
     * redirects, and Chromium sends it for a prefetch. Only an extension's script has it too. */
    bool no_page = slice_is(site, "none");
    if (slice_is(mode, "navigate") || (no_page && !slice_is(mode, "cors")) ||
        request_header(r, "Sec-Purpose").n > 0)
        return SENDER_NAVIGATION;
    if (!no_page && !slice_is(site, "same-origin"))
        return SENDER_FOREIGN;
    /* Whoever can post a link on the API's own site can often post an image too. */
    return get_changes && slice_is(mode, "no-cors") ? SENDER_NAVIGATION : SENDER_OWN;
}

/* Over plain HTTP, an image's request has no Origin and may have no mark at all, so a browser's
 * pop must show its own page. Only a navigation asks for an upgrade to HTTPS. */
static enum sender sender_by_origin(const struct request *r, bool get_changes)
{
    struct slice page = request_header(r, "Origin");
    if (page.n == 0) {
        if (!get_changes || !cors_is_from_browser(r))
            return SENDER_OWN;
        page = request_header(r, "Referer");
    }
    if (request_header(r, "Upgrade-Insecure-Requests").n > 0)
        return SENDER_NAVIGATION;
    return cors_is_own(r, page) ? SENDER_OWN : SENDER_FOREIGN;
}

/* A token exempts no request, because a proxy may have made it from the visitor's cookie. */
bool cors_admit(const struct settings *settings, struct request *r, bool get_changes)
{
    struct slice site = request_header(r, "Sec-Fetch-Site"), method = request_head(r)->method;
    enum sender sender = site.n > 0 ? sender_by_fetch_metadata(r, site, get_changes)
                                    : sender_by_origin(r, get_changes);
    switch (sender) {
    case SENDER_OWN:
        return true;
    case SENDER_FOREIGN:
        if (cors_match(settings->cors_origins, request_header(r, "Origin")).n > 0)
            return true;
        request_refuse_in_detail(r, 403, CORS_REFUSAL, CORS_REMEDY);
        break;
    case SENDER_NAVIGATION:
        if (!get_changes && (slice_is(method, "GET") || slice_is(method, "HEAD")))
            return true;
        request_refuse_in_detail(r, 403, NAVIGATION_REFUSAL, NAVIGATION_REMEDY);
        break;
    }
    return false;
}
