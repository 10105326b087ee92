/* The pop routes. */
#include "worker/pop/pop_request.h"

#include "worker/admission/admission.h"
#include "worker/pop/pop_start.h"

static void pop_handle(const struct route_call *c, struct pop_params *p)
{
    WORKER_COUNT(c->w, pop_requests, 1);
    if (pop_params_from_query(c->w, c->r, p) && (!p->wait || admission_poll(c->r)))
        pop_start(c->w, c->r, p);
}

void pop_handle_queue(const struct route_call *c)
{
    pop_handle(c, &(struct pop_params){.queue = c->names[0]});
}

void pop_handle_partition(const struct route_call *c)
{
    pop_handle(
        c, &(struct pop_params){.pinned = true, .queue = c->names[0], .partition = c->names[1]});
}

void pop_handle_discovery(const struct route_call *c)
{
    pop_handle(c, &(struct pop_params){.discovery = true});
}
