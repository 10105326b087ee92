/* Finds the conditions of a configure call that are not its option `where` (wire/stray.h). They are
 * harmless unless the queue is a reader, which only SQL knows. */
#ifndef WORKER_READER_STRAYS_H
#define WORKER_READER_STRAYS_H

#include "fcgi/request.h"

/* The argument p_strays of guarded_configure_v1, in the request's arena. */
struct slice reader_strays_list(struct request *r);

#endif
