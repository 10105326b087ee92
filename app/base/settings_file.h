/* Settings files. They fill gaps in the environment, from which settings.c and libpq then read.
 *
 * The first source that has a non-empty value wins: the environment, the file that QUEEN_CONFIG
 * names, and defaults.env, which `make install` puts beside the programs.
 *
 * A line is NAME=value, a # comment, or blank. The value is the rest of the line without blanks
 * and one pair of quotes around it; nothing in it is expanded. The last value of a name counts. */
#ifndef BASE_SETTINGS_FILE_H
#define BASE_SETTINGS_FILE_H

#include "base/err.h"

/* Call it before any thread exists. An error names the file and line, never a value. */
MUST_CHECK bool settings_file_apply(struct err *err);

/* Whether the running program was put in place by `make install`. */
bool settings_file_installed(void);

/* Whether the connection string names the cluster in the run directory. */
bool settings_is_private_cluster(const char *database_url, const char *run_dir);

/* The variable's value; NULL when it is unset or empty. */
const char *settings_env(const char *name);

#endif
