/* What all programs have in common: --help and --version, their directory, and readiness. */
#ifndef BASE_PROGRAM_H
#define BASE_PROGRAM_H

#include <limits.h>

/* For a program that takes no arguments. Returns only when there are none; otherwise answers
 * --help or --version, or refuses the arguments with exit code 2. */
void program_options(int argc, char **argv, const char *name, const char *purpose);

/* The path of a file in the directory of the running executable. */
void program_sibling(const char *file, char out[PATH_MAX]);

/* Tells systemd or queen-pool, if one of them started this process, that it is serving. */
void program_ready(void);
#define PROGRAM_READY_PREFIX "READY=1\nMAINPID=" /* the process id follows */

#endif
