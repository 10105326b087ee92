/* The maintenance switches and the figures of the push spool, for answers. */
#ifndef WORKER_MAINTENANCE_H
#define WORKER_MAINTENANCE_H

#include "shm/maintenance.h"
#include "worker/core/route_call.h"

/* What lies in the spool of this host, as the keeper saw it last (a fifth of a second ago). */
struct maintenance_buffers {
    uint64_t pending; /* messages */
    uint64_t pending_bytes;
    uint64_t failed_files; /* put aside: refused by PostgreSQL for good, or damaged */
    uint64_t failed_bytes;
    bool healthy; /* no worker's last write to the spool failed */
};
void maintenance_buffers(struct worker *w, struct maintenance_buffers *out);

void maintenance_handle_get(const struct route_call *c);
void maintenance_handle_set(const struct route_call *c);
void maintenance_handle_pop_get(const struct route_call *c);
void maintenance_handle_pop_set(const struct route_call *c);

#endif
