/* queenctl forget-key: lets hosts without an encryption key write to ephemeral queues again. */
#include "base/logger.h"
#include "ctl/ctl.h"
#include "ctl/local_audit.h"
#include "pg/sql.h"

#include <stdio.h>

/* The row that encryption_key_seen_v1 reads. */
static const char forget_sql[] = "delete from queen.system_state where key = 'encryption_key'";

int forget_key_command(const struct settings *settings, int argc, char **)
{
    if (argc != 1)
        return CTL_USAGE;
    struct err err;
    PGconn *pg = ctl_connect(settings, &err);
    if (pg == NULL) {
        logger_error("database", "%s", err.text);
        return CTL_FAILED;
    }
    local_audit_open(settings);
    local_audit_write("encryption.forget_key", "started", NULL, 0);
    bool done = sql_begin(pg, &err) && sql_run(pg, forget_sql, 0, NULL, &err) &&
                sql_run(pg, "commit", 0, NULL, &err);
    const char *failure = PQstatus(pg) == CONNECTION_OK ? "unchanged" : "unknown";
    local_audit_write("encryption.forget_key", done ? "done" : failure, NULL, 0);
    PQfinish(pg);
    if (!done) {
        (void)fprintf(stderr, "queenctl: %s\n", err.text);
        return CTL_FAILED;
    }
    (void)puts("hosts without a key now accept ephemeral messages, until a host with a key runs");
    return CTL_OK;
}
