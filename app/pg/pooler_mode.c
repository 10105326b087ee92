/* Probes a pooler's mode with blocking statements. */
#include "pg/pooler_mode.h"

#include "pg/pooler.h"
#include "pg/sql.h"

static bool backend_read(PGconn *pg, int64_t *backend, struct err *err)
{
    return sql_number(pg, "select pg_backend_pid()", backend, err);
}

/* Each probe connects anew, because an address may lead to several pools, and only a client of the
 * same pool can get our session. A failure proves nothing: a pool that shares its sessions is also
 * full while other clients' transactions hold them. */
static bool other_backend_read(const struct settings *settings, int64_t *backend, struct err *err)
{
    PGconn *other = sql_connect(settings, false, err);
    bool done = other != NULL && backend_read(other, backend, err);
    PQfinish(other);
    return done || err_prefix(err, "a second connection failed, so the pooler's mode is unknown. "
                                   "Enlarge the pool, or set QUEEN_DATABASE_URL to the server "
                                   "itself");
}

bool pooler_mode_find(PGconn *pg, const struct settings *settings, enum pooler_mode *found,
                      struct err *err)
{
    int64_t first, now;
    if (!backend_read(pg, &first, err))
        return false;
    *found = first == PQbackendPID(pg) ? POOLER_NONE : POOLER_KEEPS;
    for (unsigned sent = 1; sent <= POOLER_PROBES && *found == POOLER_KEEPS; sent++) {
        bool on_other = sent % POOLER_ROUND == 0;
        if (!(on_other ? other_backend_read(settings, &now, err) : backend_read(pg, &now, err)))
            return false;
        if (on_other ? now == first : now != first)
            *found = POOLER_SHARES;
    }
    return true;
}
