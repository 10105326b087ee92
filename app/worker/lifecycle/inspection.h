/* A look at all connections once a second, so that a request itself needs no timer. It finds slow
 * requests, stale nginx includes, and whether the worker is idle. */
#ifndef WORKER_INSPECTION_H
#define WORKER_INSPECTION_H

#include "worker/core/worker.h"

/* Logs its findings and sets their gauges. Returns whether a request is open, other than a health
 * check or a scrape. */
bool inspection_run(struct worker *w);

#endif
