/* What editors, word processors and scripts leave in a value that a person has typed. */
#ifndef WIRE_TYPED_H
#define WIRE_TYPED_H

#include "base/slice.h"

/* For numbers, times and keywords, never for names or payloads. Copies the text with ASCII spaces
 * and hyphens, and without invisible characters or outer white space. `out` has room for text.n + 1
 * bytes, may be text.p, and is returned as a C string. */
char *typed_plain(struct slice text, char *out);

/* The text without white space and invisible characters at its ends. */
struct slice typed_trim(struct slice text);

/* Each gives the bytes of such a character at the start of the text, or 0. */
size_t typed_dash(struct slice text);
size_t typed_curly_quote(struct slice text);
size_t typed_invisible(struct slice text);

/* Whether the text starts with ${NAME}, $NAME, $(command), {{ name }} or %NAME%. */
bool typed_is_variable(struct slice text);

/* What a name has that was probably not meant, such as "an unexpanded variable", or NULL. */
const char *typed_doubt(struct slice name);

/* The same for a queue that does not exist yet. Its name may also be a list, or lack a part. */
const char *typed_new_queue_doubt(struct slice name);

#endif
