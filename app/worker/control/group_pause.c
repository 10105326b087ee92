#include "worker/control/group_pause.h"

void group_handle_pause(const struct route_call *c)
{
    request_answer_error(c->r, 501, "Not Implemented");
}

void group_handle_resume(const struct route_call *c)
{
    request_answer_error(c->r, 501, "Not Implemented");
}
