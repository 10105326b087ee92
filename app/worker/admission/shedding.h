/* Has the bundled nginx refuse a flood itself, before it reads the bodies or asks a worker.
 *
 * nginx gives each write the name of its line, made of route, size and credentials. When most
 * workers have found that line full, one creates two files of that name:
 *   full     nginx refuses the line's requests, until the current tenth of a second ends
 *   flooded  nginx accepts only a few large bodies of the line at a time, until a second has passed
 *            without a full line. Otherwise it would take in hundreds before one reaches a worker.
 * The names include the time, so those of a killed worker expire. The files in nginx/ have the
 * other half. */
#ifndef WORKER_SHEDDING_H
#define WORKER_SHEDDING_H

#include "worker/core/worker.h"

struct shedding *shedding_new(struct worker *w);

/* The request has found its line full. */
void shedding_note(struct shedding *shedding, const struct request *r);

#endif
