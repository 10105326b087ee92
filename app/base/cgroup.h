/* The limits that control groups put on this process, in version 1 or 2. The limit of every visible
 * ancestor counts. Each is INT64_MAX where there is none, or where it cannot be read. */
#ifndef BASE_CGROUP_H
#define BASE_CGROUP_H

#include <stdint.h>

/* The CPU quota, rounded up to whole cores. */
int64_t cgroup_cores(void);

int64_t cgroup_memory_bytes(void);

#endif
