/* Looks up host names without blocking, and remembers the answers. Private to app/pg. */
#ifndef PG_RESOLVER_H
#define PG_RESOLVER_H

#include "base/err.h"

enum { RESOLVER_ADDRESS_SIZE = 64 };

enum resolver_status { RESOLVER_FOUND, RESOLVER_PENDING, RESOLVER_FAILED };

/* Gives address number `index` of the name, modulo their count. Call it again while it is pending.
 * An old answer is renewed first, but stands in while the name server is silent or failing. */
[[nodiscard]] enum resolver_status resolver_address(const char *name, unsigned index,
                                                    char address[RESOLVER_ADDRESS_SIZE],
                                                    struct err *err);

/* How many addresses the name had at its last answer; 0 without one. */
unsigned resolver_count(const char *name);

#endif
