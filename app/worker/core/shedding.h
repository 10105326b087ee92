/* Has the bundled nginx refuse a flood itself, before it reads the bodies or asks a worker.
 *
 * nginx gives each write the name of its line, made of route, size and credentials. When most
 * workers have found that line full, one creates a file of that name and of the current tenth of a
 * second. nginx refuses while the file exists and the tenth lasts, so a killed worker leaves no
 * refusal in force. The files in nginx/ have the other half. */
#ifndef WORKER_SHEDDING_H
#define WORKER_SHEDDING_H

#include "worker/core/worker.h"

struct shedding *shedding_new(struct worker *w);

/* The request has found its line full. */
void shedding_note(struct shedding *shedding, const struct request *r);

#endif
