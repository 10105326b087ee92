/* Derives tenant ids with libuuid. */
#include "auth/tenant_id.h"

#include <uuid/uuid.h>

/* cd72ce94-8d67-442c-85f6-af26c50efea7. Stored data depends on it, so it must never change. */
static const uuid_t tenant_namespace = {0xcd, 0x72, 0xce, 0x94, 0x8d, 0x67, 0x44, 0x2c,
                                        0x85, 0xf6, 0xaf, 0x26, 0xc5, 0x0e, 0xfe, 0xa7};

struct uuid tenant_id_of(struct slice name)
{
    struct uuid id;
    if (!uuid_read(name, &id))
        uuid_generate_sha1(id.bytes, tenant_namespace, name.p, name.n);
    return id;
}
