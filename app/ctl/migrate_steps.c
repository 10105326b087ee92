/* Finds the queues that need a step of the changelog. */
#include "ctl/migrate_steps.h"

#include "base/logger.h"
#include "ctl/ctl.h"
#include "pg/sql.h"

#include <stdio.h>
#include <stdlib.h>

struct step {
    int64_t first, last; /* the newest migration of the databases that may need it */
    bool only_without_key;
    const char *cause;
    const char *sql; /* one row with the remedy and the queues, or none */
    bool only_warns; /* the migration takes the step by itself */
};

static const struct step steps[] = {
    {1, 1020, true, "encrypted queues store plain text for lack of a key, and would refuse pushes",
     KEYLESS_QUEUES_SQL
     " and not exists (select from queen.system_state where key = 'encryption_key')",
     false},
    {630, 1020, false, "queues have SQS attributes that protect nothing",
     "select 'Set Policy and KmsMasterKeyId to \"\", and stop sending them. For"
     " SqsManagedSseEnabled, configure encryptionEnabled, which needs a key and refuses adds from"
     " SQL, or set the attribute to false. Queues ' || " QUEUE_NAMES_SQL
     " from queen.queues where sqs -> 'attributes' ?| '{Policy,KmsMasterKeyId}'"
     " or lower(sqs -> 'attributes' ->> 'SqsManagedSseEnabled') = 'true' and not encryption_enabled"
     " having count(*) > 0",
     false},
    {1, 1070, false, "queues have a maxSize that was not in effect, and it becomes 0",
     "select 'Configure it again where you want the limit: ' || string_agg(" QUEUE_NAME_SQL
     " || ' (' || max_size || ')', ', ' order by octet_length(name) > 512, name) from queen.queues"
     " where max_size > 0 and not coalesce(nullif(to_jsonb(queues) -> 'enforce', 'null')"
     " ? 'maxSize', current_setting('queen.enforce') like '%maxSize%') having count(*) > 0",
     true},
};

bool migrate_steps_prepare(PGconn *pg, struct err *err)
{
    const char *list = getenv("QUEEN_DEFAULT_ENFORCE");
    return sql_run(pg, "select set_config('queen.enforce', coalesce($1, ''), true)", 1, &list, err);
}

static bool step_check(PGconn *pg, const struct step *step, bool is_serving, struct err *err)
{
    PGresult *r = sql_rows(pg, step->sql, 0, nullptr, err);
    if (r == nullptr)
        return false;
    bool is_needed = PQntuples(r) > 0;
    if (is_needed && is_serving)
        (void)err_set(err, "%s. Nothing was changed. %s", step->cause, PQgetvalue(r, 0, 0));
    else if (is_needed)
        (void)fprintf(stderr, "warning: %s. %s\n", step->cause, PQgetvalue(r, 0, 0));
    PQclear(r);
    return !is_needed || !is_serving;
}

bool migrate_steps_check(PGconn *pg, const struct settings *settings, bool is_serving,
                         struct err *err)
{
    int64_t newest;
    if (!sql_number(pg, "select coalesce(max(number), 0) from queen.schema_migrations", &newest,
                    err))
        return false;
    for (const struct step *step = steps; step < steps + sizeof steps / sizeof *steps; step++) {
        bool applies = newest >= step->first && newest <= step->last &&
                       !(step->only_without_key && *settings->encryption_key != '\0');
        if (applies && !step_check(pg, step, is_serving && !step->only_warns, err))
            return false;
    }
    return true;
}

int migrate_steps_run(const struct settings *settings)
{
    struct err err;
    int64_t exists;
    PGconn *pg = ctl_connect_patiently(settings, &err);
    bool is_ready =
        pg != nullptr && sql_begin(pg, &err) && migrate_steps_prepare(pg, &err) &&
        sql_number(pg, "select count(to_regclass('queen.schema_migrations'))", &exists, &err) &&
        (exists == 0 || migrate_steps_check(pg, settings, true, &err));
    PQfinish(pg);
    if (!is_ready)
        logger_error("migrate", "%s", err.text);
    return is_ready ? CTL_OK : CTL_FAILED;
}
