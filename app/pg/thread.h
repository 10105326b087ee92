/* Threads for library calls that block. Private to app/pg. */
#ifndef PG_THREAD_H
#define PG_THREAD_H

#include "base/err.h"

/* Starts a detached thread that takes no signals: they are for the thread that runs the loop. */
[[nodiscard]] bool thread_start(void *(*run)(void *), void *arg);

#endif
