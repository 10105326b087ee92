/* Time zones given by name. */
#ifndef WIRE_TIME_ZONE_H
#define WIRE_TIME_ZONE_H

#include "base/err.h"
#include "base/slice.h"

#include <time.h>

enum { DAY_SECONDS = 86400 };

/* Looks up an abbreviation such as CET, and gives its minutes east of UTC. */
[[nodiscard]] bool time_zone_offset(struct slice abbreviation, int *minutes);

/* Converts a local time in a zone such as Europe/Rome. False if tzdata has no such zone.
 * The C library takes the zone only from TZ, so no other thread may use the environment meanwhile.
 */
[[nodiscard]] bool time_zone_convert(struct slice zone, struct tm local, time_t *out);

/* Sets TZ to a zone of tzdata until time_zone_release(), under the same condition. False if there
 * is no such zone. Selecting the same zone again reads no file. */
[[nodiscard]] bool time_zone_select(struct slice zone);
void time_zone_release(void);

/* Seconds east of UTC in the selected zone. */
long time_zone_offset_at(time_t instant);

/* Add a warning to the current input if the name probably does not mean what its user expects: in
 * one time, or as the zone of a schedule. They release the selected zone. */
void time_zone_warn_at(const char *field, struct slice zone, time_t instant);
void time_zone_warn_all_year(const char *field, struct slice zone, time_t now);

#endif
