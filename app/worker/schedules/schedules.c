#include "worker/schedules/schedules.h"

void schedules_handle_put(const struct route_call *c)
{
    request_answer_error(c->r, 501, "Not Implemented");
}

void schedules_handle_get(const struct route_call *c)
{
    request_answer_error(c->r, 501, "Not Implemented");
}

void schedules_handle_delete(const struct route_call *c)
{
    request_answer_error(c->r, 501, "Not Implemented");
}

void schedules_handle_list(const struct route_call *c)
{
    request_answer_error(c->r, 501, "Not Implemented");
}

void schedules_handle_list_queue(const struct route_call *c)
{
    request_answer_error(c->r, 501, "Not Implemented");
}
