/* queenctl tenant. sql/functions/tenants/ does the work. */
#include "ctl/tenant.h"

#include "auth/tenant_id.h"
#include "base/logger.h"
#include "base/uuid.h"
#include "ctl/ctl.h"
#include "ctl/sql.h"

#include <stdio.h>

/* tenant is $1, or NULL when the statement has no parameter. Returns NULL after logging why. */
static PGresult *tenant_query(PGconn *pg, const char *sql, const char *tenant)
{
    struct err err;
    PGresult *rows = sql_begin(pg, &err) ? sql_rows(pg, sql, tenant != NULL, &tenant, &err) : NULL;
    if (rows != NULL && sql_run(pg, "commit", 0, NULL, &err))
        return rows;
    logger_error("tenant", "%s", err.text);
    PQclear(rows);
    return NULL;
}

static void tenant_print_table(const PGresult *rows)
{
    for (int row = -1; row < PQntuples(rows); row++) {
        for (int col = 0; col < PQnfields(rows); col++)
            (void)printf(col == 0 ? "%-36s" : " %9s",
                         row < 0 ? PQfname(rows, col) : PQgetvalue(rows, row, col));
        (void)putchar('\n');
    }
}

static int tenant_list(PGconn *pg, bool json)
{
    const char *sql = json ? "select coalesce(json_agg(t), '[]') from queen.tenants_list_v1() t"
                           : "select * from queen.tenants_list_v1()";
    PGresult *rows = tenant_query(pg, sql, NULL);
    if (rows == NULL)
        return CTL_FAILED;
    if (json)
        (void)puts(PQgetvalue(rows, 0, 0));
    else
        tenant_print_table(rows);
    PQclear(rows);
    return fflush(stdout) == 0 ? CTL_OK : CTL_FAILED;
}

static int tenant_delete(PGconn *pg, const char *tenant)
{
    bool had_data = false;
    for (bool more = true; more;) {
        PGresult *rows = tenant_query(pg, "select queen.tenant_delete_step_v1($1)", tenant);
        if (rows == NULL)
            return CTL_FAILED;
        more = *PQgetvalue(rows, 0, 0) == 't';
        had_data |= more;
        PQclear(rows);
    }
    (void)printf("tenant %s %s\n", tenant, had_data ? "deleted" : "has no data");
    return CTL_OK;
}

static int tenant_print_id(const char *name)
{
    struct uuid id = tenant_id_of(slice_of(name));
    char text[UUID_TEXT_SIZE + 1] = {0};
    uuid_format(&id, text);
    return puts(text) >= 0 && fflush(stdout) == 0 ? CTL_OK : CTL_FAILED;
}

int tenant_command(const struct settings *settings, int argc, char **argv)
{
    if (argc == 3 && strcmp(argv[1], "id") == 0 && *argv[2] != '\0')
        return tenant_print_id(argv[2]);
    bool json = argc == 3 && strcmp(argv[2], "--json") == 0;
    bool list = (argc == 2 || json) && strcmp(argv[1], "list") == 0;
    struct uuid tenant;
    struct err err;
    if (!list && (argc != 3 || strcmp(argv[1], "delete") != 0))
        return CTL_USAGE;
    if (!list && !uuid_read(slice_of(argv[2]), &tenant)) {
        logger_error("tenant", "the tenant must be a UUID, found \"%s\"", argv[2]);
        return CTL_USAGE;
    }
    PGconn *pg = ctl_connect(settings, &err);
    if (pg == NULL) {
        logger_error("database", "%s", err.text);
        return CTL_FAILED;
    }
    int code = list ? tenant_list(pg, json) : tenant_delete(pg, argv[2]);
    PQfinish(pg);
    return code;
}
