/* CORS headers and preflight answers. */
#include "worker/access/cors.h"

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
