/* Before 2.0.0, encryptionEnabled had no effect until some host had a key. */
#include "ctl/keyless_queues.h"

#include "pg/sql.h"

/* 1030 is the first migration of 2.0.0. A database without migrations has no queues. */
static const char is_earlier_sql[] =
    "select (max(number) < 1030)::int from queen.schema_migrations";

static const char affected_sql[] =
    KEYLESS_QUEUES_SQL " and not exists (select from queen.system_state"
                       " where key = 'encryption_key')";

bool keyless_queues_check_upgrade(PGconn *pg, const struct settings *settings, struct err *err)
{
    if (*settings->encryption_key != '\0')
        return true;
    int64_t is_earlier;
    if (!sql_number(pg, is_earlier_sql, &is_earlier, err))
        return false;
    if (is_earlier == 0)
        return true;
    PGresult *r = sql_rows(pg, affected_sql, 0, nullptr, err);
    if (r == nullptr)
        return false;
    bool allowed = PQntuples(r) == 0 ||
                   err_set(err,
                           "encrypted queues store plain text for lack of a key, and would refuse "
                           "pushes after this upgrade. Nothing was changed. %s",
                           PQgetvalue(r, 0, 0));
    PQclear(r);
    return allowed;
}
