/* Finds the line of a handler's output that names an exception. */
#ifndef CTL_WORK_EXCEPTION_H
#define CTL_WORK_EXCEPTION_H

#include "base/slice.h"

/* The last such line, or an empty slice. It points into the output. */
struct slice exception_find(struct slice output);

#endif
