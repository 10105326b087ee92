/* The long polls of each tenant, counted over all workers of the host. A tenant is known by a hash.
 * When the table has no room for a tenant, its poll is refused. */
#ifndef SHM_TENANT_LIMITS_H
#define SHM_TENANT_LIMITS_H

#include "shm/slots.h"

/* False: the tenant has `limit` polls. Those of a worker that died end when its slot is swept. */
[[nodiscard]] bool tenant_add_poll(const struct slot *slot, uint64_t tenant, uint64_t limit);
void tenant_remove_poll(const struct slot *slot, uint64_t tenant);

#endif
