/* The end of a wait, in the form that POSIX threads take. */
#ifndef CTL_WORK_DEADLINE_H
#define CTL_WORK_DEADLINE_H

#include "base/clock.h"

#include <time.h>

static constexpr int SECOND_MS = 1000;

/* A time that clock_mono_ms() does not reach. */
#define NEVER UINT64_MAX

/* On CLOCK_MONOTONIC. */
static inline struct timespec deadline_after(int64_t ms)
{
    enum { MILLISECOND_NS = 1000000 };
    int64_t at_ms = (int64_t)clock_mono_ms() + ms;
    return (struct timespec){at_ms / SECOND_MS, at_ms % SECOND_MS * MILLISECOND_NS};
}

#endif
