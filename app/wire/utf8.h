/* UTF-8 validity (RFC 3629: no overlong forms, no surrogates, nothing above U+10FFFF). */
#ifndef WIRE_UTF8_H
#define WIRE_UTF8_H

#include "base/slice.h"

/* Bytes of the well-formed sequence at p (1 to 4), or 0 when there is none within n bytes. */
size_t utf8_sequence(const char *p, size_t n);

bool utf8_valid(struct slice text);

/* Copies text that was pasted from a page or formatted by a locale. Each Unicode space becomes an
 * ASCII one, and characters without width are left out. `out` has room for text.n bytes. */
struct slice utf8_plain_spaces(struct slice text, char *out);

#endif
