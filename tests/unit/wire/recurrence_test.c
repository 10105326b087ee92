/* Cron expressions and their times, against known clock changes and a reference that tries every
 * minute. */
#include "wire/recurrence.h"

#include "base/buf.h"
#include "wire/time_zone.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

#define COUNT(array) (sizeof(array) / sizeof *(array))

static struct recurrence open_cron(const char *text, const char *zone)
{
    struct recurrence r;
    struct err err;
    if (!recurrence_open(&r, slice_of(text), slice_of(zone), 0, &err))
        fail_msg("%s: %s", text, err.text);
    return r;
}

static time_t utc(const char *text)
{
    struct tm tm = {0};
    assert_non_null(strptime(text, "%Y-%m-%d %H:%M", &tm));
    return timegm(&tm);
}

static void known_times_follow_each_other(void **)
{
    static const struct {
        const char *cron, *zone, *times[4]; /* the start, then three ticks, in UTC */
    } cases[] = {
        // clang-format off
        {"30 2 * * *", "Europe/Berlin", {"2026-03-28 00:00", "2026-03-28 01:30", "2026-03-29 01:00", "2026-03-30 00:30"}},
        {"30 2 * * *", "Europe/Berlin", {"2026-10-24 00:00", "2026-10-24 00:30", "2026-10-25 00:30", "2026-10-26 01:30"}},
        {"30 2 * * *", "Europe/Berlin", {"2026-10-25 01:10", "2026-10-26 01:30", "2026-10-27 01:30", "2026-10-28 01:30"}},
        {"0 2,3 * * *", "Europe/Berlin", {"2026-03-29 00:00", "2026-03-29 01:00", "2026-03-30 00:00", "2026-03-30 01:00"}},
        {"30 * * * *", "Europe/Berlin", {"2026-03-29 00:00", "2026-03-29 00:30", "2026-03-29 01:30", "2026-03-29 02:30"}},
        {"30 * * * *", "Europe/Berlin", {"2026-10-25 00:00", "2026-10-25 00:30", "2026-10-25 01:30", "2026-10-25 02:30"}},
        {"30 2 * * *", "America/New_York", {"2026-03-07 00:00", "2026-03-07 07:30", "2026-03-08 07:00", "2026-03-09 06:30"}},
        {"30 1 * * *", "America/New_York", {"2026-10-31 00:00", "2026-10-31 05:30", "2026-11-01 05:30", "2026-11-02 06:30"}},
        {"15 2 * * *", "Australia/Lord_Howe", {"2024-10-04 00:00", "2024-10-04 15:45", "2024-10-05 15:30", "2024-10-06 15:15"}},
        {"45 1 * * *", "Australia/Lord_Howe", {"2024-04-05 00:00", "2024-04-05 14:45", "2024-04-06 14:45", "2024-04-07 15:15"}},
        {"0 0 * * *", "America/Santiago", {"2023-09-02 00:00", "2023-09-02 04:00", "2023-09-03 04:00", "2023-09-04 03:00"}},
        {"30 23 * * *", "America/Santiago", {"2023-04-01 00:00", "2023-04-01 02:30", "2023-04-02 02:30", "2023-04-03 03:30"}},
        {"0 12 * * *", "Pacific/Apia", {"2011-12-29 00:00", "2011-12-29 22:00", "2011-12-30 10:00", "2011-12-30 22:00"}},
        {"0 0 29 2 *", "UTC", {"2095-01-01 00:00", "2096-02-29 00:00", "2104-02-29 00:00", "2108-02-29 00:00"}},
        {"0 0 29 2 */7", "UTC", {"2026-01-01 00:00", "2032-02-29 00:00", "2060-02-29 00:00", "2088-02-29 00:00"}},
        {"0 0 30 2 mon", "UTC", {"2026-02-17 00:00", "2026-02-23 00:00", "2027-02-01 00:00", "2027-02-08 00:00"}},
        {" 5/30\t0 * Jan-MARCH  SAT-sun ", "US/Eastern", {"2025-12-01 00:00", "2026-01-03 05:05", "2026-01-03 05:35", "2026-01-04 05:05"}},
        {" @Daily ", "Europe/Berlin", {"2026-03-28 00:00", "2026-03-28 23:00", "2026-03-29 22:00", "2026-03-30 22:00"}},
        {"@hourly", "UTC", {"2026-01-01 00:00", "2026-01-01 01:00", "2026-01-01 02:00", "2026-01-01 03:00"}},
        {"@weekly", "UTC", {"2026-01-01 00:00", "2026-01-04 00:00", "2026-01-11 00:00", "2026-01-18 00:00"}},
        {"@monthly", "UTC", {"2026-01-01 00:00", "2026-02-01 00:00", "2026-03-01 00:00", "2026-04-01 00:00"}},
        {"@yearly", "UTC", {"2026-01-01 00:00", "2027-01-01 00:00", "2028-01-01 00:00", "2029-01-01 00:00"}},
        {"0 0 L * ?", "UTC", {"2028-01-01 00:00", "2028-01-31 00:00", "2028-02-29 00:00", "2028-03-31 00:00"}},
        {"0 0 15,l 2 *", "UTC", {"2100-01-01 00:00", "2100-02-15 00:00", "2100-02-28 00:00", "2101-02-15 00:00"}},
        {"0 9 ? * MON#1", "UTC", {"2026-08-04 00:00", "2026-09-07 09:00", "2026-10-05 09:00", "2026-11-02 09:00"}},
        {"0 0 * * 7#2,friL", "UTC", {"2026-04-01 00:00", "2026-04-12 00:00", "2026-04-24 00:00", "2026-05-10 00:00"}},
        {"0 0 ? jul 5L", "UTC", {"2026-01-01 00:00", "2026-07-31 00:00", "2027-07-30 00:00", "2028-07-28 00:00"}},
        {"0 0 * 2 mon#5", "UTC", {"2026-01-01 00:00", "2044-02-29 00:00", "2072-02-29 00:00", "2112-02-29 00:00"}},
        {"0 0 L * mon#1", "UTC", {"2026-01-01 00:00", "2026-01-05 00:00", "2026-01-31 00:00", "2026-02-02 00:00"}},
        {"0 0 */21 2 sunL", "UTC", {"2026-01-01 00:00", "2026-02-22 00:00", "2037-02-22 00:00", "2043-02-22 00:00"}},
        // clang-format on
    };
    for (size_t c = 0; c < COUNT(cases); c++) {
        struct recurrence r = open_cron(cases[c].cron, cases[c].zone);
        for (size_t i = 1; i < COUNT(cases[c].times); i++)
            if (recurrence_next(&r, utc(cases[c].times[i - 1])) != utc(cases[c].times[i]))
                fail_msg("%s in %s misses %s", cases[c].cron, cases[c].zone, cases[c].times[i]);
    }
    time_zone_release();
}

