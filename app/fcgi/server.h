/* The FastCGI side of a worker: acceptor thread, kept connections, reader and writer pool, orderly
 * stop. Built on libfcgi; what each of its calls blocks on decides which thread may make it
 * (see fcgi/README.md). */
#ifndef FCGI_SERVER_H
#define FCGI_SERVER_H

#include "fcgi/request.h"

struct fcgi_server;

struct fcgi_server_config {
    int listen_fd; /* from spawn-fcgi or systemd: 0 */
    int io_threads;
    size_t max_body_bytes;  /* larger: answered 413 without reading */
    size_t max_connections; /* accepting pauses above it */
    size_t max_body_memory; /* bytes of bodies held at a time; beyond it requests wait unread ... */
    uint64_t body_patience_ms; /* ... so long, and are answered 429 */
    /* A request whose body is unread and holds no memory yet. Called in the loop's thread; ends, at
     * once or later, in request_admit() or request_refuse(). NULL admits every request. */
    void (*screen)(struct request *r, void *owner);
    /* A complete request. Called in the loop's thread; ends in exactly one request_answer(). */
    void (*handle)(struct request *r, void *owner);
    /* Every answer, for counters and logs, while the request can still be read. May be NULL. */
    void (*answered)(struct request *r, int status, struct slice body, void *owner);
    /* The end of every request, answered or not, before its memory goes. May be NULL. */
    void (*ended)(struct request *r, void *owner);
    /* Called once when, after fcgi_server_stop(), the last request was answered. */
    void (*drained)(void *owner);
    void *owner;
};

[[nodiscard]] bool fcgi_server_start(struct loop *loop, const struct fcgi_server_config *config,
                                     struct fcgi_server **out, struct err *err);

/* Stops accepting and lets open requests finish; then drained(). nginx may be writing a request
 * into an idle connection at any moment, so it is made to close them itself. */
void fcgi_server_retire(struct fcgi_server *server);

/* Has nginx close the next `count` connections that have been answered, so that it opens others.
 * Until the next call with 0, this server accepts only those that no other worker takes. */
void fcgi_server_shed(struct fcgi_server *server, size_t count);

/* Whether it has been retired or stopped. */
bool fcgi_server_is_leaving(const struct fcgi_server *server);

/* The same as fcgi_server_retire(), but refuses requests that wait for memory. It may follow that
 * call. The application answers its parked requests itself. */
void fcgi_server_stop(struct fcgi_server *server);
void fcgi_server_free(struct fcgi_server *server);

size_t fcgi_server_connections(const struct fcgi_server *server);

struct fcgi_connection {
    struct request *request; /* NULL if it is idle or transferring */
    bool is_transferring;    /* a large body or answer is on its way */
    bool waits_for_memory;
    long includes_version; /* of its latest request */
};

/* Calls visit() for each connection. It must not answer a request. */
void fcgi_server_visit(struct fcgi_server *server,
                       void (*visit)(const struct fcgi_connection *connection, void *context),
                       void *context);

/* Bytes of the answers that wait for nginx to take them. */
size_t fcgi_server_answer_bytes(const struct fcgi_server *server);

#endif
