/* A connection is reused only briefly. That saves most of the cost of quick jobs, meets no server's
 * idle timeout, and frees a server that serves one connection at a time. */
#include "ctl/work/connection.h"

#include "base/clock.h"
#include "base/err.h"
#include "ctl/work/deadline.h"

#include <linux/sockios.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>

enum { REUSE_MS = 200, SWEEP_MS = 50, RECEIVE_BYTES = 4096, SEND_BYTES = 16384 };

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t wake = PTHREAD_COND_INITIALIZER;
static struct connection *kept;
static pthread_t sweeper;
static enum { SWEEPER_NONE, SWEEPER_BUSY, SWEEPER_IDLE, SWEEPER_ENDING } sweeper_state;

/* TCP answers unread bytes with a reset. Until that arrives, they stay unacknowledged. */
static int connection_close_socket(void *context, curl_socket_t fd)
{
    struct connection *connection = context;
    struct pollfd reset = {.fd = fd};
    int unacknowledged = 0;
    ioctl(fd, SIOCOUTQ, &unacknowledged);
    connection->unread = unacknowledged > 0 || poll(&reset, 1, 0) > 0;
    return close(fd);
}

struct connection *connection_open(const char *url, const char *authorities)
{
    struct connection *connection = mem_zalloc(sizeof *connection);
    channel_open(&connection->channel);
    CURL *curl = connection->channel.curl;
    curl_easy_setopt(curl, CURLOPT_URL, url);
    curl_easy_setopt(curl, CURLOPT_PROXY, ""); /* it would answer for an unreachable URL */
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl, CURLOPT_TCP_KEEPALIVE, 1L);
    curl_easy_setopt(curl, CURLOPT_BUFFERSIZE, (long)RECEIVE_BYTES);
    curl_easy_setopt(curl, CURLOPT_UPLOAD_BUFFERSIZE, (long)SEND_BYTES);
    curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, connection->error);
    curl_easy_setopt(curl, CURLOPT_CLOSESOCKETFUNCTION, connection_close_socket);
    curl_easy_setopt(curl, CURLOPT_CLOSESOCKETDATA, connection);
    if (authorities != NULL)
        curl_easy_setopt(curl, CURLOPT_CAINFO, authorities);
    return connection;
}

CURLcode connection_perform(struct connection *connection)
{
    connection->unread = false;
    channel_begin(&connection->channel, false); /* the request may have crashed its handler */
    CURLcode result =
        channel_result(&connection->channel, curl_easy_perform(connection->channel.curl));
    bool dropped = connection->channel.dropped;
    if (dropped || (result != CURLE_OK && *connection->error == '\0'))
        (void)snprintf(connection->error, sizeof connection->error, "%s",
                       dropped ? "Empty reply from server" : curl_easy_strerror(result));
    return result;
}

void connection_close(struct connection *connection)
{
    if (connection != NULL)
        channel_close(&connection->channel);
    free(connection);
}

/* Needs the lock. Removes a kept connection whose reuse ends by that time, if there is one. */
static struct connection *connection_unlink(uint64_t end_ms)
{
    struct connection **link = &kept;
    while (*link != NULL && (*link)->end_ms > end_ms)
        link = &(*link)->next;
    struct connection *connection = *link;
    if (connection != NULL)
        *link = connection->next;
    return connection;
}

static void *connection_sweep(void *unused)
{
    pthread_mutex_lock(&lock);
    while (sweeper_state != SWEEPER_ENDING) {
        struct connection *old = connection_unlink(clock_mono_ms());
        if (old != NULL) {
            pthread_mutex_unlock(&lock);
            connection_close(old);
            pthread_mutex_lock(&lock);
        } else if (kept != NULL) {
            struct timespec due = deadline_after(SWEEP_MS);
            pthread_cond_clockwait(&wake, &lock, CLOCK_MONOTONIC, &due);
        } else {
            sweeper_state = SWEEPER_IDLE;
            pthread_cond_wait(&wake, &lock);
        }
    }
    pthread_mutex_unlock(&lock);
    return unused;
}

void connection_keep(struct connection *connection)
{
    if (connection->end_ms == 0)
        connection->end_ms = clock_mono_ms() + REUSE_MS;
    pthread_mutex_lock(&lock);
    bool keeps = clock_mono_ms() < connection->end_ms &&
                 (sweeper_state != SWEEPER_NONE ||
                  pthread_create(&sweeper, NULL, connection_sweep, NULL) == 0);
    if (keeps) {
        connection->next = kept;
        kept = connection;
        if (sweeper_state == SWEEPER_IDLE)
            pthread_cond_signal(&wake);
        sweeper_state = SWEEPER_BUSY;
    }
    pthread_mutex_unlock(&lock);
    if (!keeps)
        connection_close(connection);
}

struct connection *connection_take(void)
{
    pthread_mutex_lock(&lock);
    struct connection *connection = connection_unlink(UINT64_MAX);
    pthread_mutex_unlock(&lock);
    return connection;
}

void connection_close_kept(void)
{
    pthread_mutex_lock(&lock);
    bool started = sweeper_state != SWEEPER_NONE;
    sweeper_state = SWEEPER_ENDING;
    pthread_cond_signal(&wake);
    pthread_mutex_unlock(&lock);
    if (started)
        pthread_join(sweeper, NULL);
    while (kept != NULL)
        connection_close(connection_take());
}