static void errors_name_the_field(void **)
{
    static const char *const cases[][2] = {
        {"", "cron: expected 5"},
        {"@reboot", "cron: \"@reboot\" is not"},
        {"@daily 5", "cron: \"@daily 5\" is not"},
        {"? * * * *", "cron: minute"},
        {"* * ?,1 * *", "cron: day of month"},
        {"* * */31 * mon#2", "cron: day of month"},
        {"* * * * L", "cron: day of week"},
        {"* * * * #1", "cron: day of week"},
        {"* * * * mon#0", "cron: day of week"},
        {"* * * * mon#6", "cron: day of week"},
        {"* * * * mon-fri#1", "cron: day of week"},
        {"* * * * * *", "cron: expected 5"},
        {"60 * * * *", "cron: minute"},
        {"1, * * * *", "cron: minute"},
        {"*/0 * * * *", "cron: minute"},
        {"*/61 * * * *", "cron: minute"},
        {"4294967297 * * * *", "cron: minute"},
        {"* 24 * * *", "cron: hour"},
        {"* 22-2 * * *", "cron: hour"},
        {"* 1-2-3 * * *", "cron: hour"},
        {"* -1 * * *", "cron: hour"},
        {"* * 0 * *", "cron: day of month"},
        {"* * 5L * *", "cron: day of month"},
        {"0 0 30 2 *", "cron: day of month"},
        {"0 0 31 2,4,6,9,11 */2", "cron: day of month"},
        {"* * * 13 *", "cron: month"},
        {"* * * mon *", "cron: month"},
        {"* * * * 8", "cron: day of week"},
        {"* * * * su", "cron: day of week"},
    };
    for (size_t c = 0; c < COUNT(cases); c++) {
        struct cron cron;
        struct err err;
        if (cron_parse(slice_of(cases[c][0]), &cron, &err) ||
            strncmp(err.text, cases[c][1], strlen(cases[c][1])) != 0)
            fail_msg("\"%s\" does not give %s", cases[c][0], cases[c][1]);
    }
}

