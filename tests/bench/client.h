/* A keep-alive HTTP/1.1 client: one request at a time on a connection. */
#ifndef BENCH_CLIENT_H
#define BENCH_CLIENT_H

#include "connection.h"

struct client {
    struct connection connection;
    bool busy;
    bool polls;          /* the owner sets it for a POST that only waits for messages */
    bool writing;        /* the request under way is neither that nor a GET */
    bool retry_after;    /* the answer is a 429 with that header */
    uint64_t started_us; /* when the request was due (open loop) or sent */
    /* The whole answer is there; body is valid during the call. status 0: the connection broke. */
    void (*answered)(struct client *c, int status, struct slice body);
    void *owner;
    const char *content_headers; /* the lines that describe a body; at first those of JSON */
};

/* The bearer token, the tenant and other header lines that all clients send; NULL = none. */
void client_set_caller(const char *token, const char *tenant, const char *headers);

void client_init(struct client *c, struct loop *loop, const struct sockaddr_in *address,
                 void (*answered)(struct client *, int, struct slice), void *owner);
/* Sends a request; the answer comes to answered(). body may be empty. due_us: the time the latency
 * counts from; 0 = now. */
void client_send(struct client *c, const char *method, struct slice target, struct slice body,
                 uint64_t due_us);
/* The same with a body that is in a file. */
void client_send_file(struct client *c, const char *method, struct slice target,
                      struct file_range body, uint64_t due_us);
/* Gives up the request and closes the connection; answered() is not called. */
void client_abandon(struct client *c);
/* Runs the loop until no client is writing, so that the server stores nothing after the run. */
void client_finish_writes(struct loop *loop);

#endif
