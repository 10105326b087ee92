/* Conditions on a message, which must all hold. They are given as a list or as text:
 *
 *   [{"field": "data.n", "op": ">=", "value": 5}, ["headers.kind", "in", ["a", "b"]]]
 *   data.n >= 5 and headers.kind in ('a', 'b')
 *
 * In the text form, a string stands in single or double quotes. A doubled quote is the quote, a
 * backslash makes the next character literal, and a line break stands for itself. A step of a path
 * is quoted like a string if it has a space, a control character, a quote or one of \.,=!<>()[],
 * as in data.'unit price'.net. The fields of a list have no quoting (field.h).
 *
 * Parsing what where_write() wrote gives the same conditions, and writing those gives the same
 * text. The text is valid UTF-8 without NUL. */
#ifndef WHERE_WHERE_H
#define WHERE_WHERE_H

#include "base/buf.h"
#include "where/field.h"

enum {
    WHERE_MAX_CONDITIONS = 16,
    WHERE_MAX_VALUES = 64,        /* of one `in` */
    WHERE_MAX_TEXT_BYTES = 16384, /* of what where_write() writes */
};

struct condition;

/* When zeroed, it has no condition and always holds. */
struct where {
    struct condition *conditions;
    size_t count;
};

/* Reads a string in the text form, or a list. An absent value, null, an empty list and blank text
 * are no condition. The result lives in the arena, and does not point into the input. An error
 * begins with "at character N" (from 1) or "at index N" (from 0) if one place is at fault, and
 * never quotes the input. */
MUST_CHECK bool where_parse(struct json_value value, struct arena *arena, struct where *out,
                            struct err *err);
MUST_CHECK bool where_parse_text(struct slice text, struct arena *arena, struct where *out,
                                 struct err *err);

/* Appends the text form that answers show; nothing for no condition. */
void where_write(const struct where *where, struct buf *out);

/* Uses `scratch` only to decode keys and strings with escapes. It may be freed after each call. */
bool where_holds(const struct where *where, const struct where_message *message,
                 struct arena *scratch);

#endif
