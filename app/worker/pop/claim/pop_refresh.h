/* Refreshes the ready board, by asking PostgreSQL which partitions a group can claim. The requests
 * of a worker share a statement, and one such statement runs at a time. */
#ifndef WORKER_POP_REFRESH_H
#define WORKER_POP_REFRESH_H

#include "worker/pop/pop.h"

/* Also sets up POP_LINE_REFRESH. */
void pop_refresh_start(struct pop_engine *engine);

/* The pop lane has a free connection. */
void pop_refresh_lane_idle(struct pop_engine *engine);

/* Requests a refresh of a queue and group. from: as in struct board_turn. Its result wakes their
 * long polls. */
void pop_refresh_request(struct pop_engine *engine, struct slice queue, struct slice group,
                         struct board_key key, int64_t from);

/* Sends the requests, unless a refresh is running or no connection is free. */
void pop_refresh_send(struct pop_engine *engine);

/* Prepares the step POP_AWAIT_REFRESH, whose turn comes when all requests so far are answered.
 * False: they already are. */
[[nodiscard]] bool pop_refresh_await(struct pop_call *call);

/* A pause or a limit blocked a search that was sent at asked_us (clock_mono_us()). The board stops
 * serving the group, so that the end of any of its leases wakes its polls. */
void pop_refresh_close(struct worker *w, struct board_key key, uint64_t asked_us);

#endif
