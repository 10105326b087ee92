/* Reads cron expressions and finds the clock readings that match them. */
#include "wire/cron.h"

#include "wire/input.h"
#include "wire/time_zone.h"

#include <ctype.h>

enum { TEXT_MAX_BYTES = 512, SUNDAY = 7, NAME_SHORT_BYTES = 3 };
enum { LAST_WEEK = 0, WEEKS_MAX = 5 }; /* bits of cron.weeks */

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

static const char *const shorthands[][2] = {
    {"@yearly", "0 0 1 1 *"}, {"@annually", "0 0 1 1 *"}, {"@monthly", "0 0 1 * *"},
    {"@weekly", "0 0 * * 0"}, {"@daily", "0 0 * * *"},    {"@midnight", "0 0 * * *"},
    {"@hourly", "0 * * * *"},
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
        return err_set(err,
                       "the step \"%.*s\" is not from 1 to %d, as in */2; for a longer interval, "
                       "use everySeconds",
                       INPUT_QUOTE(step_text), most);
    if (cut_at(&text, '-', &end_text)) {
        if (!value_read(f, text, &first, err) || !value_read(f, end_text, &last, err))
            return false;
        if (f == &fields[CRON_WEEKDAY] && last == 0 && first > 0)
            last = SUNDAY;
        if (last < first)
            return err_set(err, "the range %d-%d runs backwards; write %d-%d,%d-%d", first, last,
                           first, f->high, f->low, last);
    } else if (!slice_is(text, "*")) {
        if (!value_read(f, text, &first, err))
            return false;
        last = stepped ? last : first;
    }
    for (int value = first; value <= last; value += step)
        *values |= UINT64_C(1) << value;
    return true;
}

/* "MON#1", or "FRIL" for the last one. */
static bool week_read(struct slice text, struct cron *cron, struct err *err)
{
    struct slice number;
    int weekday, week = LAST_WEEK;
    if (!cut_at(&text, '#', &number))
        text.n--;
    else if (!number_read(number, 1, WEEKS_MAX, &week))
        return err_set(err, "\"%.*s\" after # is not from 1 to %d", INPUT_QUOTE(number), WEEKS_MAX);
    if (text.n == 0)
        return err_set(err, "L and # follow a day, as in FRIL or MON#1");
    if (!value_read(&fields[CRON_WEEKDAY], text, &weekday, err))
        return false;
    cron->weeks[weekday % CRON_WEEK_DAYS] |= (uint8_t)(1U << week);
    return true;
}

