/* What a handler learns about a job besides its payload, as HTTP headers or as variables. */
#ifndef CTL_WORK_ATTRIBUTES_H
#define CTL_WORK_ATTRIBUTES_H

#include "ctl/work/job.h"

#define ATTRIBUTE_VARIABLE_PREFIX "QUEEN_JOB_"

enum attribute_form {
    ATTRIBUTE_HEADER,   /* "Queen-Job-Trace-Id: value", as libcurl takes it */
    ATTRIBUTE_VARIABLE, /* "QUEEN_JOB_TRACE_ID=value" */
};

/* Appends a `char *` for each attribute. The strings are in the job's arena. */
void attributes_list(struct job *job, enum attribute_form form, struct buf *list);

#endif
