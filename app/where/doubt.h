/* Finds paths and conditions that are valid, but probably mean something else than their author
 * thinks. Only new input is checked, so stored conditions keep their literal meaning. */
#ifndef WHERE_DOUBT_H
#define WHERE_DOUBT_H

#include "where/where.h"

/* Fails if a step lacks the quotes that it needs (step.h). The error shows the quoted path. */
[[nodiscard]] bool doubt_field(const struct field *field, struct err *err);

/* Fails for such a field, and for text that is compared with another type. Text that is compared
 * by order and an array after `contains` can be meant, so they only draw a warning in the current
 * input (wire/input.h). */
[[nodiscard]] bool doubt_where(const struct where *where, struct err *err);

#endif
