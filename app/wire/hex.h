/* Hexadecimal text, as PostgreSQL's encode() writes it. */
#ifndef WIRE_HEX_H
#define WIRE_HEX_H

#include "base/buf.h"

#include <stdint.h>

/* Writes text.n / 2 bytes. Either letter case; false on an odd length or another character. */
[[nodiscard]] bool hex_decode(struct slice text, uint8_t *out);

/* Appends the text, in lower case. */
void hex_encode(const void *bytes, size_t count, struct buf *out);

#endif
