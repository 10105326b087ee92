/* How queenctl jobs progress finds the broker of the worker that has started it. */
#ifndef CTL_REMOTE_JOB_PROGRESS_H
#define CTL_REMOTE_JOB_PROGRESS_H

#include "ctl/remote/options.h"

/* The worker's options. As QUEENCTL_*, they would redirect a command's other calls too. */
#define PROGRESS_URL_VARIABLE    "QUEEN_JOB_BROKER_URL"
#define PROGRESS_TENANT_VARIABLE "QUEEN_JOB_BROKER_TENANT"
#define PROGRESS_CACERT_VARIABLE "QUEEN_JOB_BROKER_CACERT"

/* Takes the options that were not given from those variables. */
void job_progress_inherit(struct options *options);

#endif
