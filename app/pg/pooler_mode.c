/* Probes a pooler's mode with blocking statements. */
#include "pg/pooler_mode.h"

#include "pg/limit.h"
#include "pg/pooler.h"
#include "pg/sql.h"

#include <string.h>

static bool backend_read(PGconn *pg, int64_t *backend, struct err *err)
{
    return sql_number(pg, "select pg_backend_pid()", backend, err);
}

/* `backend` is the one that pg had at first. Without `other`, only pg is probed. */
static bool probes_run(PGconn *pg, int64_t backend, PGconn *other, enum pooler_mode *found,
                       struct err *err)
{
    int64_t others_backend = 0, now;
    if (other != NULL && !backend_read(other, &others_backend, err))
        return false;
    *found = others_backend == backend ? POOLER_SHARES : POOLER_KEEPS;
    for (unsigned sent = 1; sent <= POOLER_PROBES && *found == POOLER_KEEPS; sent++) {
        bool on_other = other != NULL && sent % POOLER_ROUND == 0;
        if (!backend_read(on_other ? other : pg, &now, err))
            return false;
        if (now != (on_other ? others_backend : backend))
            *found = POOLER_SHARES;
    }
    return true;
}

bool pooler_mode_find(PGconn *pg, const struct settings *settings, enum pooler_mode *found,
                      struct err *err)
{
    int64_t backend;
    if (!backend_read(pg, &backend, err))
        return false;
    *found = POOLER_NONE;
    if (backend == PQbackendPID(pg))
        return true;
    /* A pool that has no session for a second client, while the first is idle, keeps them. */
    struct err refusal;
    PGconn *other = sql_connect(settings, false, &refusal);
    bool full = other == NULL && strstr(refusal.text, PG_POOL_IS_FULL) != NULL;
    bool done = probes_run(pg, backend, other, found, err) &&
                (other != NULL || full || *found == POOLER_SHARES ||
                 err_set(err,
                         "a second connection must show whether the pooler shares its "
                         "sessions, but it failed: %s",
                         refusal.text));
    if (full && *found == POOLER_KEEPS)
        *found = POOLER_FULL;
    PQfinish(other);
    return done;
}
