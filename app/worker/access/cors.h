/* Requests from the pages of other origins: served if QUEEN_CORS_ORIGINS lists them, and otherwise
 * refused. A browser sends them from its user's address, with the user's cookies and password. */
#ifndef WORKER_CORS_H
#define WORKER_CORS_H

#include "worker/core/worker.h"

/* Adds the CORS headers to the request's answer. Returns true if the request was a preflight of a
 * listed origin, which is answered here: browsers send it without a token. */
[[nodiscard]] bool cors_screen(const struct settings *settings, struct request *r);

/* False: the request was refused, because it comes from a page of an unlisted origin, or is a
 * navigation that would change something. A navigation to a read is served, as no page sees its
 * answer. get_changes says that the route is a GET with an effect, as a pop is. */
[[nodiscard]] bool cors_admit(const struct settings *settings, struct request *r, bool get_changes);

#endif
