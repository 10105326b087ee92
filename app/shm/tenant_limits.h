/* The optional limits of each tenant, counted over all workers of the host. A tenant is known by a
 * hash. When the table has no room for a tenant, its request is refused. */
#ifndef SHM_TENANT_LIMITS_H
#define SHM_TENANT_LIMITS_H

#include "shm/slots.h"

/* False: over the rate. A tenant that was idle may send a second's worth at once. */
[[nodiscard]] bool tenant_take_request(struct shm *shm, uint64_t tenant, uint64_t per_second,
                                       uint64_t now_us);

/* False: the tenant has `limit` polls. Those of a worker that died end when its slot is swept. */
[[nodiscard]] bool tenant_add_poll(const struct slot *slot, uint64_t tenant, uint64_t limit);
void tenant_remove_poll(const struct slot *slot, uint64_t tenant);

#endif
