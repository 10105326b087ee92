/* Durations and relative times, as people type them. */
#ifndef WIRE_DURATION_H
#define WIRE_DURATION_H

#include "base/err.h"

#include <stdint.h>

static constexpr int DURATION_SECOND_MS = 1000;
static constexpr int DURATION_MAX_DAYS = 36500;

/* Reads numbers with units, such as 90s, 1h30m, 1.5h or "2 days", of up to DURATION_MAX_DAYS.
 * False unless that is a whole number of units of unit_ms; *count is that number. */
[[nodiscard]] bool duration_parse(const char *text, int64_t unit_ms, int64_t *count);

/* Reads -1h, +1h, now-1h or "1h ago" as milliseconds from now. */
[[nodiscard]] bool duration_parse_relative(const char *text, int64_t *ms);

#endif
