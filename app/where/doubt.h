/* Finds paths and conditions that are valid, but probably mean something else than their author
 * thinks. Only new input is checked, so stored conditions keep their literal meaning. */
#ifndef WHERE_DOUBT_H
#define WHERE_DOUBT_H

#include "where/where.h"

/* Whether a step looks like another language's syntax, or holds invisible characters. */
bool doubt_step(struct slice step);

/* Fails, with the likely spelling, if the field has such a step without quotes. */
[[nodiscard]] bool doubt_field(const struct field *field, struct err *err);

/* Fails for such a field, and for text that is compared with another type. Text that is compared
 * by order and an array after `contains` can be meant, so they only draw a warning in the current
 * input (wire/input.h). */
[[nodiscard]] bool doubt_where(const struct where *where, struct err *err);

#endif
