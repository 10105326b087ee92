/* If a kept connection ends without an answer, libcurl sends the request again, whatever its
 * method, and no option turns that off. A channel has a pool of its own, also in a multi handle, so
 * the repeat finds no other connection and needs a new socket, which can be refused. */
#include "ctl/remote/channel.h"

#include "base/err.h"
#include "base/version.h"

#include <netinet/in.h>
#include <string.h>

enum { CONNECT_TIMEOUT_S = 10 };

bool channel_has_sent(const struct channel *channel)
{
    long request_bytes = 0;
    curl_easy_getinfo(channel->curl, CURLINFO_REQUEST_SIZE, &request_bytes);
    return request_bytes > 0 || channel->dropped;
}

/* After an answer, such as 417 to Expect, libcurl repeats only what the server has refused. */
static bool channel_awaits_answer(const struct channel *channel)
{
    long answer_bytes = 0;
    curl_easy_getinfo(channel->curl, CURLINFO_HEADER_SIZE, &answer_bytes);
    return channel_has_sent(channel) && answer_bytes == 0;
}

static curl_socket_t channel_open_socket(void *context, curlsocktype,
                                         const struct curl_sockaddr *address)
{
    struct channel *channel = context;
    if (channel_awaits_answer(channel) && !channel->repeatable) {
        channel->dropped = true;
        return CURL_SOCKET_BAD;
    }
    struct sockaddr_in start; /* an IPv6 address has its port in the same place */
    memcpy(&start, &address->addr, sizeof start);
    channel->port = ntohs(start.sin_port);
    channel->opened = true;
    return socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

static void channel_add_pool(struct channel *channel)
{
    channel->pool = curl_share_init();
    if (channel->pool == NULL ||
        curl_share_setopt(channel->pool, CURLSHOPT_SHARE, CURL_LOCK_DATA_CONNECT) != CURLSHE_OK)
        die("libcurl cannot make a connection pool");
    curl_easy_setopt(channel->curl, CURLOPT_SHARE, channel->pool);
}

void channel_open(struct channel *channel)
{
    *channel = (struct channel){.curl = curl_easy_init()};
    if (channel->curl == NULL)
        die("cannot initialise libcurl");
    channel_add_pool(channel);
    curl_easy_setopt(channel->curl, CURLOPT_USERAGENT, "queenctl/" QUEEN_VERSION);
    curl_easy_setopt(channel->curl, CURLOPT_CONNECTTIMEOUT, (long)CONNECT_TIMEOUT_S);
    curl_easy_setopt(channel->curl, CURLOPT_OPENSOCKETFUNCTION, channel_open_socket);
    curl_easy_setopt(channel->curl, CURLOPT_OPENSOCKETDATA, channel);
}

void channel_begin(struct channel *channel, bool repeatable)
{
    channel->repeatable = repeatable;
    channel->opened = channel->dropped = false;
}

CURLcode channel_result(const struct channel *channel, CURLcode result)
{
    return channel->dropped ? CURLE_GOT_NOTHING : result;
}

void channel_disconnect(struct channel *channel)
{
    curl_easy_setopt(channel->curl, CURLOPT_SHARE, NULL);
    curl_share_cleanup(channel->pool);
    channel_add_pool(channel);
}

void channel_close(struct channel *channel)
{
    curl_easy_cleanup(channel->curl);
    curl_share_cleanup(channel->pool);
}
