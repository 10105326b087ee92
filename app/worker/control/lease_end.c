#include "worker/control/lease_end.h"

void lease_handle_end(const struct route_call *c)
{
    request_answer_error(c->r, 501, "Not Implemented");
}
