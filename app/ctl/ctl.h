/* The commands of queenctl. Each prints to stdout, logs errors to stderr and returns the exit
 * code. Blocking: nothing here runs on an event loop. */
#ifndef CTL_CTL_H
#define CTL_CTL_H

#include "base/err.h"
#include "base/exit_code.h"
#include "base/settings.h"
#include "pg/sql.h"

/* Applies the SQL that was compiled in. allow_newer: a database that is ahead is left alone. */
int migrate_run(const struct settings *settings, bool allow_newer);

int doctor_command(const struct settings *settings, int argc, char **argv);
int drain_command(const struct settings *settings, int argc, char **argv);
int forget_key_command(const struct settings *settings, int argc, char **argv);
int grant_command(const struct settings *settings, int argc, char **argv);
int pg_client_command(const struct settings *settings, int argc, char **argv);
/* Does not use settings. */
int probe_command(const struct settings *settings, int argc, char **argv);

/* NULL when there is none. shm_attach() alone would create the segment. */
struct shm *ctl_find_segment(const struct settings *s, struct err *err);

int status_run(const struct settings *settings, bool json);
int status_upgrade_run(const struct settings *settings);
int registry_run(const struct settings *settings);
int shm_remove_run(const struct settings *settings, bool force);

static inline PGconn *ctl_connect(const struct settings *settings, struct err *err)
{
    return sql_connect(settings, false, err);
}

static inline PGconn *ctl_connect_patiently(const struct settings *settings, struct err *err)
{
    return sql_connect(settings, true, err);
}

#endif
