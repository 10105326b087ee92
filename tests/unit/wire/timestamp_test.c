/* The time parser: accepted forms, refused forms, and agreement with the time formatter. */
#include "wire/timestamp.h"

#include "base/clock.h"
#include "wire/time_zone.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

#include <cmocka.h>

static void assert_reads_as(const char *text, const char *expected)
{
    struct err err;
    int64_t us = 0;
    char iso[CLOCK_ISO_SIZE];
    if (!timestamp_parse(slice_of(text), "from", &us, &err))
        fail_msg("%s", err.text);
    clock_iso_utc(us, iso);
    if (strcmp(iso, expected) != 0)
        fail_msg("%s was read as %s", text, iso);
}

static void assert_refused(struct slice text, const char *reason)
{
    struct err err;
    int64_t us;
    if (timestamp_parse(text, "from", &us, &err))
        fail_msg("%s was accepted", text.p);
    assert_non_null(strstr(err.text, reason));
    assert_non_null(strstr(err.text, "ISO 8601"));
}

static void spellings_of_one_time_agree(void **)
{
    static const char *const spellings[] = {
        "2026-03-01T10:00:00Z",
        " 2026-03-01t10:00z\n",
        "2026-03-01 10:00:00",
        "2026-3-1 10:00",
        "2026/03/01 10:00",
        "2026-03-01T12:00:00+02:00",
        "2026-03-01T12:00:00 02:00",
        "2026-03-01T12:00:00.000 0200",
        "2026-03-01 12:00:00+02",
        "2026-03-01T04:30:00-05:30",
        "2026-03-01 12:00:00 GMT+02:00",
        "2026-03-01 12:00:00 GMT 02:00",
        "2026-03-01 07:00 UTC-3",
        "2026-03-01 11:00 CET",
        "2026-03-01 11:00:00 +0100 CET",
        "2026-03-01 05:00 America/New_York",
        "2026-03-01T11:00+01:00[Europe/Rome]",
        "2026-03-01 05:00 america/new_york",
        "2026-03-01 11:00 EUROPE/ROME",
        "2026-03-01 19:00 japan",
        "2026-03-01 05:00 EST5EDT",
        "2026-03-01 05:00 US/Eastern",
        "2026-03-01 15:30 asia/calcutta",
        "2026-03-01 15:45 npt",
        "2026-03-01 15:00 YEKT",
        "2026-03-01 11:00 (CET)",
        "2026-03-01 12:00:00+02:00:00",
        "2026-03-01\t10:00 AD",
        "2026-03-01_10:00:00",
        "'2026-03-01T10:00:00Z'",
        "2026-060 10:00",
        "20260301T100000Z",
        "20260301100000",
        "Sun, 01 Mar 2026 10:00:00 GMT",
        "Sun Mar 01 2026 11:00:00 GMT+0100 (Central European Standard Time)",
        "Sun Mar  1 10:00:00 UTC 2026",
        "March 1, 2026 12:00 PM +02:00",
        "01-Mar-2026 10:00 am",
        "3/1/2026, 10:00:00 AM",
        "03.01.26 10:00",
        "Sunday, 01-Mar-26 10:00:00 GMT",
        "260301 10:00",
        "2026 03 01 10:00",
        "2026 1 Mar 10:00",
        "01/Mar/2026:11:00:00 +0100",
        "J2461101 10:00",
        "2026-03-01 12:00 IST",
        "2026-03-01 15:30 +0530 IST",
        "2026-03-01 12:00 MET DST",
        "2026-03-01 10:00 GB-Eire",
        "2026-03-01 10:53:28+00:53:28",
        "1772359200",
        "1772359200000"};
    for (size_t i = 0; i < sizeof spellings / sizeof *spellings; i++)
        assert_reads_as(spellings[i], "2026-03-01T10:00:00.000000Z");
}

static void reads_dates_fractions_and_summer_time(void **)
{
    assert_reads_as("25.12.2026", "2026-12-25T00:00:00.000000Z");
    assert_reads_as("12/25/2026 12:05 AM", "2026-12-25T00:05:00.000000Z");
    assert_reads_as("20240229", "2024-02-29T00:00:00.000000Z");
    assert_reads_as("2026-02-28T24:00:00Z", "2026-03-01T00:00:00.000000Z");
    assert_reads_as("1700000101.25", "2023-11-14T22:15:01.250000Z");
    assert_reads_as("2026-03-01 10:00:00,123456789", "2026-03-01T10:00:00.123456Z");
    assert_reads_as("1/2/69", "2069-01-02T00:00:00.000000Z");
    assert_reads_as("1/2/70", "1970-01-02T00:00:00.000000Z");
    assert_reads_as("J2461101.5", "2026-03-01T12:00:00.000000Z");
    assert_reads_as("999999-12-31", "9999-12-31T23:59:59.000000Z");
    assert_reads_as("0001-01-01 00:00+01:00", "0001-01-01T00:00:00.000000Z");
    assert_reads_as("January 8, 99 BC", "0001-01-01T00:00:00.000000Z");
    assert_reads_as("epoch", "1970-01-01T00:00:00.000000Z");
    assert_int_equal(setenv("TZ", "Asia/Tokyo", 1), 0);
    assert_reads_as("2026-07-01 12:00 Europe/Rome", "2026-07-01T10:00:00.000000Z");
    assert_string_equal(getenv("TZ"), "Asia/Tokyo");
}

