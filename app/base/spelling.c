/* The edit distance of two names. */
#include "base/spelling.h"

#include <ctype.h>
#include <sys/param.h>

enum { TYPED_MAX_BYTES = 95 };

size_t spelling_edits(struct slice typed, struct slice name)
{
    size_t n = MIN(typed.n, TYPED_MAX_BYTES), row[TYPED_MAX_BYTES + 1] = {0};
    for (size_t i = 0; i <= n; i++)
        row[i] = i;
    for (size_t at = 0; at < name.n; at++) {
        size_t diagonal = row[0]++;
        for (size_t i = 1; i <= n; i++) {
            size_t replaced = diagonal + (toupper((unsigned char)typed.p[i - 1]) !=
                                          toupper((unsigned char)name.p[at]));
            diagonal = row[i];
            row[i] = MIN(replaced, MIN(row[i], row[i - 1]) + 1);
        }
    }
    return row[n];
}
