/* Finds a preference in a list such as: respond-async, handling="strict"; note="a,b" */
#include "wire/prefer.h"

/* Takes the text before the first separator that is not in quotes, and that separator. */
static struct slice take_until(struct slice *rest, char separator)
{
    bool quoted = false, escaped = false;
    size_t n = 0;
    for (; n < rest->n && (quoted || rest->p[n] != separator); n++) {
        if (rest->p[n] == '"' && !escaped)
            quoted = !quoted;
        escaped = quoted && !escaped && rest->p[n] == '\\';
    }
    struct slice taken = {rest->p, n};
    size_t used = n < rest->n ? n + 1 : n;
    *rest = (struct slice){rest->p + used, rest->n - used};
    return slice_trim(taken);
}

/* The RFC's values are case-sensitive, but whoever sends "Strict" does not want a lenient answer.
 */
static bool value_is_strict(struct slice value)
{
    char plain[sizeof "strict"];
    size_t n = 0;
    if (value.n < 2 || value.p[0] != '"' || value.p[value.n - 1] != '"')
        return slice_is_any_case(value, "strict");
    for (size_t i = 1; i < value.n - 1 && n < sizeof plain; i++) {
        if (value.p[i] == '\\')
            i++;
        plain[n++] = value.p[i];
    }
    return slice_is_any_case((struct slice){plain, n}, "strict");
}

bool prefer_is_strict(struct slice header)
{
    while (header.n > 0) {
        struct slice element = take_until(&header, ',');
        struct slice preference = take_until(&element, ';');
        if (slice_is_any_case(take_until(&preference, '='), "handling"))
            return value_is_strict(slice_trim(preference));
    }
    return false;
}
