/* Reads of the log that take no lease and move no cursor. */
#ifndef WORKER_FETCH_H
#define WORKER_FETCH_H

#include "wire/json_field.h"
#include "worker/core/route_call.h"

enum { FETCH_MAX_ENTRIES = 1024 };

void fetch_handle(const struct route_call *c);
void fetch_handle_offsets(const struct route_call *c);
void fetch_handle_changed(const struct route_call *c);

struct fetch_source {
    struct slice queue; /* a stored name */
    struct slice partition;
};

/* Reads an entry's queue and partition. Returns 0, or the HTTP status with err.
 * whole_queue: the route reports on all partitions. */
[[nodiscard]] int fetch_read_source(struct request *r, struct json_value queue,
                                    struct json_value partition, bool whole_queue,
                                    struct fetch_source *out, struct err *err);

#endif
