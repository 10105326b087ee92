/* Web origins: a scheme, a host and a port, however they are spelled. */
#ifndef WIRE_ORIGIN_H
#define WIRE_ORIGIN_H

#include "base/slice.h"

enum { ORIGIN_SIZE = 320 }; /* a host name has at most 253 bytes */

/* In lower case, and without the scheme's default port, so that equal origins have equal texts. */
struct origin {
    char text[ORIGIN_SIZE];
    bool is_whole_url; /* the URL had no path but "/" */
};

/* False if the URL has no origin, like "null". */
[[nodiscard]] bool origin_of_url(struct slice url, struct origin *out);

/* Whether a request with this Host header was sent to the origin. The header has no scheme, and a
 * proxy may have ended TLS, so the origin's own scheme applies. */
bool origin_has_host(const struct origin *origin, struct slice host);

static inline bool origin_equal(const struct origin *a, const struct origin *b)
{
    return strcmp(a->text, b->text) == 0;
}

#endif