static bool field_read(enum cron_field field, struct slice text, struct cron *cron, struct err *err)
{
    const struct field *f = &fields[field];
    if ((field == CRON_DAY || field == CRON_WEEKDAY) && slice_is(text, "?"))
        text = SLICE_LITERAL("*");
    for (bool more = true; more;) {
        struct slice item = text;
        more = cut_at(&item, ',', &text);
        bool last = item.n > 0 && toupper((unsigned char)item.p[item.n - 1]) == 'L', valid = true;
        if (field == CRON_DAY && last && item.n == 1) {
            cron->last_day = true;
        } else if (field == CRON_WEEKDAY && (last || memchr(item.p, '#', item.n) != NULL)) {
            valid = week_read(item, cron, err);
        } else {
            valid = item_read(f, item, &cron->values[field], err);
        }
        if (!valid)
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

/* month counts from 0. */
static int month_length(int month, bool leap)
{
    static const int days[] = {31, 28, 31, 30, 31, 30, 31, 31, 30, 31, 30, 31};
    return days[month] + (leap && month == 1);
}

static bool cron_has_day(const struct cron *cron, int day, int weekday, int length)
{
    unsigned weeks = 1U << ((day - 1) / CRON_WEEK_DAYS + 1);
    if (day + CRON_WEEK_DAYS > length)
        weeks |= 1U << LAST_WEEK;
    bool by_day = cron_has(cron, CRON_DAY, day) || (cron->last_day && day == length);
    bool by_weekday = cron_has(cron, CRON_WEEKDAY, weekday) || (cron->weeks[weekday] & weeks) != 0;
    return cron->either_day ? by_day || by_weekday : by_day && by_weekday;
}

/* Every date falls on every weekday in some leap year, and in some other year. */
static bool cron_ever_fires(const struct cron *cron, bool leap)
{
    for (int month = 0; month < fields[CRON_MONTH].high; month++) {
        int length = cron_has(cron, CRON_MONTH, month + 1) ? month_length(month, leap) : 0;
        for (int day = 1; day <= length; day++)
            for (int weekday = 0; weekday < CRON_WEEK_DAYS; weekday++)
                if (cron_has_day(cron, day, weekday, length))
                    return true;
    }
    return false;
}

static bool shorthand_expand(struct slice *text, struct err *err)
{
    for (size_t i = 0; i < sizeof shorthands / sizeof *shorthands; i++) {
        if (slice_is_any_case(*text, shorthands[i][0])) {
            *text = slice_of(shorthands[i][1]);
            return true;
        }
    }
    return err_set(err,
                   "cron: \"%.*s\" is not @hourly, @daily, @midnight, @weekly, @monthly, @yearly "
                   "or @annually; for an interval, use everySeconds",
                   INPUT_QUOTE(*text));
}

/* Other schedulers take the zone as a first word, CRON_TZ=... or TZ=... */
static bool zone_prefix_check(struct slice text, struct err *err)
{
    struct slice words[CRON_FIELDS], zone;
    if (words_split(text, words) == 0 || !cut_at(&words[0], '=', &zone) ||
        !(slice_is_any_case(words[0], "CRON_TZ") || slice_is_any_case(words[0], "TZ")))
        return true;
    const char *end = zone.p + zone.n;
    struct slice rest = slice_trim((struct slice){end, (size_t)(text.p + text.n - end)});
    return err_set(err, "cron: give the zone separately: cron \"%.*s\" with timezone \"%.*s\"",
                   SLICE_ARGS(rest), INPUT_QUOTE(zone));
}

static bool is_starred(struct slice word)
{
    return *word.p == '*' || *word.p == '?';
}

bool cron_parse(struct slice text, struct cron *out, struct err *err)
{
    struct slice words[CRON_FIELDS];
    if (text.n > TEXT_MAX_BYTES)
        return err_set(err, "cron: it has %zu bytes, the limit is %d", text.n, TEXT_MAX_BYTES);
    text = slice_trim(text);
    if (!zone_prefix_check(text, err))
        return false;
    if (text.n > 0 && *text.p == '@' && !shorthand_expand(&text, err))
        return false;
    size_t count = words_split(text, words);
    if (count != CRON_FIELDS)
        return err_set(err,
                       "cron: expected 5 fields (minute, hour, day of month, month, day of week), "
                       "found %zu; for example, \"30 9 * * MON-FRI\"",
                       count);
    *out = (struct cron){.either_day =
                             !is_starred(words[CRON_DAY]) && !is_starred(words[CRON_WEEKDAY])};
    for (enum cron_field field = 0; field < CRON_FIELDS; field++)
        if (!field_read(field, words[field], out, err))
            return false;
    out->values[CRON_WEEKDAY] |= cron_has(out, CRON_WEEKDAY, SUNDAY);
    return cron_ever_fires(out, true) || cron_ever_fires(out, false) ||
           err_set(err, "cron: day of month: none of the months has such a day, so it never fires");
}

static bool cron_has_date(const struct cron *cron, const struct tm *tm)
{
    int year = tm->tm_year + 1900;
    bool leap = year % 4 == 0 && (year % 100 != 0 || year % 400 == 0);
    return cron_has_day(cron, tm->tm_mday, tm->tm_wday, month_length(tm->tm_mon, leap));
}

time_t cron_next(const struct cron *cron, time_t wall)
{
    enum { MINUTE_SECONDS = 60, HOUR_SECONDS = 3600 };
    struct tm tm;
    time_t at = wall - wall % MINUTE_SECONDS + MINUTE_SECONDS;
    while (gmtime_r(&at, &tm) != NULL) {
        if (!cron_has(cron, CRON_MONTH, tm.tm_mon + 1))
            at = timegm(&(struct tm){.tm_year = tm.tm_year, .tm_mon = tm.tm_mon + 1, .tm_mday = 1});
        else if (!cron_has_date(cron, &tm))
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
