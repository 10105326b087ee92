/* What all programs have in common: --help and --version, their directory, and readiness. */
#ifndef BASE_PROGRAM_H
#define BASE_PROGRAM_H

#include <limits.h>

/* The first call of a service: ignores the routine signals and corrects HOME. It returns only
 * without arguments; otherwise it answers --help or --version, or exits with code 2. */
void program_start(int argc, char **argv, const char *name, const char *purpose);

/* Replaces a HOME that is left from another user, as after spawn-fcgi -u. libpq looks there for
 * certificates and passwords, and falls back to plain text if it may not. */
void program_use_own_home(void);

/* The path of a file in the directory of the running executable. */
void program_sibling(const char *file, char out[PATH_MAX]);

/* Tells systemd or queen-pool, if one of them started this process, that it is serving. */
void program_ready(void);
#define PROGRAM_READY_PREFIX "READY=1\nMAINPID=" /* the process id follows */

#endif
