/* Splits a rate at its slash. */
#include "wire/rate.h"

#include "wire/duration.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

static const char digits[] = "0123456789";

/* Seconds, a duration, or a unit alone. */
static bool period_parse(const char *text, int64_t *seconds)
{
    char duration[64];
    if (*text != '\0' && text[strspn(text, digits)] == '\0') {
        *seconds = strtoll(text, NULL, 10);
        return true;
    }
    const char *one = strpbrk(text, digits) != NULL ? "" : "1";
    return snprintf(duration, sizeof duration, "%s%s", one, text) < (int)sizeof duration &&
           duration_parse(duration, DURATION_SECOND_MS, seconds);
}

bool rate_parse(const char *text, struct rate *out)
{
    const char *rest = text + strspn(text, digits);
    *out = (struct rate){.count = strtoll(text, NULL, 10), .seconds = 1};
    return rest > text &&
           (*rest == '\0' || (*rest == '/' && period_parse(rest + 1, &out->seconds)));
}
