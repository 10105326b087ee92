/* The set-up of a database session, directly or behind a pooler. */
#include "pg/session.h"

#include "base/buf.h"
#include "base/err.h"
#include "base/sizing.h"
#include "pg/limit.h"
#include "pg/revision.h"

#include <stdlib.h>
#include <string.h>

/* The set-up of a pooled transaction has only the first two. */
enum {
    COLUMN_SERVER,
    COLUMN_BACKEND,
    COLUMN_POOLED,
    COLUMN_READ_ONLY,
    COLUMN_CROWDED,
    COLUMN_SERVED
};

#define SERVER_AND_BACKEND                                                                         \
    "(extract(epoch from pg_postmaster_start_time()) * 1000000)::int8, pg_backend_pid()"

#define STANDARD_RETRY_DELAY_MS 1000 /* of retry_delay_default_v1 without a setting */

static const struct settings *queue_defaults;
static const struct settings *stored_defaults;

void session_use_stored_defaults(const struct settings *settings)
{
    stored_defaults = settings;
}

void session_use_queue_defaults(const struct settings *settings)
{
    session_use_stored_defaults(settings);
    queue_defaults = settings;
}

static void session_sql_stored_defaults(struct buf *sql, const struct settings *s,
                                        const char *local)
{
    if (strcmp(s->default_profile, "jobs") == 0)
        buf_printf(sql, ", set_config('queen.profile', 'jobs', %s)", local);
    if (s->default_retry_delay_ms != STANDARD_RETRY_DELAY_MS)
        buf_printf(sql, ", set_config('queen.retry_delay', '%d', %s)",
                   (int)s->default_retry_delay_ms, local);
}

/* settings_load() admits only fixed words, so the texts need no quoting. */
static void session_sql_defaults(struct buf *sql, const struct settings *s, const char *local)
{
    if (strcmp(s->default_retry_scope, "message") == 0)
        buf_printf(sql, ", set_config('queen.retry_scope', 'message', %s)", local);
    if (s->default_max_deliveries > 0)
        buf_printf(sql, ", set_config('queen.max_deliveries', '%d', %s)",
                   (int)s->default_max_deliveries, local);
}

bool session_commit_level_is_explicit(const PGconn *pg)
{
    const char *options = PQoptions(pg);
    return options != NULL && strstr(options, "synchronous_commit") != NULL;
}

/* array_nulls: our functions write '{null}'.
 * bytea_output, IntervalStyle, extra_float_digits: values travel as text, also within JSON.
 * DateStyle: bookmarks keep times as text, which the server cannot read back in every style.
 * plpgsql.extra_errors: its checks refuse `select into` of the first of several rows.
 * standard_conforming_strings: released migrations and functions have backslashes in plain strings.
 */
void session_sql_formats(struct buf *sql, const char *local)
{
    static const char *const formats[][2] = {
        {"array_nulls", "on"},
        {"bytea_output", "hex"},
        {"DateStyle", "ISO"},
        {"extra_float_digits", "1"},
        {"IntervalStyle", "postgres"},
        {"plpgsql.extra_errors", "none"},
        {"standard_conforming_strings", "on"},
        {"TimeZone", "UTC"},
    };
    for (size_t i = 0; i < sizeof formats / sizeof *formats; i++)
        buf_printf(sql, "%sset_config('%s', '%s', %s)", i > 0 ? ", " : "", formats[i][0],
                   formats[i][1], local);
}

/* Appends the settings, each after a comma. local: the SQL for whether they end with the
 * transaction.
 *
 * client_min_messages: the warning about a cancelled wait for standbys must get through.
 * jit: compiling costs more than any of our statements takes.
 * synchronous_commit: `on` is set again so that a reload of the server cannot turn it off. */
static void session_sql_settings(struct buf *sql, const PGconn *pg, unsigned lock_timeout_ms,
                                 const char *local)
{
    BUF_PUT_LITERAL(sql, ", ");
    session_sql_formats(sql, local);
    buf_printf(sql, ", set_config('client_min_messages', 'warning', %s)", local);
    buf_printf(sql, ", set_config('jit', 'off', %s)", local);
    buf_printf(sql, ", set_config('lock_timeout', '%u', %s)", lock_timeout_ms, local);
    if (!session_commit_level_is_explicit(pg))
        buf_printf(sql,
                   ", case when current_setting('synchronous_commit') in ('off', 'on')"
                   " then set_config('synchronous_commit', 'on', %s) end",
                   local);
    if (stored_defaults != NULL)
        session_sql_stored_defaults(sql, stored_defaults, local);
    if (queue_defaults != NULL)
        session_sql_defaults(sql, queue_defaults, local);
}

