/* Tells when a proxy from the environment has taken a request that was meant for the broker. */
#ifndef CTL_REMOTE_PROXY_H
#define CTL_REMOTE_PROXY_H

#include "base/err.h"

#include <curl/curl.h>

/* From now on, *port is the port to which the handle last tried to connect. */
void proxy_watch(CURL *curl, long *port);

/* Adds to the error of a failed request, if that went to a proxy. */
void proxy_explain(CURL *curl, CURLcode result, long port, struct err *error);

#endif
