/* The kinds of request that a flood sends. Their bodies are built before it starts. */
#ifndef BENCH_FLOOD_LOAD_H
#define BENCH_FLOOD_LOAD_H

#include "bench.h"

struct flood_load;

/* The load that --load names; the program ends if there is none. */
struct flood_load *flood_load_new(struct bench *b);
/* Sends the request with this number. */
void flood_load_send(const struct flood_load *load, struct client *client, uint64_t number,
                     uint64_t due_us);
/* Whether the answer says that the work was done; if not, it has been counted as failed. */
bool flood_load_served(const struct flood_load *load, int status, struct slice answer);

#endif
