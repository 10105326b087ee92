/* Connections to the handler's URL, which all slots share. None sends a request twice. */
#ifndef CTL_WORK_CONNECTION_H
#define CTL_WORK_CONNECTION_H

#include "ctl/remote/channel.h"

#include <stdint.h>

struct connection {
    struct channel channel;
    uint64_t end_ms;         /* of its reuse; 0 before the first answer */
    struct connection *next; /* among the kept ones */

    /* Of the latest request. */
    char error[CURL_ERROR_SIZE];
    bool unread; /* the server closed the socket before it had read everything */
};

/* `authorities` is NULL for the system's. */
struct connection *connection_open(const char *url, const char *authorities);

/* Performs the request that is set on the channel. A failure leaves a text in `error`. */
CURLcode connection_perform(struct connection *connection);

/* Hands it over, to be taken again or closed soon. */
void connection_keep(struct connection *connection);

/* A kept connection, or NULL. */
struct connection *connection_take(void);

/* Accepts NULL. */
void connection_close(struct connection *connection);

/* Call it once, after the last request. */
void connection_close_kept(void);

#endif
