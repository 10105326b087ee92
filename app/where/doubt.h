/* Warns of paths and conditions that are valid, but probably mean something else than their author
 * thinks. The warnings go to the current input (wire/input.h), and begin with `option`. */
#ifndef WHERE_DOUBT_H
#define WHERE_DOUBT_H

#include "where/where.h"

/* A step that looks like another language's syntax, or that holds invisible characters. */
void doubt_field(const char *option, const struct field *field);

/* The same for each field, text that is compared with a number or by order, and an array after
 * `contains`. */
void doubt_where(const char *option, const struct where *where);

#endif
