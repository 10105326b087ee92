/* A handle of libcurl with at most one connection, on which a request can be limited to one send.
 * Every request of queenctl uses one. */
#ifndef CTL_REMOTE_CHANNEL_H
#define CTL_REMOTE_CHANNEL_H

#include <curl/curl.h>

struct channel {
    CURL *curl;
    long port; /* of the last attempt to connect */

    /* Of the latest request. */
    bool opened;  /* it needed a new socket */
    bool dropped; /* a kept socket ended without an answer, and the request was not sent again */

    /* Private. */
    CURLSH *pool;
    bool repeatable;
};

/* The channel must stay at its address until channel_close(). */
void channel_open(struct channel *channel);

/* Call it before each transfer. A request that is not `repeatable` is sent at most once. */
void channel_begin(struct channel *channel, bool repeatable);

/* The result of the transfer, given that of libcurl. */
CURLcode channel_result(const struct channel *channel, CURLcode result);

/* Whether the latest request may have reached the server. */
bool channel_has_sent(const struct channel *channel);

/* Closes the connection, so that the next request opens a new one. Not during a transfer. */
void channel_disconnect(struct channel *channel);

void channel_close(struct channel *channel);

#endif
