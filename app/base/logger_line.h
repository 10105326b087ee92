/* Formats one log line, as text or JSON, in a fixed buffer. Private to the logger. */
#ifndef BASE_LOGGER_LINE_H
#define BASE_LOGGER_LINE_H

#include "base/logger.h"

#include <limits.h>
#include <stdint.h>

struct logger_entry {
    enum logger_level level;
    const char *program, *target, *message;
    const struct logger_field *fields;
    size_t field_count;
    uint32_t suppressed; /* lines of this kind that the rate limit dropped before this one */
};

struct logger_line {
    char text[PIPE_BUF]; /* ends in a newline; a write of this size is atomic on a pipe */
    size_t n;
    size_t prefix_n; /* time, level and program, which syslog records by itself */
};

void logger_line_text(struct logger_line *line, const struct logger_entry *entry);
void logger_line_json(struct logger_line *line, const struct logger_entry *entry);

#endif
