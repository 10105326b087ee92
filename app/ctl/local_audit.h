/* The audit log for commands that change the database without going through a worker. */
#ifndef CTL_LOCAL_AUDIT_H
#define CTL_LOCAL_AUDIT_H

#include "base/settings.h"

/* Sends the logger's lines to QUEEN_LOG_OUTPUT. The services' stderr is out of reach, so queen.log
 * in the run directory takes its place. Print later errors to stderr yourself. */
void local_audit_open(const struct settings *settings);

/* The name under which the user logged in, which sudo does not change, or else the process's. */
const char *local_audit_user(void);

#endif
