/* The commands of queenctl. Each prints to stdout, logs errors to stderr and returns the exit
 * code. Blocking: nothing here runs on an event loop. */
#ifndef CTL_CTL_H
#define CTL_CTL_H

#include "base/err.h"
#include "base/exit_code.h"
#include "base/settings.h"

#include <libpq-fe.h>

/* Applies the SQL that was compiled in. allow_newer: a database that is ahead is left alone. */
int migrate_run(const struct settings *settings, bool allow_newer);

int doctor_command(const struct settings *settings, int argc, char **argv);
int forget_key_command(const struct settings *settings, int argc, char **argv);
int grant_command(const struct settings *settings, int argc, char **argv);

int status_run(const struct settings *settings, bool json);
int registry_run(const struct settings *settings);
int shm_remove_run(const struct settings *settings, bool force);

/* NULL with err, which holds no secret. */
MUST_CHECK PGconn *ctl_connect(const struct settings *settings, struct err *err);
/* The same, but it waits its turn in a full pooler. */
MUST_CHECK PGconn *ctl_connect_patiently(const struct settings *settings, struct err *err);

#endif
