/* The line that tells what became of a job. */
#ifndef CTL_WORK_REPORT_H
#define CTL_WORK_REPORT_H

#include "ctl/work/job.h"

struct report {
    const char *queue; /* NULL if the worker has only one */
    uint64_t duration_ms;
    bool cancelled;
    bool dead;             /* the job became a dead letter */
    const char *ack_error; /* why the broker did not confirm the outcome, or NULL */
};

/* JSON goes to standard output, and text to standard error. */
void report_job(struct job *job, const struct report *report, bool json);

/* A line about the worker itself, on standard error. */
void report_note(const char *format, ...) PRINTF_LIKE(1, 2);

#endif
