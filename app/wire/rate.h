/* Rates, as people type them. */
#ifndef WIRE_RATE_H
#define WIRE_RATE_H

#include <stdint.h>

/* So many in a period. */
struct rate {
    int64_t count, seconds;
};

/* Reads 100/60, 100/5m or 100/m. A plain number is a second's. The caller checks the ranges. */
[[nodiscard]] bool rate_parse(const char *text, struct rate *out);

#endif
