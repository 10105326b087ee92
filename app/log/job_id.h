/* The partitionId of a job. A job partition has a version 8 UUID whose last 48 bits are zero, and
 * each job in it has that id with its offset, plus one, in those bits. sql/functions/job_ids has
 * the same rules. */
#ifndef LOG_JOB_ID_H
#define LOG_JOB_ID_H

#include "base/uuid.h"

/* The id of the job at an offset. partition: the id of its partition, or of another job in it. */
struct uuid job_id_make(const struct uuid *partition, int64_t offset);

/* The partitionId that clients know the message at an offset of any partition by. */
struct uuid job_id_of_message(const struct uuid *partition, int64_t offset);

/* Whether it is the id of a job partition, or of a job in one. */
bool job_id_is(const struct uuid *id);

/* The offset in the id of a job; -1 for the id of any partition. */
int64_t job_id_offset(const struct uuid *id);

/* The stored partition that a client's partitionId means. Only the id of a job differs from it. */
struct uuid job_id_partition(const struct uuid *id);

/* A job's offset with the start of its transaction id's hash, as a worker tells the flusher. */
struct job_mark {
    int64_t offset;
    uint8_t hash[8];
};

#endif
