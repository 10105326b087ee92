/* Compares claims with a setting's list of values. */
#include "auth/accepted.h"

#include "auth/jose.h"

/* Takes the next value from *rest, a tail of the setting. Empty at the end. */
static struct slice accepted_next(const char *setting, const char **rest)
{
    const char *separator = strchr(setting, '=') == NULL ? "," : "";
    struct slice value = {0};
    while (value.n == 0 && **rest != '\0') {
        size_t n = strcspn(*rest, separator);
        value = slice_trim((struct slice){*rest, n});
        *rest += n + ((*rest)[n] != '\0');
    }
    return value;
}

bool accepted_has(const char *setting, struct slice value)
{
    const char *rest = setting;
    for (struct slice next = slice_of(setting); next.n > 0; next = accepted_next(setting, &rest))
        if (slice_equal(next, value))
            return true;
    return false;
}

bool accepted_in_claim(const char *setting, json_object *claim)
{
    if (!json_object_is_type(claim, json_type_array))
        return accepted_has(setting, jose_string(claim));
    for (size_t i = 0; i < json_object_array_length(claim); i++)
        if (accepted_has(setting, jose_string(json_object_array_get_idx(claim, i))))
            return true;
    return false;
}

struct slice accepted_first(const char *setting)
{
    const char *rest = setting;
    return accepted_next(setting, &rest);
}