/* The reference makes an expression together with its meaning, so it needs no parser. */
struct reference {
    struct buf text;
    bool has[5][60], starred[5];
};

static unsigned short seed[3] = {1, 2, 3};

static int draw(int low, int high)
{
    return low + (int)(nrand48(seed) % (high - low + 1));
}

static void reference_put_value(struct reference *ref, int field, int value)
{
    if (field == 3 && draw(0, 1))
        buf_put(&ref->text, &"JanFebMarAprMayJunJulAugSepOctNovDec"[3 * (size_t)(value - 1)], 3);
    else if (field == 4 && value < 7 && draw(0, 1))
        buf_put(&ref->text, &"sunmontuewedthufrisat"[3 * (size_t)value], 3);
    else
        buf_put_int(&ref->text, value);
}

static void reference_add_field(struct reference *ref, int field, int low, int high)
{
    bool plain = draw(0, 9) < (field < 2 ? 3 : 6);
    for (int item = 0, items = plain ? 1 : draw(1, 3); item < items; item++) {
        int first = low, last = high, step = 1, form = plain ? 0 : draw(1, 5);
        buf_putc(&ref->text, item == 0 ? ' ' : ',');
        if (form < 2) {
            ref->starred[field] |= item == 0;
            buf_putc(&ref->text, '*');
        } else {
            first = last = draw(low, field == 1 && draw(0, 1) ? 3 : high); /* clocks change early */
            reference_put_value(ref, field, first);
        }
        if (form > 3) {
            last = draw(first, high);
            buf_putc(&ref->text, '-');
            reference_put_value(ref, field, last);
        }
        if (form == 1 || form == 5) {
            step = draw(1, high / 2);
            buf_printf(&ref->text, "/%d", step);
        }
        for (int value = first; value <= last; value += step)
            ref->has[field][field == 4 ? value % 7 : value] = true;
    }
}

static bool reference_matches(const struct reference *ref, time_t wall)
{
    struct tm tm;
    assert_non_null(gmtime_r(&wall, &tm));
    bool day = ref->has[2][tm.tm_mday], weekday = ref->has[4][tm.tm_wday];
    return ref->has[0][tm.tm_min] && ref->has[1][tm.tm_hour] && ref->has[3][tm.tm_mon + 1] &&
           (ref->starred[2] || ref->starred[4] ? day && weekday : day || weekday);
}

/* Whether it fires when the clock shows `wall`, after it has shown at most *reached. */
static bool reference_fires(const struct reference *ref, time_t wall, time_t *reached)
{
    if (memchr(ref->has[1], false, 24) == NULL)
        return reference_matches(ref, wall);
    bool fires = false;
    while (*reached < wall) {
        *reached += 60;
        fires |= reference_matches(ref, *reached);
    }
    return fires;
}

