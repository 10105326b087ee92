/* Compares and checks the text that conditions and partition names consist of. */
#include "where/value.h"

#include "wire/utf8.h"

enum { ESCAPE_MAX_BYTES = 6 }; /* the longest JSON for one byte, as in \u0061 */

bool where_string_is(struct json_value string, struct slice bytes, struct arena *scratch)
{
    size_t written = string.raw.n - 2;
    return written >= bytes.n && written <= bytes.n * ESCAPE_MAX_BYTES &&
           slice_equal(json_string_bytes(string, scratch), bytes);
}

bool where_check_storable(struct slice text, struct err *err)
{
    if (text.n > 0 && memchr(text.p, '\0', text.n) != NULL)
        return err_set(err, "the character NUL is not allowed");
    return utf8_valid(text) || err_set(err, "a lone surrogate or invalid UTF-8 is not allowed");
}
