/* Tells when a proxy from the environment has taken a request that was meant for the broker. */
#ifndef CTL_REMOTE_PROXY_H
#define CTL_REMOTE_PROXY_H

#include "base/err.h"
#include "ctl/remote/channel.h"

/* Adds to the error of a failed request, if that went to a proxy. */
void proxy_explain(const struct channel *channel, CURLcode result, struct err *error);

#endif
