/* What carries out jobs: a URL or a command. All slots call it at the same time. */
#ifndef CTL_WORK_HANDLER_H
#define CTL_WORK_HANDLER_H

#include "ctl/work/job.h"

struct handler {
    /* Returns when the job has its outcome, or within a few seconds after it was cancelled. */
    void (*run)(const struct handler *handler, struct job *job);
    /* Whether a job could probably start, found out without one. */
    bool (*probe)(const struct handler *handler, struct err *err);
    int64_t timeout_s; /* of one job; 0 = none */
    bool keeps_result;
};

#endif