/* Appends the set-up statement of a new connection, and a NUL.
 *
 * pooled: a pooler gives its clients process ids of its own.
 * idle_session_timeout: a lane keeps its first connection, however quiet it is. */
static void session_sql(struct buf *sql, const PGconn *pg, unsigned lock_timeout_ms, bool extra)
{
    buf_printf(sql,
               "select " SERVER_AND_BACKEND ", pooled,"
               " pg_is_in_recovery() or current_setting('transaction_read_only') = 'on',"
               " not pooled and %s < %d, " REVISION_SERVED_SQL ","
               " set_config('default_transaction_isolation', 'read committed', pooled),"
               " set_config('idle_session_timeout', '0', pooled)",
               extra ? PG_FREE_CONNECTIONS_SQL : "null::int", SIZING_SPARE_CONNECTIONS);
    session_sql_settings(sql, pg, lock_timeout_ms, "pooled");
    buf_printf(sql, " from (select pg_backend_pid() <> %d as pooled) s", PQbackendPID(pg));
    buf_putc(sql, '\0');
}

int session_send(PGconn *pg, unsigned lock_timeout_ms, const char *channel, bool extra)
{
    struct buf sql = {0};
    if (channel != NULL)
        buf_printf(&sql, "do 'begin if pg_backend_pid() = %d then listen %s; end if; end'; ",
                   PQbackendPID(pg), channel);
    session_sql(&sql, pg, lock_timeout_ms, extra);
    int accepted = PQsendQuery(pg, sql.p);
    buf_free(&sql);
    return accepted;
}

static bool pipeline_add(PGconn *pg, const char *sql)
{
    return PQsendQueryParams(pg, sql, 0, NULL, NULL, NULL, NULL, 0) == 1;
}

static bool pipeline_listen(PGconn *pg, const char *channel, enum session_listening listening)
{
    if (listening == SESSION_UNLISTEN)
        return pipeline_add(pg, "unlisten *");
    if (listening == SESSION_SILENT || channel == NULL)
        return true;
    struct buf sql = {0};
    buf_printf(&sql, "listen %s", channel);
    buf_putc(&sql, '\0');
    bool accepted = pipeline_add(pg, sql.p);
    buf_free(&sql);
    return accepted;
}

/* Everything before a pipeline's sync is one implicit transaction. SET TRANSACTION would log a
 * warning there; assigning the variable does the same without one.
 *
 * migrate cannot see a host that is frozen behind a pooler, and that host keeps its connections.
 * If it has become too old, its transaction is read-only. Its first write then fails as after a
 * failover, and the set-up of the next connection names the cause. */
bool session_send_pooled(PGconn *pg, unsigned lock_timeout_ms, const char *channel,
                         enum session_listening listening)
{
    struct buf sql = {0};
    BUF_PUT_LITERAL(&sql, "select " SERVER_AND_BACKEND);
    session_sql_settings(&sql, pg, lock_timeout_ms, "true");
    buf_printf(&sql,
               ", case when " REVISION_SERVED_SQL " > %d"
               " then set_config('transaction_read_only', 'on', true) end",
               revision_own);
    buf_putc(&sql, '\0');
    bool accepted = PQenterPipelineMode(pg) == 1 &&
                    pipeline_add(pg, "set transaction_isolation = 'read committed'") &&
                    pipeline_listen(pg, channel, listening) && pipeline_add(pg, sql.p);
    buf_free(&sql);
    return accepted;
}

struct session session_read_pooled(const PGresult *rows)
{
    return (struct session){.server = strtoll(PQgetvalue(rows, 0, COLUMN_SERVER), NULL, 10),
                            .backend = (int)strtol(PQgetvalue(rows, 0, COLUMN_BACKEND), NULL, 10),
                            .pooled = true};
}

struct session session_read(const PGresult *rows)
{
    struct session session = session_read_pooled(rows);
    session.pooled = *PQgetvalue(rows, 0, COLUMN_POOLED) == 't';
    session.read_only = *PQgetvalue(rows, 0, COLUMN_READ_ONLY) == 't';
    session.crowded = *PQgetvalue(rows, 0, COLUMN_CROWDED) == 't';
    session.served = (int)strtol(PQgetvalue(rows, 0, COLUMN_SERVED), NULL, 10);
    return session;
}
