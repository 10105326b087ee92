/* Puts an offset into a partition's id, and takes it out again. */
#include "log/job_id.h"

enum { VERSION_BYTE = 6, JOB_VERSION = 8, OFFSET_BYTE = 10 };

struct uuid job_id_make(const struct uuid *partition, int64_t offset)
{
    struct uuid id = *partition;
    uint64_t number = (uint64_t)(offset + 1);
    for (size_t at = sizeof id.bytes; at > OFFSET_BYTE; number >>= 8)
        id.bytes[--at] = (uint8_t)number;
    return id;
}

bool job_id_is(const struct uuid *id)
{
    return id->bytes[VERSION_BYTE] >> 4 == JOB_VERSION;
}

struct uuid job_id_of_message(const struct uuid *partition, int64_t offset)
{
    return job_id_is(partition) ? job_id_make(partition, offset) : *partition;
}

int64_t job_id_offset(const struct uuid *id)
{
    int64_t number = 0;
    if (!job_id_is(id))
        return -1;
    for (size_t at = OFFSET_BYTE; at < sizeof id->bytes; at++)
        number = number << 8 | id->bytes[at];
    return number - 1;
}

struct uuid job_id_partition(const struct uuid *id)
{
    return job_id_offset(id) < 0 ? *id : job_id_make(id, -1);
}
