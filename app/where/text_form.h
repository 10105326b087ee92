/* What the parsers need to know about the text that where_write() writes. */
#ifndef WHERE_TEXT_FORM_H
#define WHERE_TEXT_FORM_H

#include "where/where.h"

/* Whether the byte continues a word or an unquoted step. Stored conditions rely on this, so it
 * allows more than new input may have (step.h). */
bool text_form_is_bare(char byte);

/* Decodes the string whose quote begins the text into `out`, which it clears first. Returns its
 * length in the text, or 0 if the closing quote is missing. */
size_t text_form_read_string(struct slice text, struct buf *out);

void text_form_write_field(const struct field *field, struct buf *out);

[[nodiscard]] bool text_form_check_length(const struct where *where, struct err *err);

#endif
