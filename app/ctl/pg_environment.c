/* A parameter goes into its environment variable. Those that have none, such as sslpassword, go
 * into a service file that exists only in memory. */
#include "ctl/pg_environment.h"

#include "base/buf.h"
#include "pg/conninfo.h"

#include <ctype.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <unistd.h>

#define SERVICE_NAME "queen"

enum {
    SERVICE_VALUE_MAX = 960,      /* bytes; libpq reads lines of up to 1024 */
    SERVICE_LEAST_DESCRIPTOR = 64 /* above those that shell scripts use */
};

/* A service file has no quoting, and libpq trims the end of each line. */
static bool service_can_hold(const char *value)
{
    size_t length = strlen(value);
    return length <= SERVICE_VALUE_MAX && strchr(value, '\n') == NULL &&
           !isspace((unsigned char)value[length - 1]);
}

/* Only the operator's own parameters: Queen's default for tcp_user_timeout would end a restore
 * whose server is too busy to read. */
static bool service_lines_put(struct buf *lines, const char *conninfo, struct err *err)
{
    PQconninfoOption *options = pg_conninfo_options(conninfo);
    bool done = true;
    for (const PQconninfoOption *o = options; done && o->keyword != NULL; o++) {
        if (o->envvar != NULL || o->val == NULL || *o->val == '\0')
            continue;
        done = service_can_hold(o->val) ||
               err_set(err,
                       "%s in QUEEN_DATABASE_URL cannot be passed to PostgreSQL's tools. Use one "
                       "line of at most %d bytes that does not end with a space.",
                       o->keyword, SERVICE_VALUE_MAX);
        buf_printf(lines, "%s=%s\n", o->keyword, o->val);
    }
    PQconninfoFree(options);
    return done;
}

/* The path has this process's id, so that a child which closes its descriptors can still use it. */
static bool service_export(const struct buf *lines, struct err *err)
{
    char path[64];
    int file = memfd_create("pg_service.conf", MFD_CLOEXEC);
    int kept = file < 0 ? -1 : fcntl(file, F_DUPFD, SERVICE_LEAST_DESCRIPTOR);
    (void)snprintf(path, sizeof path, "/proc/%d/fd/%d", (int)getpid(), kept);
    bool done =
        (kept >= 0 && dprintf(kept, "[" SERVICE_NAME "]\n%.*s", (int)lines->n, lines->p) > 0 &&
         setenv("PGSERVICEFILE", path, 1) == 0 && setenv("PGSERVICE", SERVICE_NAME, 1) == 0) ||
        err_set(err, "cannot pass the connection parameters on: %s", strerror(errno));
    if (file >= 0)
        (void)close(file);
    return done;
}

/* The client chooses its own name and encoding. A service's values are among the other options,
 * and would override them. */
static bool option_is_passed(const PQconninfoOption *option)
{
    return option->val != NULL && strcmp(option->keyword, "application_name") != 0 &&
           strcmp(option->keyword, "client_encoding") != 0 &&
           strcmp(option->keyword, "service") != 0;
}

static bool variables_export(PGconn *pg, struct err *err)
{
    PQconninfoOption *options = PQconninfo(pg);
    bool done = options != NULL;
    for (const PQconninfoOption *o = options; done && o->keyword != NULL; o++)
        if (o->envvar != NULL)
            done = (option_is_passed(o) ? setenv(o->envvar, o->val, 1) : unsetenv(o->envvar)) == 0;
    PQconninfoFree(options);
    return done || err_set(err, "out of memory");
}

bool pg_environment_check(const char *conninfo, struct err *err)
{
    struct buf lines = {0};
    bool fits = service_lines_put(&lines, conninfo, err);
    buf_free(&lines);
    return fits;
}

bool pg_environment_export(PGconn *pg, const char *conninfo, struct err *err)
{
    struct buf lines = {0};
    bool done = service_lines_put(&lines, conninfo, err) && variables_export(pg, err) &&
                (lines.n == 0 || service_export(&lines, err));
    buf_free(&lines);
    return done;
}
