/* Counts this worker's long polls by queue and group, for the reports that show them. */
#ifndef WORKER_PARKED_H
#define WORKER_PARKED_H

#include "worker/core/worker.h"

/* Call it once, after the pop engine and the lanes exist. It runs until the process ends. */
void parked_start(struct worker *w);

#endif
