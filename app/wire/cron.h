/* Cron expressions of five fields, as in crontab(5), with its @ names and with ?, L and #. They
 * know no time zone: see recurrence.h. */
#ifndef WIRE_CRON_H
#define WIRE_CRON_H

#include "base/err.h"
#include "base/slice.h"

#include <stdint.h>
#include <time.h>

enum cron_field { CRON_MINUTE, CRON_HOUR, CRON_DAY, CRON_MONTH, CRON_WEEKDAY, CRON_FIELDS };

enum { CRON_WEEK_DAYS = 7 };

struct cron {
    uint64_t values[CRON_FIELDS]; /* one bit for each value; Sunday is bit 0 */
    uint8_t
        weeks[CRON_WEEK_DAYS]; /* for each weekday, bit n: its nth in a month; bit 0: its last */
    bool last_day;             /* of a month */
    bool either_day;           /* neither day field begins with * or ?, so one match is enough */
};

/* False if the expression is invalid or never fires. The error begins with "cron: " and names the
 * field. */
[[nodiscard]] bool cron_parse(struct slice text, struct cron *out, struct err *err);

/* The first matching minute after `wall`. Both are readings of a clock, counted as if it were UTC.
 */
time_t cron_next(const struct cron *cron, time_t wall);

bool cron_has_every_hour(const struct cron *cron);

#endif
