/* Folds and checks the names of a message's headers. */
#include "wire/header_name.h"

#include <ctype.h>

enum { HEADER_NAME_MAX_BYTES = 64 };

struct slice header_name_fold(struct arena *arena, struct slice name)
{
    char *folded = arena_alloc(arena, name.n + 1);
    for (size_t i = 0; i < name.n; i++)
        folded[i] = (char)tolower((unsigned char)name.p[i]);
    return (struct slice){folded, name.n};
}

bool header_name_check(struct slice name, struct err *err)
{
    static const char allowed[] = "abcdefghijklmnopqrstuvwxyz0123456789._-";
    bool valid = name.n > 0 && name.n <= HEADER_NAME_MAX_BYTES;
    for (size_t i = 0; valid && i < name.n; i++)
        valid = name.p[i] != '\0' && strchr(allowed, name.p[i]) != NULL;
    return valid || err_set(err, "a name must be 1 to %d characters of a-z, 0-9, '.', '_' and '-'",
                            HEADER_NAME_MAX_BYTES);
}
