/* The check of maxSize for waiting requests. Private. */
#ifndef WORKER_PUSH_ROOM_H
#define WORKER_PUSH_ROOM_H

#include "worker/append/push_limit.h"

/* The statement that says which of many requests do not fit now. It takes no lock. */
extern const struct pg_statement push_room_look;
void push_room_look_bind(const struct push_demand *const *demands, size_t count,
                         struct pg_params *params);

/* Reads a row of its result, and returns the number of the request. The rows ascend by it. */
size_t push_room_look_read(const PGresult *r, int row, struct push_refusal *refusal);

#endif
