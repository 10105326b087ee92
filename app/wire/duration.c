/* The units of durations, and their parser. Options are read by configure_number_v1, and
 * tests/e2e/control/option_changes.test.mjs holds both to the same spellings. */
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

/* Three decimal places are not read, because they could be thousands. */
static const char *hundredths_take(const char *p, int64_t *hundredths)
{
    *hundredths = 0;
    if (p[0] != '.' || !isdigit((unsigned char)p[1]))
        return p;
    *hundredths = INT64_C(10) * (p[1] - '0');
    if (!isdigit((unsigned char)p[2]))
        return p + 2;
    *hundredths += p[2] - '0';
    return p + 3;
}

/* Returns what follows the duration, or NULL unless the text begins with one of whole
 * milliseconds. */
static const char *duration_take(const char *p, int64_t *ms)
{
    enum { PARTS_MAX = 6, DIGITS_MAX = 18, HUNDRED = 100 };
    constexpr int64_t MAX_MS = (int64_t)DURATION_MAX_DAYS * DAY_MS;
    int64_t total = 0, fraction; /* in hundredths, of a millisecond and of the part's unit */
    int parts = 0;
    do {
        size_t digits = strspn(p, "0123456789");
        if (digits == 0 || digits > DIGITS_MAX || ++parts > PARTS_MAX)
            return NULL;
        int64_t count = strtoll(p, NULL, 10);
        const char *unit = hundredths_take(p + digits, &fraction);
        unit += strspn(unit, " ");
        size_t length = strspn(unit, "abcdefghijklmnopqrstuvwxyz");
        int64_t unit_ms = unit_ms_of(unit, length);
        if (unit_ms == 0 || count > MAX_MS / unit_ms)
            return NULL;
        total += (count * HUNDRED + fraction) * unit_ms;
        p = unit + length + strspn(unit + length, " ");
    } while (isdigit((unsigned char)*p));
    *ms = total / HUNDRED;
    return total % HUNDRED == 0 && total <= MAX_MS * HUNDRED ? p : NULL;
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
