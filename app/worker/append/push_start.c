/* Starts the parts of the library that all calls of a worker share. */
#include "worker/append/push_steps.h"

bool push_start(struct worker *w, struct err *err)
{
    push_dispatch_start(w);
    push_whole_start(w);
    return push_spool_start(w, err);
}