static void a_clock_change_gives_the_later_reading(void **)
{
    assert_reads_as("2026-10-25 01:30 Europe/Rome", "2026-10-24T23:30:00.000000Z");
    assert_reads_as("2026-10-25 02:30 Europe/Rome", "2026-10-25T01:30:00.000000Z");
    assert_reads_as("2026-03-29 02:30 Europe/Rome", "2026-03-29T01:30:00.000000Z");
    assert_reads_as("2026-03-29 03:30 Europe/Rome", "2026-03-29T01:30:00.000000Z");
}

static void every_other_name_of_a_zone_is_known(void **)
{
    char line[256], zone[64], link[64];
    int links = 0;
    FILE *file = fopen("/usr/share/zoneinfo/tzdata.zi", "re");
    assert_non_null(file);
    while (fgets(line, sizeof line, file) != NULL) {
        if (sscanf(line, "L %63s %63s", zone, link) != 2)
            continue;
        const struct tm summer = {.tm_year = 126, .tm_mon = 6, .tm_mday = 1};
        time_t by_zone = 0, by_link = 0;
        assert_true(time_zone_convert(slice_of(zone), summer, &by_zone));
        if (!time_zone_convert(slice_of(link), summer, &by_link) || by_link != by_zone)
            fail_msg("%s is not read as %s", link, zone);
        links++;
    }
    (void)fclose(file);
    assert_true(links > 100);
}

static void a_relative_day_takes_a_time_of_day(void **)
{
    const int64_t hour = INT64_C(3600000000), day = 24 * hour, before = clock_wall_us();
    struct err err;
    int64_t us = 0;
    assert_true(timestamp_parse(SLICE_LITERAL("Yesterday 10:00"), "from", &us, &err));
    assert_int_equal(us % day, 10 * hour);
    assert_in_range(us / day + 1, before / day, clock_wall_us() / day);
}

static void refuses_what_it_would_have_to_guess(void **)
{
    static const char *const wrong[] = {"",
                                        "soon",
                                        "2026",
                                        "2026-03",
                                        "12:00",
                                        "-5",
                                        "17000001010",
                                        "1700000101000000",
                                        "2026-02-29",
                                        "2026-366",
                                        "2026-03-01 today",
                                        "2026-13-01",
                                        "2026-00-10",
                                        "2026-03-011200",
                                        "2026-03-01T",
                                        "2026-03-01T25:00",
                                        "2026-03-01T12:60",
                                        "2026-03-01 13:00 pm",
                                        "2026-03-01 12:00+16:00",
                                        "2026-03-01 12:00+01+01",
                                        "2026-03-01 12:00 EST CET",
                                        "2026-03-01 12:00 CET+1",
                                        "2026-03-01 12:00 Europe",
                                        "2026-03-01 12:00 Europe/../UTC",
                                        "2026-03-01T12:00Z junk",
                                        "2026-03-01T12:00+01:00 junk"};
    for (size_t i = 0; i < sizeof wrong / sizeof *wrong; i++)
        assert_refused(slice_of(wrong[i]), "from does not parse");
    assert_refused(SLICE_LITERAL("2026-03-01\0x"), "from does not parse");
    assert_refused(SLICE_LITERAL("25/12/26"), "from does not parse");
}

static void reads_what_the_product_writes(void **)
{
    for (int64_t us = -INT64_C(62135596800000000); us < INT64_C(253402300799000000);
         us += INT64_C(31415926535897)) {
        char iso[CLOCK_ISO_SIZE];
        clock_iso_utc(us, iso);
        assert_reads_as(iso, iso);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(spellings_of_one_time_agree),
        cmocka_unit_test(reads_dates_fractions_and_summer_time),
        cmocka_unit_test(a_clock_change_gives_the_later_reading),
        cmocka_unit_test(every_other_name_of_a_zone_is_known),
        cmocka_unit_test(a_relative_day_takes_a_time_of_day),
        cmocka_unit_test(refuses_what_it_would_have_to_guess),
        cmocka_unit_test(reads_what_the_product_writes),
    };
    return cmocka_run_group_tests(tests, NULL, NULL);
}
