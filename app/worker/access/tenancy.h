/* Decides a request's scope from its token and its headers X-Queen-Tenant and X-Queen-Scope. */
#ifndef WORKER_TENANCY_H
#define WORKER_TENANCY_H

#include "worker/core/route_call.h"

/* What a route's handler keeps apart. Grants cover only the routes that say so here. */
enum reach {
    ALL_TENANTS, /* nothing: with tenancy on, only an operator who acts for no tenant may call it */
    BY_QUEUE,    /* honours the tenant and the queues claim */
    BY_TENANT,   /* honours the tenant; a token with a queues claim is refused */
    NO_DATA,     /* shows and changes nothing of any tenant */
    FOR_ANYONE,  /* the same, and a token's grants do not refuse it */
    BY_GRANT,    /* honours the tenant, and checks all that it touches with scope_check() */
    BY_QUEUE_OR_FILTER,  /* BY_QUEUE, but a consumer may set the filter of the group in the path */
    BY_QUEUE_FOR_WORKER, /* BY_QUEUE, with the scope text of BY_GRANT, which is in a worker's key */
};

/* The tenant that a request acts for, as far as its head tells. tenancy_admit() may still refuse
 * the request. */
struct uuid tenancy_tenant(const struct route_call *c);

/* Whether the caller may use the routes that span tenants, which show hosts and processes. */
bool tenancy_sees_hosts(const struct route_call *c);

/* Attaches the scope to the request. False: refused and answered. */
[[nodiscard]] bool tenancy_admit(const struct route_call *c, enum reach reach);

/* GET /api/v1/whoami: the role and scope that the request was admitted with. */
void tenancy_handle_whoami(const struct route_call *c);

#endif
