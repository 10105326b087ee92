/* What the parsers need to know about the text that where_write() writes. */
#ifndef WHERE_TEXT_FORM_H
#define WHERE_TEXT_FORM_H

#include "where/where.h"

/* Whether the byte can be part of a word, or of a step without quotes. */
bool text_form_is_bare(char byte);

[[nodiscard]] bool text_form_check_length(const struct where *where, struct err *err);

#endif
