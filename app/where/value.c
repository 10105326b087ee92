/* Checks the text that conditions and partition names consist of. */
#include "where/value.h"

#include "wire/utf8.h"

bool where_check_storable(struct slice text, struct err *err)
{
    if (text.n > 0 && memchr(text.p, '\0', text.n) != NULL)
        return err_set(err, "the character NUL is not allowed");
    return utf8_valid(text) || err_set(err, "a lone surrogate or invalid UTF-8 is not allowed");
}
