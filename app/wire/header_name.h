/* The names of a message's headers. They are accepted in any case, and stored in lower case. */
#ifndef WIRE_HEADER_NAME_H
#define WIRE_HEADER_NAME_H

#include "base/arena.h"
#include "base/err.h"

/* A copy in lower case. */
struct slice header_name_fold(struct arena *arena, struct slice name);

/* Checks the length and the characters of a folded name. */
[[nodiscard]] bool header_name_check(struct slice name, struct err *err);

#endif
