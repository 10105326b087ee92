/* Stream processing (contract 2, section 7): queries, state, cycles. */
#ifndef WORKER_STREAMS_H
#define WORKER_STREAMS_H

#include "wire/json_field.h"
#include "worker/core/route_call.h"

/* Most state operations, sink messages, or keys of one call; most rows that a state read answers.
 */
enum { STREAMS_MAX_ELEMENTS = 100000 };
/* Bytes of a state key: what fits into an index row. */
enum { STREAMS_KEY_BYTES = 2048 };

void streams_handle_register(const struct route_call *c);
void streams_handle_state_get(const struct route_call *c);
void streams_handle_state_partitions(const struct route_call *c);
void streams_handle_claim(const struct route_call *c);
void streams_handle_cycle(const struct route_call *c);

/* The key of a piece of state: a string without NUL, at most STREAMS_KEY_BYTES. */
[[nodiscard]] bool streams_key(struct json_value v, struct arena *arena, struct slice *out,
                               struct err *err);

/* json_field_body() with the error texts that stream clients know. */
[[nodiscard]] bool streams_read_body(struct request *r, const struct json_field *fields,
                                     size_t count, struct err *err);

#endif
