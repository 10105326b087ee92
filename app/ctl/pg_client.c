/* queenctl pg: runs one of PostgreSQL's clients on Queen's database. */
#include "base/logger.h"
#include "ctl/ctl.h"
#include "ctl/pg_environment.h"
#include "ctl/pg_tools.h"
#include "pg/pooler_mode.h"

#include <errno.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* pg_dump clears search_path for its session, which a pool could pass on to other clients. */
static bool session_is_own(PGconn *pg, const struct settings *settings, struct err *err)
{
    enum pooler_mode mode;
    return pooler_mode_find(pg, settings, &mode, err) &&
           (mode != POOLER_SHARES ||
            err_set(err, "the database's address is a pooler's, which shares its sessions: for "
                         "this command, set QUEEN_DATABASE_URL to the server itself or to a pool "
                         "in session mode"));
}

static bool tools_print(const PGconn *pg, const char *run_dir, bool for_backup, struct err *err)
{
    struct pg_tools tools;
    if (!pg_tools_find(pg, run_dir, for_backup, &tools, err))
        return false;
    for (size_t i = 0; i < tools.count; i++)
        (void)puts(tools.found[i].directory);
    return true;
}

int pg_client_command(const struct settings *settings, int argc, char **argv)
{
    struct err err;
    const char *purpose = argc == 3 && strcmp(argv[1], "--tools-for") == 0 ? argv[2] : "";
    bool for_backup = strcmp(purpose, "backup") == 0;
    bool lists = for_backup || strcmp(purpose, "restore") == 0;
    if (argc < 2 || (*argv[1] == '-' && !lists))
        return CTL_USAGE;
    /* Of several servers, this finds the one that takes writes. */
    PGconn *pg = ctl_connect(settings, &err);
    bool found = pg != NULL && session_is_own(pg, settings, &err) &&
                 pg_environment_export(pg, settings->database_url, &err) &&
                 (!lists || tools_print(pg, settings->run_dir, for_backup, &err));
    PQfinish(pg);
    if (found && lists)
        return CTL_OK;
    if (found) {
        (void)execvp(argv[1], argv + 1);
        (void)err_set(&err, "cannot run %s: %s", argv[1], strerror(errno));
    }
    logger_error("pg", "%s", err.text);
    return CTL_FAILED;
}
