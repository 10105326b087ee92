/* Finds the queues whose SQS attributes this release refuses. */
#include "ctl/migrate_sqs.h"

#include "pg/sql.h"

/* Migration 630 added the attributes. */
static const char is_earlier_sql[] =
    "select (max(number) between 630 and 1059)::int from queen.schema_migrations";

/* $1: this host has a key. It takes a stored name apart by itself, because an interrupted migrate
 * may have left a schema without functions. */
static const char affected_sql[] =
    "select count(*), array_to_string((array_agg("
    "  case when octet_length(name) <= 512 then to_json(name)::text"
    "  else to_json(left(substr(name, 38), -476)) || ' of tenant ' || left(name, 36) end"
    "  order by name))[:20], ', ')"
    " from queen.queues"
    " where sqs -> 'attributes' ?| '{Policy,KmsMasterKeyId}'"
    " or lower(sqs -> 'attributes' ->> 'SqsManagedSseEnabled') = 'true' and not $1::boolean"
    "  and not exists (select from queen.system_state where key = 'encryption_key')"
    " having count(*) > 0";

bool migrate_sqs_check(PGconn *pg, const struct settings *settings, struct err *err)
{
    int64_t is_earlier;
    if (!sql_number(pg, is_earlier_sql, &is_earlier, err))
        return false;
    if (is_earlier == 0)
        return true;
    const char *has_key = *settings->encryption_key != '\0' ? "true" : "false";
    PGresult *r = sql_rows(pg, affected_sql, 1, &has_key, err);
    if (r == nullptr)
        return false;
    bool allowed =
        PQntuples(r) == 0 ||
        err_set(err,
                "queues have SQS attributes that protect nothing, and that this release refuses. "
                "Nothing was changed. Set Policy and KmsMasterKeyId to \"\" with "
                "SetQueueAttributes. For SqsManagedSseEnabled, set QUEEN_ENCRYPTION_KEY on every "
                "host, or set it to false. Queues (%s): %s",
                PQgetvalue(r, 0, 0), PQgetvalue(r, 0, 1));
    PQclear(r);
    return allowed;
}
