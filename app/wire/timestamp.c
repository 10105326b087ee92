/* Reads times: a word, a number since 1970, or a date with an optional time of day and zone. */
#include "wire/timestamp.h"

#include "base/clock.h"
#include "wire/input.h"
#include "wire/time_zone.h"
#include "wire/utf8.h"

#include <ctype.h>
#include <fnmatch.h>

#define SECOND_US   INT64_C(1000000)
#define DAY_US      (86400 * SECOND_US)
#define EARLIEST_US (-INT64_C(62135596800) * SECOND_US) /* 0001-01-01 */
#define LATEST_US   (INT64_C(253402300799) * SECOND_US) /* 9999-12-31 */
#define DIGITS      "0123456789"
#define LETTERS     "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ"

enum { TIMESTAMP_MAX_BYTES = 127, JULIAN_DAY_OF_1970 = 2440588 };

/* The parts found so far. Year, month and day are 0 until they are found. */
struct scan {
    const char *p; /* the rest of the text, NUL-terminated */
    int year, month, day, hour, minute, second;
    int64_t microsecond;
    int offset_seconds; /* east of UTC */
    struct slice zone;  /* a tzdata name */
    struct slice label; /* the name or abbreviation that decides the offset */
    bool has_clock, has_midnight, has_zone_name, has_offset, before_christ;
    bool ends_range;   /* a date alone means its last microsecond */
    bool date_alone;   /* a date without a time of day was read */
    const char *guess; /* how an ambiguous part was read, for a warning */
};

static bool take(struct scan *s, char c)
{
    bool found = *s->p == c;
    s->p += found;
    return found;
}

static size_t digits_ahead(const struct scan *s)
{
    return strspn(s->p, DIGITS);
}

static bool take_number(struct scan *s, size_t min_digits, size_t max_digits, int *out)
{
    size_t count = 0;
    for (*out = 0; count < max_digits && isdigit((unsigned char)*s->p); count++)
        *out = *out * 10 + (*s->p++ - '0');
    return count >= min_digits;
}

/* Years of one or two digits run from 1970 to 2069. */
static bool take_year(struct scan *s, size_t digits)
{
    if (s->year != 0 || digits > 6 || !take_number(s, 1, digits, &s->year))
        return false;
    if (digits <= 2) {
        s->year += s->year < 70 ? 2000 : 1900;
        s->guess = "a short year lies between 1970 and 2069";
    }
    return true;
}

/* An optional decimal fraction of a unit, in microseconds. */
static int64_t take_fraction(struct scan *s, int64_t unit_us)
{
    int64_t us = 0;
    if ((*s->p != '.' && *s->p != ',') || !isdigit((unsigned char)s->p[1]))
        return 0;
    for (s->p++; isdigit((unsigned char)*s->p); s->p++) {
        unit_us /= 10;
        us += unit_us * (*s->p - '0');
    }
    return us;
}

/* 12:00, 12:00:00.5, 1200 or 120000.5 */
static bool take_clock(struct scan *s)
{
    s->has_clock = true;
    if (!take_number(s, 1, 2, &s->hour))
        return false;
    bool colons = take(s, ':');
    size_t min_digits = colons ? 1 : 2;
    if (!take_number(s, min_digits, 2, &s->minute))
        return false;
    if (colons ? take(s, ':') : digits_ahead(s) > 0) {
        if (!take_number(s, min_digits, 2, &s->second))
            return false;
        s->microsecond = take_fraction(s, SECOND_US);
    }
    return digits_ahead(s) == 0;
}

/* +2, +0200 or -02:00. The plus sign is optional, because a query string turns it into a space. */
static bool take_offset(struct scan *s)
{
    int hours, minutes = 0, seconds = 0;
    bool west = !take(s, '+') && take(s, '-');
    s->p += strspn(s->p, " ");
    if (s->has_offset || s->offset_seconds != 0 || s->zone.n > 0 ||
        !take_number(s, 1, digits_ahead(s) == 3 ? 1 : 2, &hours))
        return false;
    if ((take(s, ':') || digits_ahead(s) > 0) && !take_number(s, 1, 2, &minutes))
        return false;
    if (take(s, ':') && !take_number(s, 1, 2, &seconds))
        return false;
    s->has_offset = true;
    s->offset_seconds = (west ? -1 : 1) * (hours * 3600 + minutes * 60 + seconds);
    return hours <= 15 && minutes <= 59 && seconds <= 59;
}

static void set_date(struct scan *s, time_t instant)
{
    struct tm tm = {0};
    (void)gmtime_r(&instant, &tm);
    s->year = tm.tm_year + 1900;
    s->month = tm.tm_mon + 1;
    s->day = tm.tm_mday;
}

