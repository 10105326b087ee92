/* Gives job_complete_v1 one element for each job of each ack. */
#include "flusher/jobs.h"

#include "log/job_id.h"

#include <stdlib.h>

const struct pg_statement jobs_statement = {
    .name = "job_complete",
    .sql = "select ordinal, true, queue from queen.job_complete_v1($1, $2, $3, $4, $5, $6, $7)",
    .param_count = 7,
    .types = {PG_INT4_ARRAY, PG_UUID_ARRAY, PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_TEXT_ARRAY,
              PG_INT8_ARRAY, PG_BYTEA_ARRAY}};

struct job {
    int32_t ordinal;
    const struct fold_row *row;
    struct uuid partition_id;
    char lease[UUID_TEXT_SIZE];
    struct job_mark mark;
};

void jobs_bind(struct fold_row *const *rows, size_t count, struct pg_params *params)
{
    size_t total = 0;
    for (size_t i = 0; i < count; i++)
        total += rows[i]->hashes.n / sizeof(struct job_mark);
    struct job *jobs = mem_alloc(total * sizeof *jobs), *next = jobs;
    for (size_t i = 0; i < count; i++) {
        struct job job = {.ordinal = (int32_t)i + 1,
                          .row = rows[i],
                          .partition_id = job_id_partition(&rows[i]->partition_id)};
        uuid_format(&rows[i]->lease_id, job.lease);
        for (size_t at = 0; at < rows[i]->hashes.n; at += sizeof job.mark) {
            memcpy(&job.mark, rows[i]->hashes.p + at, sizeof job.mark);
            *next++ = job;
        }
    }
    PG_ARRAY(params, PG_INT4, total, jobs[i].ordinal);
    PG_ARRAY(params, PG_UUID, total, &jobs[i].partition_id);
    PG_ARRAY(params, PG_TEXT, total, jobs[i].row->group);
    PG_ARRAY(params, PG_TEXT, total, (struct slice){jobs[i].lease, UUID_TEXT_SIZE});
    PG_ARRAY(params, PG_TEXT, total, jobs[i].row->scope);
    PG_ARRAY(params, PG_INT8, total, jobs[i].mark.offset);
    PG_ARRAY(params, PG_BYTEA, total,
             (struct slice){(const char *)jobs[i].mark.hash, sizeof jobs[i].mark.hash});
    free(jobs);
}
