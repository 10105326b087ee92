/* The units of durations, and their parser. */
#include "wire/duration.h"

#include <ctype.h>
#include <stdlib.h>
#include <string.h>

enum { MINUTE_MS = 60 * DURATION_SECOND_MS, HOUR_MS = 60 * MINUTE_MS, DAY_MS = 24 * HOUR_MS };

/* 0 for an unknown unit. Letter case counts, because M could mean months. */
static int64_t unit_ms_of(const char *word, size_t length)
{
    static const struct {
        const char *names[5];
        int64_t ms;
    } units[] = {
        {{"ms"}, 1},
        {{"s", "sec", "secs", "second", "seconds"}, DURATION_SECOND_MS},
        {{"m", "min", "mins", "minute", "minutes"}, MINUTE_MS},
        {{"h", "hr", "hour", "hours"}, HOUR_MS},
        {{"d", "day", "days"}, DAY_MS},
        {{"w", "week", "weeks"}, INT64_C(7) * DAY_MS},
    };
    for (size_t i = 0; i < sizeof units / sizeof *units; i++) {
        for (size_t k = 0; k < sizeof units->names / sizeof *units->names; k++) {
            const char *name = units[i].names[k];
            if (name != NULL && strlen(name) == length && strncmp(word, name, length) == 0)
                return units[i].ms;
        }
    }
    return 0;
}

/* Returns what follows the duration, or NULL if the text does not begin with one. */
static const char *duration_take(const char *p, int64_t *ms)
{
    *ms = 0;
    do {
        char *unit;
        if (!isdigit((unsigned char)*p))
            return NULL;
        int64_t count = strtoll(p, &unit, 10);
        unit += strspn(unit, " ");
        size_t length = strspn(unit, "abcdefghijklmnopqrstuvwxyz");
        int64_t unit_ms = unit_ms_of(unit, length);
        if (unit_ms == 0 || count > ((int64_t)DURATION_MAX_DAYS * DAY_MS - *ms) / unit_ms)
            return NULL;
        *ms += count * unit_ms;
        p = unit + length + strspn(unit + length, " ");
    } while (isdigit((unsigned char)*p));
    return p;
}

bool duration_parse(const char *text, int64_t unit_ms, int64_t *count)
{
    int64_t ms;
    const char *rest = duration_take(text + strspn(text, " +"), &ms);
    if (rest == NULL || *rest != '\0' || ms % unit_ms != 0)
        return false;
    *count = ms / unit_ms;
    return true;
}

bool duration_parse_relative(const char *text, int64_t *ms)
{
    if (strncmp(text, "now", strlen("now")) == 0)
        text += strlen("now");
    bool has_sign = *text == '-' || *text == '+';
    const char *rest = duration_take(text + has_sign, ms);
    if (rest == NULL || strcmp(rest, has_sign ? "" : "ago") != 0)
        return false;
    *ms = *text == '+' ? *ms : -*ms;
    return true;
}
