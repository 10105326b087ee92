/* Metrics: once a minute what this instance counted goes to the time series, and the queues are
 * measured (one host at a time); a few times a minute the rates of the last seconds go to shared
 * memory. */
#ifndef KEEPER_METRICS_H
#define KEEPER_METRICS_H

#include "keeper/keeper.h"

struct metrics;

struct metrics *metrics_new(struct keeper *keeper);
/* Adds the two parameters that name this host in its reports. */
void metrics_bind_host(const struct metrics *metrics, struct pg_params *params);
/* Before the lane is freed: writes what was counted since the last minute, as the counters go away
 * with the instance. Runs the loop for that, two seconds at most. */
void metrics_finish(struct metrics *metrics);
/* After the lane is gone. */
void metrics_free(struct metrics *metrics);

#endif
