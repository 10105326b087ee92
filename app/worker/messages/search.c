#include "worker/messages/search.h"

void search_handle(const struct route_call *c)
{
    request_answer_error(c->r, 501, "Not Implemented");
}
