/* Cross-origin requests from browsers, for the origins in QUEEN_CORS_ORIGINS. */
#ifndef WORKER_CORS_H
#define WORKER_CORS_H

#include "worker/core/worker.h"

/* Adds the CORS headers to the request's answer. Returns true if the request was a preflight of a
 * listed origin, which is answered here: browsers send it without a token. */
[[nodiscard]] bool cors_screen(const struct settings *settings, struct request *r);

#endif
