/* The routes under /api/v1/jobs, whose rules are in sql/functions/job_admin/README.md, and the
 * report of all job queues. */
#ifndef WORKER_JOBS_H
#define WORKER_JOBS_H

#include "worker/core/route_call.h"

void jobs_handle_list(const struct route_call *c);
void jobs_handle_overview(const struct route_call *c);
void jobs_handle_bulk(const struct route_call *c);
void job_handle_get(const struct route_call *c);
void job_handle_cancel(const struct route_call *c);
void job_handle_move(const struct route_call *c);
void job_handle_progress(const struct route_call *c);
void job_handle_run(const struct route_call *c);

#endif
