/* The probes of pooler.h, for the programs without an event loop. Only a connection that keeps its
 * server session may change that session's settings. */
#ifndef PG_POOLER_MODE_H
#define PG_POOLER_MODE_H

#include "base/err.h"
#include "base/settings.h"

#include <libpq-fe.h>

enum pooler_mode {
    POOLER_NONE,
    POOLER_KEEPS, /* a session pool, or a proxy that gives out its own cancel keys */
    POOLER_SHARES,
};

/* pg must be outside a transaction. Behind a pooler, it fails without a second connection. */
[[nodiscard]] bool pooler_mode_find(PGconn *pg, const struct settings *settings,
                                    enum pooler_mode *found, struct err *err);

#endif
