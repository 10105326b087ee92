/* Finds the installations of pg_dump, pg_restore and psql that this user can run. */
#ifndef CTL_PG_TOOLS_H
#define CTL_PG_TOOLS_H

#include "base/err.h"

#include <libpq-fe.h>
#include <limits.h>

enum { PG_TOOLS_MAX = 32 };

struct pg_tools {
    size_t count;
    struct {
        int version; /* the major one */
        char directory[PATH_MAX];
    } found[PG_TOOLS_MAX];
};

/* Looks in Debian's directories, on PATH, and beside the server of run_dir's private cluster. The
 * server's version comes first, then the newer ones from the nearest, then the older ones. With
 * for_backup, older ones are left out, because pg_dump refuses a newer server. False if there is
 * none; err then names the package. */
[[nodiscard]] bool pg_tools_find(const PGconn *pg, const char *run_dir, bool for_backup,
                                 struct pg_tools *tools, struct err *err);

#endif
