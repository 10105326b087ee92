/* Reads the times that people send. docs/openapi.yaml lists the accepted forms. */
#ifndef WIRE_TIMESTAMP_H
#define WIRE_TIMESTAMP_H

#include "base/arena.h"
#include "base/err.h"

#include <stdint.h>

/* Gives microseconds since 1970, in the years 1 to 9999. A time without a zone is UTC. An ambiguous
 * form gets PostgreSQL's reading and a warning. The error names the field and the accepted forms.
 * For the main thread only: see time_zone_convert(). */
[[nodiscard]] bool timestamp_parse(struct slice text, const char *name, int64_t *wall_us,
                                   struct err *err);

/* Rewrites *text as RFC 3339, for SQL and for answers. Empty text stays unchanged, and so does
 * RFC 3339 within the years 1 to 9999. A field named "to" ends a range, so a date alone means its
 * last microsecond, unless input.date_is_start. */
[[nodiscard]] bool timestamp_normalize(const char *name, struct arena *arena, struct slice *text,
                                       struct err *err);

#endif
