/* Keeps the ready board filled, by asking PostgreSQL which partitions can be claimed. */
#ifndef WORKER_POP_REFRESH_H
#define WORKER_POP_REFRESH_H

#include "worker/pop/pop.h"

void pop_refresh_start(struct pop_engine *engine);
void pop_refresh_lane_idle(struct pop_engine *engine);

/* Notes a question about a queue and group. from: as in struct board_turn. */
void pop_refresh_ask(struct pop_engine *engine, struct slice queue, struct slice group,
                     struct board_key key, int64_t from);

/* Sends the noted questions, if none is on its way and a connection is free. */
void pop_refresh_send(struct pop_engine *engine);

/* Holds the call until the questions so far are answered. False: there are none. */
MUST_CHECK bool pop_refresh_await(struct pop_call *call);

/* A pause or a limit blocked a search that was sent at asked_us (clock_mono_us()). The board stops
 * serving the group, so that the end of any of its leases wakes its polls. */
void pop_refresh_close(struct worker *w, struct board_key key, uint64_t asked_us);

#endif
