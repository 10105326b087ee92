/* A connection is reused only briefly. That saves most of the cost of quick jobs, meets no server's
 * idle timeout, and frees a server that serves one connection at a time. */
#include "ctl/work/connection.h"

#include "base/clock.h"
#include "base/err.h"
#include "base/version.h"
#include "ctl/work/deadline.h"

#include <linux/sockios.h>
#include <poll.h>
#include <pthread.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <unistd.h>

enum {
    CONNECT_TIMEOUT_S = 10,
    REUSE_MS = 200,
    SWEEP_MS = 50,
    RECEIVE_BYTES = 4096,
    SEND_BYTES = 16384
};

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t wake = PTHREAD_COND_INITIALIZER;
static struct connection *kept;
static pthread_t sweeper;
static enum { SWEEPER_NONE, SWEEPER_BUSY, SWEEPER_IDLE, SWEEPER_ENDING } sweeper_state;

/* libcurl asks for a second socket to resend a request, which may have crashed its handler. */
static curl_socket_t connection_open_socket(void *context, curlsocktype purpose,
                                            const struct curl_sockaddr *address)
{
    (void)purpose;
    struct connection *connection = context;
    if (connection->begun) {
        connection->dropped = true;
        return CURL_SOCKET_BAD;
    }
    connection->opened = true;
    return socket(address->family, address->socktype | SOCK_CLOEXEC, address->protocol);
}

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

static int connection_begin(void *context, const char *peer, const char *local, int peer_port,
                            int local_port)
{
    (void)peer, (void)local, (void)peer_port, (void)local_port;
    struct connection *connection = context;
    connection->dropped = connection->begun;
    connection->begun = true;
    return connection->dropped ? CURL_PREREQFUNC_ABORT : CURL_PREREQFUNC_OK;
}

struct connection *connection_open(const char *url, const char *authorities)
{
    struct connection *connection = mem_zalloc(sizeof *connection);
    CURL *curl = connection->curl = curl_easy_init();
    if (curl == NULL)
        die("out of memory");
    curl_easy_setopt(curl, CURLOPT_URL, url);
    curl_easy_setopt(curl, CURLOPT_PROXY, ""); /* it would answer for an unreachable URL */
    curl_easy_setopt(curl, CURLOPT_NOSIGNAL, 1L);
    curl_easy_setopt(curl, CURLOPT_USERAGENT, "queenctl/" QUEEN_VERSION);
    curl_easy_setopt(curl, CURLOPT_TCP_KEEPALIVE, 1L);
    curl_easy_setopt(curl, CURLOPT_BUFFERSIZE, (long)RECEIVE_BYTES);
    curl_easy_setopt(curl, CURLOPT_UPLOAD_BUFFERSIZE, (long)SEND_BYTES);
    curl_easy_setopt(curl, CURLOPT_ERRORBUFFER, connection->error);
    curl_easy_setopt(curl, CURLOPT_CONNECTTIMEOUT, (long)CONNECT_TIMEOUT_S);
    curl_easy_setopt(curl, CURLOPT_OPENSOCKETFUNCTION, connection_open_socket);
    curl_easy_setopt(curl, CURLOPT_OPENSOCKETDATA, connection);
    curl_easy_setopt(curl, CURLOPT_CLOSESOCKETFUNCTION, connection_close_socket);
    curl_easy_setopt(curl, CURLOPT_CLOSESOCKETDATA, connection);
    curl_easy_setopt(curl, CURLOPT_PREREQFUNCTION, connection_begin);
    curl_easy_setopt(curl, CURLOPT_PREREQDATA, connection);
    if (authorities != NULL)
        curl_easy_setopt(curl, CURLOPT_CAINFO, authorities);
    return connection;
}

CURLcode connection_perform(struct connection *connection)
{
    connection->opened = connection->begun = connection->dropped = connection->unread = false;
    CURLcode result = curl_easy_perform(connection->curl);
    if (connection->dropped || (result != CURLE_OK && *connection->error == '\0'))
        (void)snprintf(connection->error, sizeof connection->error, "%s",
                       connection->dropped ? "Empty reply from server"
                                           : curl_easy_strerror(result));
    return connection->dropped ? CURLE_GOT_NOTHING : result;
}

void connection_close(struct connection *connection)
{
    if (connection != NULL)
        curl_easy_cleanup(connection->curl);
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
