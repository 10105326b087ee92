/* Shows the answers of the job routes to people. */
#ifndef CTL_REMOTE_JOB_PRINT_H
#define CTL_REMOTE_JOB_PRINT_H

#include "wire/json.h"

/* A listing: the counts by state on stderr, and a table of the jobs. */
void job_print_page(struct arena *arena, struct json_value page);

/* One job, with its state in each group, or only in the group that was asked for. */
void job_print_details(struct arena *arena, struct json_value job, bool each_group);

#endif
