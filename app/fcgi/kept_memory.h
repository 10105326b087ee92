/* Each tenant's part of the server's memory, and what requests keep of it while they wait. It is
 * implemented in body_memory.c. A tenant is known by a hash. */
#ifndef FCGI_KEPT_MEMORY_H
#define FCGI_KEPT_MEMORY_H

#include "fcgi/server.h"

/* Zero if nothing is counted. */
struct kept_memory {
    struct fcgi_server *server;
    uint64_t tenant;
    size_t bytes;
};

/* Before request_admit(): whose share the body counts against. */
void request_set_tenant(struct request *r, uint64_t tenant);

/* Counts the bytes until kept_memory_release(). False: they exceed the tenant's share. */
[[nodiscard]] bool kept_memory_take(struct fcgi_server *server, uint64_t tenant, size_t bytes,
                                    struct kept_memory *out);
void kept_memory_release(struct kept_memory *kept);

/* Bytes of bodies and of all that is kept. */
size_t fcgi_server_memory_bytes(const struct fcgi_server *server);
/* Whether a request has found no room within the last minute. */
bool fcgi_server_memory_is_short(const struct fcgi_server *server);

#endif