/* 2026-060: the year and the day of the year. */
static bool take_ordinal_date(struct scan *s, char separator)
{
    int year, day;
    if (!take_number(s, 4, 4, &year) || !take(s, separator) || !take_number(s, 3, 3, &day))
        return false;
    set_date(s, timegm(&(struct tm){.tm_year = year - 1900, .tm_mday = day}));
    return s->year == year;
}

/* An ordinal date, or three numbers with the year first or last. */
static bool take_numeric_date(struct scan *s, char separator)
{
    int first, second;
    if (digits_ahead(s) == 4 && strspn(s->p + 5, DIGITS) == 3)
        return take_ordinal_date(s, separator);
    if (digits_ahead(s) > 2)
        return take_year(s, digits_ahead(s)) && take(s, separator) &&
               take_number(s, 1, 2, &s->month) && take(s, separator) &&
               take_number(s, 1, 2, &s->day);
    if (!take_number(s, 1, 2, &first) || !take(s, separator) || !take_number(s, 1, 2, &second) ||
        !take(s, separator))
        return false;
    bool day_first = first > 12 && digits_ahead(s) == 4; /* 25/12/26 may begin with the year */
    s->month = day_first ? second : first;
    s->day = day_first ? first : second;
    if (!take_year(s, digits_ahead(s)))
        return false;
    if (s->day <= 12 && s->day != s->month)
        s->guess = "the month comes first";
    return true;
}

/* The number in J2451187 or J2451187.5. As in PostgreSQL, the day begins at midnight. */
static bool take_julian_day(struct scan *s)
{
    int day;
    s->p += strspn(s->p, " ");
    if (!take_number(s, 7, 7, &day) || digits_ahead(s) > 0)
        return false;
    set_date(s, (time_t)(day - JULIAN_DAY_OF_1970) * 86400);
    s->has_clock = *s->p == '.';
    s->microsecond = take_fraction(s, DAY_US);
    return true;
}

static bool has_no_date_part(const struct scan *s)
{
    return s->year == 0 && s->month == 0 && s->day == 0;
}

static bool has_date(const struct scan *s)
{
    return s->year > 0 && s->month > 0 && s->day > 0;
}

/* A part that starts with a digit. Its meaning depends on its shape and on what is still missing.
 */
static bool take_numeric_part(struct scan *s)
{
    size_t digits = digits_ahead(s);
    char next = s->p[digits];
    if (has_date(s) || (next == ':' && digits <= 2))
        return s->has_clock ? take_offset(s) : take_clock(s);
    if (has_no_date_part(s)) {
        struct scan date = *s;
        if (next != '\0' && strchr("-/. ", next) != NULL && take_numeric_date(&date, next) &&
            has_date(&date) && digits_ahead(&date) == 0) {
            *s = date;
            return true;
        }
        if (digits == 6 || digits == 8 || digits == 14)
            return take_year(s, digits == 6 ? 2 : 4) && take_number(s, 2, 2, &s->month) &&
                   take_number(s, 2, 2, &s->day) && has_date(s);
    }
    return digits <= 2 && s->day == 0 ? take_number(s, 1, 2, &s->day) : take_year(s, digits);
}

/* The position, from 1, of the name that the word spells or abbreviates; 0 if there is none. */
static int name_position(struct slice word, const char *const *names)
{
    for (int i = 0; word.n >= 3 && names[i] != NULL; i++)
        if (strncasecmp(word.p, names[i], word.n) == 0)
            return i + 1;
    return 0;
}

/* A zone name after a numeric offset only labels it, as in "+0100 CET". */
static bool take_zone(struct scan *s, struct slice word)
{
    int minutes = 0;
    if (s->has_zone_name)
        return false;
    s->has_zone_name = true;
    /* Europe/Rome, EST5EDT, GB-Eire */
    if (*s->p == '/' || fnmatch("[-0-9][A-Za-z]*", s->p, 0) == 0) {
        s->p += strspn(s->p, LETTERS DIGITS "/_+-");
        s->zone = (struct slice){word.p, (size_t)(s->p - word.p)};
    } else if (!time_zone_offset(word, &minutes)) {
        s->zone = word;
    }
    if (s->has_offset)
        return true;
    s->offset_seconds = minutes * 60;
    s->label = (struct slice){word.p, (size_t)(s->p - word.p)};
    if (slice_is_any_case(word, "IST"))
        s->guess = "IST is Israel Standard Time";
    return true;
}

static bool take_relative_day(struct scan *s, struct slice word)
{
    static const char *const days[] = {"yesterday", "today", "tomorrow"};
    for (int i = 0; i < 3; i++) {
        if (slice_is_any_case(word, days[i])) {
            set_date(s, (clock_wall_us() + (i - 1) * DAY_US) / SECOND_US);
            return true;
        }
    }
    return false;
}

