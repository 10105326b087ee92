/* JSON numbers as exact decimals, of any length and with any exponent. Each argument is the text
 * of a valid JSON number. */
#ifndef WHERE_DECIMAL_H
#define WHERE_DECIMAL_H

#include "base/arena.h"

enum { DECIMAL_MAX_PADDING = 64 }; /* zeros that decimal_plain() writes in place of an exponent */

/* Negative if a is less than b, 0 if they are equal, else positive. */
int decimal_compare(struct slice a, struct slice b);

/* The number without an exponent and without needless zeros: 5.0 and 0.5e1 give 5, and -0 gives 0.
 * A number that would need more padding than the limit is returned as it is. */
struct slice decimal_plain(struct slice number, struct arena *arena);

#endif
