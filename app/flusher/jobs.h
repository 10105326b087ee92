/* The statement that completes the jobs of a batch. Its result is that of log_ack_completed_v1. */
#ifndef FLUSHER_JOBS_H
#define FLUSHER_JOBS_H

#include "flusher/fold.h"
#include "pg/lane.h"

extern const struct pg_statement jobs_statement;

void jobs_bind(struct fold_row *const *rows, size_t count, struct pg_params *params);

#endif