static bool take_word(struct scan *s)
{
    static const char *const months[] = {"january",  "february", "march",  "april",     "may",
                                         "june",     "july",     "august", "september", "october",
                                         "november", "december", NULL};
    static const char *const weekdays[] = {"monday", "tuesday",  "wednesday", "thursday",
                                           "friday", "saturday", "sunday",    NULL};
    struct slice word = {s->p, strspn(s->p, LETTERS)};
    s->p += word.n;
    if (slice_is_any_case(word, "T") || slice_is_any_case(word, "at"))
        return !s->has_clock && *s->p != '\0';
    if (name_position(word, weekdays) > 0 || slice_is_any_case(word, "weds") ||
        slice_is_any_case(word, "on") || slice_is_any_case(word, "AD"))
        return true;
    if (slice_is_any_case(word, "allballs")) { /* PostgreSQL's word for midnight */
        s->has_midnight = true;
        return !s->has_clock;
    }
    if (slice_is_any_case(word, "DST") && s->has_zone_name && s->zone.n == 0) {
        s->offset_seconds += 3600;
        s->label.n = 0;
        return true;
    }
    if (slice_is_any_case(word, "BC")) {
        s->before_christ = true;
        return true;
    }
    if (has_no_date_part(s) && take_relative_day(s, word))
        return true;
    if (slice_is_any_case(word, "J") || slice_is_any_case(word, "JD") ||
        slice_is_any_case(word, "julian"))
        return has_no_date_part(s) && !s->has_clock && take_julian_day(s);
    if (s->month == 0 && name_position(word, months) > 0) {
        s->month = name_position(word, months);
        return true;
    }
    bool afternoon = slice_is_any_case(word, "pm");
    if (afternoon || slice_is_any_case(word, "am")) {
        if (!s->has_clock || s->hour > 12)
            return false;
        s->hour = s->hour % 12 + (afternoon ? 12 : 0);
        return true;
    }
    return take_zone(s, word);
}

static bool take_part(struct scan *s)
{
    char c = *s->p;
    if (isdigit((unsigned char)c))
        return take_numeric_part(s);
    if (isalpha((unsigned char)c))
        return take_word(s);
    if (c == '+' || (c == '-' && (s->has_clock || has_date(s))))
        return take_offset(s);
    if (s->has_offset && (c == '(' || c == '[')) { /* JavaScript and Java append the zone's name */
        s->p += strcspn(s->p, ")]");
        return take(s, c == '(' ? ')' : ']');
    }
    if (strchr(" \t\r\n,;_'\"()[]", c) != NULL || (c == '.' && s->p[1] == '\0'))
        return take(s, c);
    if (c == ':') /* access logs write 01/Mar/2026:10:00:00 */
        return has_date(s) && !s->has_clock && take(s, c);
    return !has_date(s) && (take(s, '-') || take(s, '/') || take(s, '.'));
}

static bool parse_calendar(struct scan *s, int64_t *out)
{
    while (*s->p != '\0')
        if (!take_part(s))
            return false;
    s->date_alone = !s->has_clock && !s->has_midnight;
    if (s->date_alone && s->ends_range) {
        s->hour = 23;
        s->minute = s->second = 59;
        s->microsecond = SECOND_US - 1;
    }
    bool end_of_day = s->hour == 24 && s->minute == 0 && s->second == 0 && s->microsecond == 0;
    if (!has_date(s) || (s->hour > 23 && !end_of_day) || s->minute > 59 || s->second > 60)
        return false;
    struct tm tm = {.tm_year = s->year - 1900, .tm_mon = s->month - 1, .tm_mday = s->day};
    (void)timegm(&tm);
    if (tm.tm_mon != s->month - 1) /* timegm() turns 30 February into a day in March */
        return false;
    tm.tm_hour = s->hour;
    tm.tm_min = s->minute;
    tm.tm_sec = s->second;
    time_t seconds = timegm(&tm) - s->offset_seconds;
    time_t in_zone = seconds;
    if (s->zone.n > 0 && !time_zone_convert(s->zone, tm, &in_zone))
        return false;
    seconds = s->has_offset ? seconds : in_zone;
    bool too_early = s->before_christ || seconds < EARLIEST_US / SECOND_US;
    if (too_early || seconds > LATEST_US / SECOND_US) {
        s->guess = "years run from 1 to 9999";
        *out = too_early ? EARLIEST_US : LATEST_US;
    } else {
        *out = seconds * SECOND_US + s->microsecond;
    }
    return true;
}

