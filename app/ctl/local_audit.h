/* The audit log for commands that change the database without going through a worker. */
#ifndef CTL_LOCAL_AUDIT_H
#define CTL_LOCAL_AUDIT_H

#include "base/logger.h"
#include "base/settings.h"

/* Sends the logger's lines to QUEEN_LOG_OUTPUT. The services' stderr is out of reach, so the relay
 * of `queen serve` takes its place, or else queen.log in the run directory. Print later errors to
 * stderr yourself. */
void local_audit_open(const struct settings *settings);

/* Logs a line with the local user as its subject. At most eight fields describe the target. */
void local_audit_write(const char *action, const char *outcome, const struct logger_field *fields,
                       size_t field_count);

#endif
