/* Settings files. They fill gaps in the environment, from which settings.c and libpq then read.
 *
 * The first source that has a non-empty value wins: the environment, the file that QUEEN_CONFIG
 * names, and defaults.env, which `make install` puts beside the programs.
 *
 * Within a file, the last line of a name counts, also when its value is empty. The syntax is in
 * settings_syntax.h. */
#ifndef BASE_SETTINGS_FILE_H
#define BASE_SETTINGS_FILE_H

#include "base/err.h"

/* Call it before any thread exists. An error names the file and line, never a value. */
[[nodiscard]] bool settings_file_apply(struct err *err);

/* The warnings of the last settings_file_apply(), from 0; NULL after the last. None has a value. */
const char *settings_file_warning(size_t index);

/* Whether the file has only a comment where the value of QUEEN_ENCRYPTION_KEY belongs. */
bool settings_file_has_comment_for_key(void);

/* Whether this is an address such as tcp://10.0.0.1:6632, which Kubernetes puts into NAME_PORT for
 * each of its services. settings_file_apply() removes such a QUEEN_PORT from the environment. */
bool settings_is_service_link(const char *value);

/* Whether the running program was put in place by `make install`. */
bool settings_file_installed(void);

/* Whether this is the container image, whose defaults say so. It changes only advice. */
bool settings_in_container(void);

/* Whether the connection string names the cluster in the run directory. */
bool settings_is_private_cluster(const char *database_url, const char *run_dir);

/* The variable's value; NULL when it is unset or empty. */
const char *settings_env(const char *name);

#endif