/* Seconds or milliseconds from 1973 to 2286. Other lengths could be a date or another unit. */
static bool parse_epoch(const char *text, int64_t *out)
{
    struct scan s = {.p = text};
    size_t digits = digits_ahead(&s);
    bool seconds = digits == 9 || digits == 10, milliseconds = digits == 12 || digits == 13;
    if (!seconds && !milliseconds)
        return false;
    int64_t unit_us = seconds ? SECOND_US : 1000, count = 0;
    for (; digits > 0; digits--)
        count = count * 10 + (*s.p++ - '0');
    *out = count * unit_us + take_fraction(&s, unit_us);
    return *s.p == '\0';
}

static bool parse_word(struct slice text, int64_t *out)
{
    const struct {
        const char *word;
        int64_t us;
    } words[] = {{"now", clock_wall_us()}, {"now()", clock_wall_us()}, {"epoch", 0}, {"0", 0},
                 {"infinity", LATEST_US},  {"-infinity", EARLIEST_US}};
    for (size_t i = 0; i < sizeof words / sizeof *words; i++) {
        if (slice_is_any_case(text, words[i].word)) {
            *out = words[i].us;
            return true;
        }
    }
    return false;
}

static void warn_about_guess(const struct scan *s, const char *name, int64_t wall_us)
{
    char iso[CLOCK_ISO_SIZE];
    if (s->guess == NULL)
        return;
    clock_iso_utc(wall_us, iso);
    input_warn("%s was read as %s: %s", name, iso, s->guess);
}

/* Of *s, it reads ends_range and sets guess and date_alone. */
static bool read_time(struct slice text, const char *name, struct scan *s, int64_t *wall_us,
                      struct err *err)
{
    char copy[TIMESTAMP_MAX_BYTES + 1] = "";
    text = slice_trim(text);
    if (text.n > 0 && text.n <= TIMESTAMP_MAX_BYTES && memchr(text.p, 0, text.n) == NULL) {
        struct slice plain = slice_trim(utf8_plain_spaces(text, copy));
        copy[plain.p - copy + (ptrdiff_t)plain.n] = '\0';
        struct scan scan = {.p = plain.p, .ends_range = s->ends_range};
        if (parse_word(plain, wall_us) || parse_epoch(plain.p, wall_us) ||
            parse_calendar(&scan, wall_us)) {
            if (scan.guess != NULL && input_current() != NULL && input_current()->exact_times)
                return err_set(err, "%s is ambiguous; use ISO 8601 (2026-03-01T12:00:00Z)", name);
            warn_about_guess(&scan, name, *wall_us);
            if (scan.label.n > 0 && input_current() != NULL)
                time_zone_warn_at(name, scan.label, *wall_us / SECOND_US);
            s->guess = scan.guess;
            s->date_alone = scan.date_alone;
            return true;
        }
    }
    return err_set(err,
                   "%s does not parse as a time, found \"%.*s\"; use ISO 8601 "
                   "(2026-03-01T12:00:00Z) or epoch seconds or milliseconds",
                   name, INPUT_QUOTE(text));
}

bool timestamp_parse(struct slice text, const char *name, int64_t *wall_us, struct err *err)
{
    return read_time(text, name, &(struct scan){0}, wall_us, err);
}

static bool is_rfc_3339(const char *text)
{
    if (fnmatch("[0-9]??[0-9]-[01]?-[0-3]?T[0-2]?:[0-5]?:[0-5][0-9]*", text, 0) != 0 ||
        strstr(text, "T24:") != NULL)
        return false;
    const char *zone = text + strlen("2026-03-01T12:00:00");
    if (*zone == '.')
        zone += 1 + strspn(zone + 1, DIGITS);
    return strcmp(zone, "Z") == 0 || fnmatch("[+-][01][0-9]:[0-5][0-9]", zone, 0) == 0;
}

bool timestamp_normalize(const char *name, struct arena *arena, struct slice *text, struct err *err)
{
    char iso[CLOCK_ISO_SIZE];
    int64_t wall_us = 0;
    bool is_end = strcmp(name, "to") == 0;
    bool date_is_start = input_current() != NULL && input_current()->date_is_start;
    struct scan s = {.ends_range = is_end && !date_is_start};
    if (text->n == 0)
        return true;
    if (!read_time(*text, name, &s, &wall_us, err))
        return false;
    /* PostgreSQL would round further digits of the last microsecond into the year 10000. */
    bool is_last = wall_us == LATEST_US + SECOND_US - 1;
    if (s.guess != NULL || is_last || !is_rfc_3339(arena_cstr(arena, *text))) {
        clock_iso_utc(wall_us, iso);
        *text = arena_copy(arena, slice_of(iso));
    }
    /* A day that has not begun holds nothing that could be left out. */
    if (s.date_alone && is_end && !s.ends_range && wall_us <= clock_wall_us())
        input_warn("to was read as %.*s: a purge, its count and a replay stop at the start of a "
                   "date; add a time of day to include that day",
                   SLICE_ARGS(*text));
    return true;
}
