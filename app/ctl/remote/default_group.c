/* The words for the default group. */
#include "ctl/remote/default_group.h"

#include "ctl/remote/answer.h"

#include <string.h>
#include <unistd.h>

bool default_group_is(const char *name)
{
    return name != NULL && strcmp(name, DEFAULT_GROUP) == 0;
}

const char *default_group_as(const char *words, const char *name)
{
    return default_group_is(name) ? words : name;
}

const char *default_group_or_named(struct arena *arena, const char *name)
{
    return default_group_is(name) ? "default group" : answer_format(arena, "group %s", name);
}

const char *default_group_reword(struct arena *arena, const char *text)
{
    static const char *const forms[] = {"group \"" DEFAULT_GROUP "\"", "\"" DEFAULT_GROUP "\""};
    if (strstr(text, DEFAULT_GROUP) == NULL || !isatty(STDOUT_FILENO))
        return text;
    for (size_t i = 0; i < sizeof forms / sizeof *forms; i++) {
        const char *found = strstr(text, forms[i]);
        if (found != NULL)
            return answer_format(arena, "%.*sdefault group%s", (int)(found - text), text,
                                 found + strlen(forms[i]));
    }
    return default_group_as("default group", text);
}
