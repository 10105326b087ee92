/* How many workers a host runs when QUEEN_WORKERS is not set, and what they ask of PostgreSQL. */
#ifndef BASE_SIZING_H
#define BASE_SIZING_H

#include "base/settings.h"

/* Half the cores, and at most half the worker slots: a reload runs old and new workers together.
 * deploy/front-end.sh sizes nginx by the same rule. */
int64_t sizing_default_workers(const struct settings *s);

/* The default, if it fits into `room` database connections. Otherwise as many workers as fit
 * during a reload, and at least one. */
int64_t sizing_workers_within(const struct settings *s, int64_t room);

/* Database connections of a host with this many workers, its flusher and keeper included. */
int64_t sizing_host_connections(const struct settings *s, int64_t workers);

#endif
