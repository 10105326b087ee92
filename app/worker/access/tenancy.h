/* Decides a request's scope from its token and its X-Queen-Tenant header. */
#ifndef WORKER_TENANCY_H
#define WORKER_TENANCY_H

#include "worker/core/route_call.h"

/* What a route's handler keeps apart. These are flags of the route table. A route with none of them
 * spans tenants, and only an operator who acts for no tenant may call it when tenancy is on. */
enum reach {
    BY_QUEUE = 0x100,  /* honours the tenant and the queues claim */
    BY_TENANT = 0x200, /* honours the tenant; a token with a queues claim is refused */
    NO_DATA = 0x400,   /* shows and changes nothing of any tenant */
};

/* The tenant that a request acts for, as far as its head tells. tenancy_admit() may still refuse
 * the request. */
struct uuid tenancy_tenant(const struct route_call *c);

/* Whether the caller may use the routes that span tenants, which show hosts and processes. */
bool tenancy_sees_hosts(const struct route_call *c);

/* Attaches the scope to the request. False: refused and answered. */
MUST_CHECK bool tenancy_admit(const struct route_call *c, unsigned route_flags);

/* GET /api/v1/whoami: the role and scope that the request was admitted with. */
void tenancy_handle_whoami(const struct route_call *c);

#endif
