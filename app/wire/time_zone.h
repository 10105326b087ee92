/* Time zones given by name. */
#ifndef WIRE_TIME_ZONE_H
#define WIRE_TIME_ZONE_H

#include "base/err.h"
#include "base/slice.h"

#include <time.h>

/* Looks up an abbreviation such as CET, and gives its minutes east of UTC. */
MUST_CHECK bool time_zone_offset(struct slice abbreviation, int *minutes);

/* Converts a local time in a zone such as Europe/Rome. False if tzdata has no such zone.
 * The C library takes the zone only from TZ, so no other thread may use the environment meanwhile.
 */
MUST_CHECK bool time_zone_convert(struct slice zone, struct tm local, time_t *out);

#endif
