/* The UUID of a tenant that an identity provider knows by another kind of id. */
#ifndef AUTH_TENANT_ID_H
#define AUTH_TENANT_ID_H

#include "base/uuid.h"

/* A name that is a UUID stands for itself. Any other gives a version 5 UUID (RFC 9562). */
struct uuid tenant_id_of(struct slice name);

#endif
