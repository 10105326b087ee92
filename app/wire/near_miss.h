/* Whether a name that a client has sent was meant as one of the API's. */
#ifndef WIRE_NEAR_MISS_H
#define WIRE_NEAR_MISS_H

#include "base/slice.h"

/* From the farthest to the nearest. Letter case, '_', '-' and spaces never count. */
enum near_miss {
    MISS_FOREIGN,
    MISS_TYPO,    /* one letter after the first is missing, added, changed or swapped */
    MISS_SYNONYM, /* another unit of time or none, or a usual other name, such as group */
    MISS_SAME_LETTERS,
};

enum near_miss near_miss_of(struct slice sent, const char *known);

#endif
