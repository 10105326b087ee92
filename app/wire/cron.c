/* Reads cron expressions and finds the clock readings that match them. */
#include "wire/cron.h"

#include "wire/input.h"
#include "wire/time_zone.h"

#include <ctype.h>

enum { TEXT_MAX_BYTES = 512, SUNDAY = 7, NAME_SHORT_BYTES = 3 };

static const char *const month_names[] = {"january",  "february", "march",  "april",     "may",
                                          "june",     "july",     "august", "september", "october",
                                          "november", "december", NULL};
static const char *const weekday_names[] = {"sunday",   "monday", "tuesday",  "wednesday",
                                            "thursday", "friday", "saturday", NULL};

static const struct field {
    const char *name;
    int low, high;
    const char *const *names; /* of the values from `low` on */
} fields[CRON_FIELDS] = {
    [CRON_MINUTE] = {"minute", 0, 59, NULL},
    [CRON_HOUR] = {"hour", 0, 23, NULL},
    [CRON_DAY] = {"day of month", 1, 31, NULL},
    [CRON_MONTH] = {"month", 1, 12, month_names},
    [CRON_WEEKDAY] = {"day of week", 0, SUNDAY, weekday_names},
};

static bool cron_has(const struct cron *cron, enum cron_field field, int value)
{
    return (cron->values[field] >> value) & 1;
}

/* Cuts *text at the first separator, and returns whether it had one. *rest is what follows it. */
static bool cut_at(struct slice *text, char separator, struct slice *rest)
{
    const char *at = text->n > 0 ? memchr(text->p, separator, text->n) : NULL;
    if (at == NULL)
        return false;
    size_t before = (size_t)(at - text->p);
    *rest = (struct slice){at + 1, text->n - before - 1};
    text->n = before;
    return true;
}

static bool number_read(struct slice text, int low, int high, int *out)
{
    *out = 0;
    for (size_t i = 0; i < text.n; i++) {
        if (!isdigit((unsigned char)text.p[i]) || *out > high)
            return false;
        *out = *out * 10 + (text.p[i] - '0');
    }
    return text.n > 0 && *out >= low && *out <= high;
}

static bool value_read(const struct field *f, struct slice text, int *out, struct err *err)
{
    for (int i = 0; f->names != NULL && f->names[i] != NULL; i++) {
        *out = f->low + i;
        if (slice_is_any_case(text, f->names[i]) ||
            (text.n == NAME_SHORT_BYTES && strncasecmp(text.p, f->names[i], text.n) == 0))
            return true;
    }
    return number_read(text, f->low, f->high, out) ||
           err_set(err, "\"%.*s\" is not %sfrom %d to %d", INPUT_QUOTE(text),
                   f->names != NULL ? "a name or " : "", f->low, f->high);
}

/* A star, a value or a range, with an optional step. A value with a step runs to the field's end.
 */
static bool item_read(const struct field *f, struct slice text, uint64_t *values, struct err *err)
{
    struct slice step_text, end_text;
    int first = f->low, last = f->high, step = 1, most = f->high - f->low + 1;
    bool stepped = cut_at(&text, '/', &step_text);
    if (stepped && !number_read(step_text, 1, most, &step))
        return err_set(err, "the step \"%.*s\" is not from 1 to %d", INPUT_QUOTE(step_text), most);
    if (cut_at(&text, '-', &end_text)) {
        if (!value_read(f, text, &first, err) || !value_read(f, end_text, &last, err))
            return false;
        if (f == &fields[CRON_WEEKDAY] && last == 0 && first > 0)
            last = SUNDAY;
        if (last < first)
            return err_set(err, "the range %d-%d runs backwards", first, last);
    } else if (!slice_is(text, "*")) {
        if (!value_read(f, text, &first, err))
            return false;
        last = stepped ? last : first;
    }
    for (int value = first; value <= last; value += step)
        *values |= UINT64_C(1) << value;
    return true;
}

static bool field_read(const struct field *f, struct slice text, uint64_t *values, struct err *err)
{
    for (bool more = true; more;) {
        struct slice item = text;
        more = cut_at(&item, ',', &text);
        if (!item_read(f, item, values, err))
            return err_prefix(err, "cron: %s", f->name);
    }
    return true;
}

/* Returns the number of words, and keeps the first CRON_FIELDS of them. */
static size_t words_split(struct slice text, struct slice words[CRON_FIELDS])
{
    size_t count = 0;
    for (size_t start = 0, end = 0; end <= text.n; end++) {
        if (end < text.n && !isspace((unsigned char)text.p[end]))
            continue;
        if (end > start && count++ < CRON_FIELDS)
            words[count - 1] = (struct slice){text.p + start, end - start};
        start = end + 1;
    }
    return count;
}

/* Every date that exists falls on every weekday in some year. */
static bool cron_ever_fires(const struct cron *cron)
{
    static const int month_days[] = {31, 29, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    int first_day = __builtin_ctzll(cron->values[CRON_DAY]);
    for (int month = 1; month <= fields[CRON_MONTH].high; month++)
        if (cron_has(cron, CRON_MONTH, month) && first_day <= month_days[month - 1])
            return true;
    return cron->either_day;
}

bool cron_parse(struct slice text, struct cron *out, struct err *err)
{
    struct slice words[CRON_FIELDS];
    if (text.n > TEXT_MAX_BYTES)
        return err_set(err, "cron: it has %zu bytes, the limit is %d", text.n, TEXT_MAX_BYTES);
    size_t count = words_split(text, words);
    if (count != CRON_FIELDS)
        return err_set(err,
                       "cron: expected 5 fields (minute, hour, day of month, month, day of week), "
                       "found %zu",
                       count);
    *out = (struct cron){.either_day = *words[CRON_DAY].p != '*' && *words[CRON_WEEKDAY].p != '*'};
    for (size_t i = 0; i < CRON_FIELDS; i++)
        if (!field_read(&fields[i], words[i], &out->values[i], err))
            return false;
    out->values[CRON_WEEKDAY] |= cron_has(out, CRON_WEEKDAY, SUNDAY);
    return cron_ever_fires(out) ||
           err_set(err, "cron: day of month: none of the months has such a day, so it never fires");
}

static bool cron_has_day(const struct cron *cron, const struct tm *tm)
{
    bool day = cron_has(cron, CRON_DAY, tm->tm_mday);
    bool weekday = cron_has(cron, CRON_WEEKDAY, tm->tm_wday);
    return cron->either_day ? day || weekday : day && weekday;
}

time_t cron_next(const struct cron *cron, time_t wall)
{
    enum { MINUTE_SECONDS = 60, HOUR_SECONDS = 3600 };
    struct tm tm;
    time_t at = wall - wall % MINUTE_SECONDS + MINUTE_SECONDS;
    while (gmtime_r(&at, &tm) != NULL) {
        if (!cron_has(cron, CRON_MONTH, tm.tm_mon + 1))
            at = timegm(&(struct tm){.tm_year = tm.tm_year, .tm_mon = tm.tm_mon + 1, .tm_mday = 1});
        else if (!cron_has_day(cron, &tm))
            at += DAY_SECONDS - at % DAY_SECONDS;
        else if (!cron_has(cron, CRON_HOUR, tm.tm_hour))
            at += HOUR_SECONDS - at % HOUR_SECONDS;
        else if (!cron_has(cron, CRON_MINUTE, tm.tm_min))
            at += MINUTE_SECONDS;
        else
            break;
    }
    return at;
}

bool cron_has_every_hour(const struct cron *cron)
{
    return __builtin_popcountll(cron->values[CRON_HOUR]) == fields[CRON_HOUR].high + 1;
}
