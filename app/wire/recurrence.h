/* The times of a schedule: a cron expression in a time zone, or a fixed interval. Times are seconds
 * since 1970. docs/recipes/delays-and-schedules.md has the rules for daylight saving. */
#ifndef WIRE_RECURRENCE_H
#define WIRE_RECURRENCE_H

#include "wire/cron.h"

enum { SECOND_US = 1000000 };

struct recurrence {
    int64_t every_s; /* 0: it follows `cron` */
    struct cron cron;
};

/* With every_s 0, it parses the expression and selects the zone (wire/time_zone.h). So use only the
 * recurrence that was opened last, and call time_zone_release() when done with all of them. The
 * error begins with the name of the field. */
[[nodiscard]] bool recurrence_open(struct recurrence *out, struct slice cron, struct slice zone,
                                   int64_t every_s, struct err *err);

/* The first time after `after`. An interval counts from there. */
time_t recurrence_next(const struct recurrence *r, time_t after);

/* The last time up to `now` of the series that starts at `first`, or `first` if there is none. The
 * cost grows only with the logarithm of the distance. */
time_t recurrence_latest(const struct recurrence *r, time_t first, time_t now);

#endif
