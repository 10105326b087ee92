/* JSON numbers as exact decimals, of any length and with any exponent. Each slice is the text of a
 * valid JSON number. */
#ifndef WHERE_DECIMAL_H
#define WHERE_DECIMAL_H

#include "base/arena.h"

#include <stdint.h>

enum { DECIMAL_MAX_PADDING = 64 }; /* zeros that decimal_plain() writes in place of an exponent */

struct exponent {
    int sign;
    struct slice digits; /* without leading zeros */
};

/* The value is sign * 0.DIGITS * 10^(point + exponent). It points into its text. */
struct decimal {
    int sign;            /* 0 for zero */
    struct slice digits; /* from the first to the last that is not 0; may include the '.' */
    int64_t point;
    struct exponent exponent;
};

struct decimal decimal_read(struct slice text);

/* Negative if a is less than b, 0 if they are equal, else positive. The shorter of them bounds the
 * cost. */
int decimal_compare(const struct decimal *a, const struct decimal *b);

/* The number without an exponent and without needless zeros: 5.0 and 0.5e1 give 5, and -0 gives 0.
 * A number that would need more padding than the limit is returned as it is. */
struct slice decimal_plain(struct slice number, struct arena *arena);

#endif
