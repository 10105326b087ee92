/* Where log lines go: stderr, a file or syslog. Private to the logger. */
#ifndef BASE_LOGGER_OUTPUT_H
#define BASE_LOGGER_OUTPUT_H

#include "base/logger_line.h"

/* Selects the output that QUEEN_LOG_OUTPUT names. Call it before any thread starts. run_dir is
 * remembered even if the call fails, so that the failure itself can be logged. */
[[nodiscard]] bool logger_output_open(const char *output, const char *run_dir, struct err *err);

/* Writes to the first of these that takes the line: the selected output, stderr unless it is
 * /dev/null, queen.log in the run directory, syslog. */
void logger_output_write(const struct logger_entry *entry, const struct logger_line *line);

#endif
