/* queenctl tenant. sql/functions/tenant_admin/ does the work. */
#include "ctl/tenant.h"

#include "auth/tenant_id.h"
#include "base/logger.h"
#include "base/uuid.h"
#include "ctl/ctl.h"
#include "ctl/local_audit.h"
#include "ctl/remote/terminal.h"
#include "ctl/remote/usage.h"
#include "pg/sql.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/* tenant is $1, or NULL when the statement has no parameter. Returns NULL after saying why. */
static PGresult *tenant_query(PGconn *pg, const char *sql, const char *tenant)
{
    struct err err;
    PGresult *rows = sql_begin(pg, &err) ? sql_rows(pg, sql, tenant != NULL, &tenant, &err) : NULL;
    if (rows != NULL && sql_run(pg, "commit", 0, NULL, &err))
        return rows;
    (void)fprintf(stderr, "queenctl: %s\n", err.text);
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

/* What tenant_delete_step_v2 deletes, and how much of each so far. */
static const char *const kinds[] = {"queues",  "ephemeral_queues", "keys",
                                    "streams", "traces",           "outbox"};
enum { KINDS = sizeof kinds / sizeof *kinds };
struct tally {
    int64_t total, of_kind[KINDS];
};

static void tenant_audit(const char *tenant, const char *outcome, const struct tally *tally)
{
    char total[24], counts[KINDS][24] = {{0}};
    (void)snprintf(total, sizeof total, "%" PRId64, tally->total);
    bool counted = tally->total > 0;
    enum { COMMON = 2 };
    struct logger_field fields[COMMON + KINDS] = {
        {"count", slice_of(counted ? total : "")},
        {"tenant", slice_of(tenant)},
    };
    for (size_t i = 0; i < KINDS; i++) {
        if (counted)
            (void)snprintf(counts[i], sizeof counts[i], "%" PRId64, tally->of_kind[i]);
        fields[COMMON + i] = (struct logger_field){kinds[i], slice_of(counts[i])};
    }
    local_audit_write("tenant.delete", outcome, fields, COMMON + KINDS);
}

/* False: a step has failed. */
static bool tenant_delete_steps(PGconn *pg, const char *tenant, struct tally *tally)
{
    for (;;) {
        PGresult *rows =
            tenant_query(pg, "select kind, deleted from queen.tenant_delete_step_v2($1)", tenant);
        if (rows == NULL)
            return false;
        int64_t deleted = strtoll(PQgetvalue(rows, 0, 1), NULL, 10);
        tally->total += deleted;
        for (size_t i = 0; i < KINDS; i++)
            if (strcmp(PQgetvalue(rows, 0, 0), kinds[i]) == 0)
                tally->of_kind[i] += deleted;
        PQclear(rows);
        if (deleted == 0)
            return true;
    }
}

struct deletion {
    struct uuid tenant;
    bool is_dry_run, is_agreed;
};

/* Prints what the tenant has. False: the count has failed. */
static bool tenant_count(PGconn *pg, const char *tenant)
{
    PGresult *rows = tenant_query(
        pg,
        "select t.*, waiting.outbox"
        " from (select count(*) as outbox from queen.outbox where queen.name_tenant_v1(queue) = $1)"
        " as waiting left join queen.tenants_list_v1() t on t.tenant = $1",
        tenant);
    if (rows == NULL)
        return false;
    struct buf counts = {0};
    for (int col = 1; col < PQnfields(rows); col++)
        buf_printf(&counts, "%s%s %s", col > 1 ? ", " : "", PQfname(rows, col),
                   PQgetisnull(rows, 0, col) ? "0" : PQgetvalue(rows, 0, col));
    terminal_note("To delete permanently: %.*s.", SLICE_WHOLE(buf_slice(&counts)));
    buf_free(&counts);
    PQclear(rows);
    return true;
}

static int tenant_delete(const struct settings *settings, PGconn *pg, const struct deletion *order)
{
    char tenant[UUID_TEXT_SIZE + 1] = {0};
    struct tally tally = {0};
    uuid_format(&order->tenant, tenant);
    if (!tenant_count(pg, tenant))
        return CTL_FAILED;
    if (order->is_dry_run)
        return CTL_OK;
    if (!terminal_confirm(order->is_agreed))
        return CTL_FAILED;
    local_audit_open(settings);
    tenant_audit(tenant, "started", &tally);
    bool finished = tenant_delete_steps(pg, tenant, &tally);
    const char *outcome = tally.total == 0 ? "unchanged" : finished ? "done" : "partial";
    tenant_audit(tenant, PQstatus(pg) == CONNECTION_OK ? outcome : "unknown", &tally);
    if (!finished)
        return CTL_FAILED;
    (void)printf("tenant %s %s\n", tenant, tally.total > 0 ? "deleted" : "has no data");
    return CTL_OK;
}

static int tenant_print_id(const char *name)
{
    struct uuid id = tenant_id_of(slice_of(name));
    char text[UUID_TEXT_SIZE + 1] = {0};
    uuid_format(&id, text);
    return puts(text) >= 0 && fflush(stdout) == 0 ? CTL_OK : CTL_FAILED;
}

static int tenant_explain_usage(int argc, char **argv)
{
    const char *action = argc > 1 ? argv[1] : "";
    if (strcmp(action, "list") == 0)
        (void)usage_unknown("tenant list", "option", slice_of(argv[argc - 1]), "--json");
    else if (strcmp(action, "delete") == 0)
        (void)terminal_error("tenant delete takes one UUID, and --dry-run or --yes");
    else if (strcmp(action, "id") == 0)
        (void)terminal_error("tenant id takes one argument and no option");
    else
        usage_unknown_action(argc, argv, "list delete id");
    return CTL_USAGE;
}

/* Reads what follows the word delete. Returns the tenant's argument, or NULL for wrong usage. */
static const char *deletion_read(int argc, char **argv, struct deletion *order)
{
    const char *tenant = NULL;
    for (int i = 2; i < argc; i++) {
        if (strcmp(argv[i], "--dry-run") == 0)
            order->is_dry_run = true;
        else if (strcmp(argv[i], "--yes") == 0 || strcmp(argv[i], "-y") == 0)
            order->is_agreed = true;
        else if (tenant == NULL && *argv[i] != '-')
            tenant = argv[i];
        else
            return NULL;
    }
    return tenant;
}

int tenant_command(const struct settings *settings, int argc, char **argv)
{
    if (argc == 3 && strcmp(argv[1], "id") == 0 && *argv[2] != '\0')
        return tenant_print_id(argv[2]);
    bool json = argc == 3 && strcmp(argv[2], "--json") == 0;
    bool list = (argc == 2 || json) && strcmp(argv[1], "list") == 0;
    struct deletion deletion = {0};
    struct err err;
    const char *tenant =
        argc > 1 && strcmp(argv[1], "delete") == 0 ? deletion_read(argc, argv, &deletion) : NULL;
    if (!list && tenant == NULL)
        return tenant_explain_usage(argc, argv);
    if (!list && !uuid_read(slice_of(tenant), &deletion.tenant)) {
        logger_error("tenant", "the tenant must be a UUID, found \"%s\"", tenant);
        return CTL_USAGE;
    }
    PGconn *pg = ctl_connect(settings, &err);
    if (pg == NULL) {
        logger_error("database", "%s", err.text);
        return CTL_FAILED;
    }
    int code = list ? tenant_list(pg, json) : tenant_delete(settings, pg, &deletion);
    PQfinish(pg);
    return code;
}
