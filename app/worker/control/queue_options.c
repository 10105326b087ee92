#include "worker/control/queue_options.h"

void queue_options_handle(const struct route_call *c)
{
    request_answer_error(c->r, 501, "Not Implemented");
}