enum { WINDOW_MINUTES = 8 * 24 * 60 };

/* Returns the number of ticks. walls has the clock's reading in each minute from start. */
static int compare_window(const char *zone, time_t start, const time_t *walls)
{
    static const int ranges[5][2] = {{0, 59}, {0, 23}, {1, 31}, {1, 12}, {0, 7}};
    struct reference ref = {0};
    struct recurrence r;
    for (int field = 0; field < 5; field++)
        reference_add_field(&ref, field, ranges[field][0], ranges[field][1]);
    assert_true(recurrence_open(&r, buf_slice(&ref.text), slice_of(zone), 0, NULL));
    time_t last = start, reached = walls[0];
    int ticks = 0;
    for (time_t minute = 1; minute < WINDOW_MINUTES; minute++) {
        time_t now = start + 60 * minute;
        if (!reference_fires(&ref, walls[minute], &reached))
            continue;
        time_t between = last + draw(0, (int)(now - last) - 1);
        if (recurrence_next(&r, last) != now || recurrence_next(&r, between) != now ||
            recurrence_next(&r, now - 1) != now ||
            (ticks++ % 64 == 0 && recurrence_latest(&r, start, between) != last))
            fail_msg("%.*s in %s misses %lld", SLICE_ARGS(buf_slice(&ref.text)), zone,
                     (long long)now);
        last = now;
    }
    assert_true(recurrence_next(&r, last) >= start + 60 * (time_t)WINDOW_MINUTES);
    buf_free(&ref.text);
    return ticks;
}

static void random_expressions_agree_with_the_reference(void **)
{
    /* Each window of eight days has a clock change, a leap day or a new year. */
    static const char *const windows[][2] = {
        {"Europe/Berlin", "2026-03-24 00:00"},       {"Europe/Berlin", "2026-10-20 00:00"},
        {"America/New_York", "2026-03-03 00:00"},    {"America/New_York", "2040-10-30 00:00"},
        {"Australia/Lord_Howe", "2024-04-02 00:00"}, {"Australia/Lord_Howe", "2024-10-01 00:00"},
        {"America/Santiago", "2023-03-28 00:00"},    {"America/Santiago", "2023-08-29 00:00"},
        {"Antarctica/Troll", "2024-10-22 00:00"},    {"Asia/Kathmandu", "2028-02-25 00:00"},
        {"Pacific/Apia", "2011-12-26 00:00"}};
    static time_t walls[WINDOW_MINUTES];
    for (size_t w = 0; w < COUNT(windows); w++) {
        time_t start = utc(windows[w][1]);
        assert_int_equal(setenv("TZ", windows[w][0], 1), 0);
        tzset();
        for (time_t minute = 0; minute < WINDOW_MINUTES; minute++) {
            struct tm tm;
            assert_non_null(localtime_r(&(time_t){start + 60 * minute}, &tm));
            walls[minute] = timegm(&tm);
        }
        assert_int_equal(unsetenv("TZ"), 0);
        int ticks = 0;
        for (int i = 0; i < 60; i++)
            ticks += compare_window(windows[w][0], start, walls);
        assert_true(ticks > 1000);
        time_zone_release();
    }
}

static void the_latest_time_is_found_after_centuries(void **)
{
    struct recurrence r = open_cron("* * * * *", "Europe/Berlin");
    time_t now = utc("9000-01-01 12:34");
    assert_int_equal(recurrence_latest(&r, 60, now + 59), now);
    time_zone_release();
    assert_int_equal(recurrence_latest(&(struct recurrence){.every_s = 10}, 3, now), now - 7);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(known_times_follow_each_other),
        cmocka_unit_test(errors_name_the_field),
        cmocka_unit_test(random_expressions_agree_with_the_reference),
        cmocka_unit_test(the_latest_time_is_found_after_centuries),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
