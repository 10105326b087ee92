/* Shows the answers of the job routes to people. */
#ifndef CTL_REMOTE_JOB_PRINT_H
#define CTL_REMOTE_JOB_PRINT_H

#include "wire/json.h"

/* A listing: the counts by state on stderr, and a table of the jobs. */
void job_print_page(struct arena *arena, struct json_value page, bool one_partition);

/* What all groups share of one job. */
void job_print_message(struct arena *arena, struct json_value job);

/* Its state in one group, with the progress, result and history that `status` has. */
void job_print_state(struct arena *arena, struct json_value status);

#endif
