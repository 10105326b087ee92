/* queenctl forget-key: lets hosts without an encryption key write to encrypted queues again. */
#include "base/logger.h"
#include "ctl/ctl.h"
#include "ctl/sql.h"

#include <stdio.h>

/* The row that encryption_key_seen_v1 reads. */
static const char forget_sql[] = "delete from queen.system_state where key = 'encryption_key'";

int forget_key_command(const struct settings *settings, int argc, char **argv)
{
    (void)argv;
    if (argc != 1)
        return CTL_USAGE;
    struct err err;
    PGconn *pg = ctl_connect(settings, &err);
    bool done = pg != NULL && sql_begin(pg, &err) && sql_run(pg, forget_sql, 0, NULL, &err) &&
                sql_run(pg, "commit", 0, NULL, &err);
    PQfinish(pg);
    if (!done) {
        logger_error("forget-key", "%s", err.text);
        return CTL_FAILED;
    }
    (void)puts("hosts without a key now store plain text, until a host with a key runs again");
    return CTL_OK;
}
