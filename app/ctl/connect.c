/* One blocking database connection for a command. */
#include "ctl/ctl.h"

#include "base/logger.h"
#include "pg/blocking.h"

enum { OLDEST_SERVER = 140000 }; /* as PQserverVersion() counts */

static void connect_notice(void *ignored, const PGresult *r)
{
    (void)ignored;
    const char *text = PQresultErrorField(r, PG_DIAG_MESSAGE_PRIMARY);
    logger_info("database", "%s", text != NULL ? text : "(no text)");
}

static PGconn *connect_checked(const struct settings *settings, bool patient, struct err *err)
{
    PGconn *pg = pg_connect_blocking(settings->database_url, PQERRORS_DEFAULT, patient, err);
    if (pg == NULL)
        return NULL;
    if (PQserverVersion(pg) < OLDEST_SERVER) {
        (void)err_set(err, "PostgreSQL %s is too old: %d or later is needed",
                      PQparameterStatus(pg, "server_version"), OLDEST_SERVER / 10000);
        PQfinish(pg);
        return NULL;
    }
    PQsetNoticeReceiver(pg, connect_notice, NULL);
    return pg;
}

PGconn *ctl_connect(const struct settings *settings, struct err *err)
{
    return connect_checked(settings, false, err);
}

PGconn *ctl_connect_patiently(const struct settings *settings, struct err *err)
{
    return connect_checked(settings, true, err);
}
