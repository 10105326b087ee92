/* Time zones given by name. */
#include "wire/time_zone.h"

#include "base/arena.h"
#include "wire/input.h"

#include <dirent.h>
#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

#define ZONE_FOLDER "/usr/share/zoneinfo"

/* Abbreviations mean what they mean to PostgreSQL. */
static const struct {
    int minutes;
    const char *names;
} fixed_zones[] = {
    {-600, "HST TAHT"},
    {-570, "MART"},
    {-540, "AKST GAMT"},
    {-480, "AKDT PST"},
    {-420, "MST PDT"},
    {-360, "CST GALT MDT"},
    {-300, "ACT CDT COT EST PET"},
    {-240, "AMT AST BOT EDT"},
    {-210, "NFT NST"},
    {-180, "ADT ART BRA BRT CLST GFT PMST PYST UYT WGT"},
    {-150, "NDT"},
    {-120, "BRST FNT PMDT UYST WGST"},
    {-60, "AZOT EGT FNST"},
    {0, "AZOST EGST GMT UCT UT UTC WET Z ZULU"},
    {60, "BST CET MET MEZ WAT WEST WETDST"},
    {120, "BDST CEST CETDST EET IST MEST MESZ METDST SAST"},
    {180, "EAT EEST EETDST FET IDT MSK"},
    {210, "IRT"},
    {240, "MSD MUT RET SCT"},
    {270, "AFT"},
    {300, "MUST MVT PKT TFT TJT UZT"},
    {345, "NPT"},
    {360, "ALMT BDT BTT KGST PKST UZST XJT YEKST"},
    {390, "MMT"},
    {420, "ALMST CXT ICT WAST"},
    {480, "AWST BNT BORT CCT HKT MYT PHT SGT WADT"},
    {525, "ACWST"},
    {540, "AWSST JAYT JST KST PWT ULAST WDT"},
    {570, "ACST CAST"},
    {600, "AEST CHUT DDUT KDT LIGT MPT PGT TRUT YAPT"},
    {630, "ACDT ACSST CADT LHST SADT"},
    {660, "AEDT AESST PONT VUT"},
    {720, "FJT GILT MHT NZST NZT TVT WAKT WFT"},
    {765, "CHAST"},
    {780, "FJST NZDT TOT"},
    {825, "CHADT"},
};

/* Abbreviations whose offset has changed over the years. */
static const struct {
    const char *zone, *names;
} changing_zones[] = {
    {"America/Argentina/Buenos_Aires", "ARST"},
    {"America/Asuncion", "PYT"},
    {"America/Caracas", "VET"},
    {"America/Guyana", "GYT"},
    {"America/Santiago", "CLT"},
    {"Antarctica/Davis", "DAVT"},
    {"Antarctica/Mawson", "MAWT"},
    {"Asia/Anadyr", "ANAST ANAT"},
    {"Asia/Ashgabat", "TMT"},
    {"Asia/Baku", "AZST AZT"},
    {"Asia/Bishkek", "KGT"},
    {"Asia/Colombo", "LKT"},
    {"Asia/Irkutsk", "IRKST IRKT"},
    {"Asia/Kamchatka", "PETST PETT"},
    {"Asia/Krasnoyarsk", "KRAST KRAT"},
    {"Asia/Magadan", "MAGST MAGT"},
    {"Asia/Novosibirsk", "NOVST NOVT"},
    {"Asia/Omsk", "OMSST OMST"},
    {"Asia/Tbilisi", "GEST GET"},
    {"Asia/Ulaanbaatar", "ULAT"},
    {"Asia/Vladivostok", "VLAST VLAT"},
    {"Asia/Yakutsk", "YAKST YAKT"},
    {"Asia/Yekaterinburg", "YEKT"},
    {"Asia/Yerevan", "AMST"},
    {"Atlantic/Stanley", "FKST FKT"},
    {"Australia/Lord_Howe", "LHDT"},
    {"Europe/Volgograd", "VOLT"},
    {"Indian/Chagos", "IOT"},
    {"Pacific/Easter", "EASST EAST"},
    {"Pacific/Fakaofo", "TKT"},
    {"Pacific/Kiritimati", "LINT"},
    {"Pacific/Kosrae", "KOST"},
    {"Pacific/Niue", "NUT"},
    {"Pacific/Rarotonga", "CKT"},
};

/* People use these fixed abbreviations for a region's time in any season. */
static const struct {
    const char *zone, *names;
} regions[] = {
    {"America/Anchorage", "AKST AKDT"},
    {"America/Los_Angeles", "PST PDT"},
    {"America/Denver", "MST MDT"},
    {"America/Chicago", "CST CDT"},
    {"America/New_York", "EST EDT"},
    {"America/Halifax", "AST ADT"},
    {"Europe/London", "BST"},
    {"Europe/Lisbon", "WET WEST"},
    {"Europe/Berlin", "CET CEST MET MEST MEZ MESZ"},
    {"Europe/Athens", "EET EEST"},
    {"Australia/Adelaide", "ACST ACDT"},
    {"Australia/Sydney", "AEST AEDT"},
    {"Pacific/Auckland", "NZST NZDT"},
};

static bool is_among(struct slice word, const char *names)
{
    for (size_t n; *names != '\0'; names += n + (names[n] == ' ')) {
        n = strcspn(names, " ");
        if (n == word.n && strncasecmp(names, word.p, n) == 0)
            return true;
    }
    return false;
}

bool time_zone_offset(struct slice abbreviation, int *minutes)
{
    for (size_t i = 0; i < sizeof fixed_zones / sizeof *fixed_zones; i++) {
        if (is_among(abbreviation, fixed_zones[i].names)) {
            *minutes = fixed_zones[i].minutes;
            return true;
        }
    }
    return false;
}

static bool is_zone_file(const char *path)
{
    char magic[4];
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return false;
    bool found =
        fread(magic, sizeof magic, 1, file) == 1 && memcmp(magic, "TZif", sizeof magic) == 0;
    (void)fclose(file);
    return found;
}

/* Extends a folder's path by its entry with this name, in any letter case. */
static bool append_entry(char path[PATH_MAX], struct slice name)
{
    DIR *folder = opendir(path);
    if (folder == NULL)
        return false;
    const struct dirent *entry = readdir(folder);
    while (entry != NULL && (entry->d_name[0] == '.' || !slice_is_any_case(name, entry->d_name)))
        entry = readdir(folder);
    size_t used = strlen(path);
    bool found = entry != NULL && (size_t)snprintf(path + used, PATH_MAX - used, "/%s",
                                                   entry->d_name) < PATH_MAX - used;
    (void)closedir(folder);
    return found;
}

/* Gives one spelling for each file, because setenv() keeps every value for ever. */
static bool find_zone_file(struct slice zone, char path[PATH_MAX])
{
    memcpy(path, ZONE_FOLDER, sizeof ZONE_FOLDER);
    for (size_t start = 0, end = 0; end <= zone.n; end++) {
        if (end < zone.n && zone.p[end] != '/')
            continue;
        if (!append_entry(path, (struct slice){zone.p + start, end - start}))
            return false;
        start = end + 1;
    }
    return is_zone_file(path);
}

/* Debian 13 installs no files for old names such as US/Eastern, but its tzdata.zi has a line
 * "L ZONE NAME" for each. */
static bool find_linked_zone_file(struct slice name, char path[PATH_MAX])
{
    char line[256], zone[64], link[64];
    bool found = false;
    FILE *file = fopen(ZONE_FOLDER "/tzdata.zi", "re");
    if (file == NULL)
        return false;
    while (!found && fgets(line, sizeof line, file) != NULL)
        found = line[0] == 'L' && sscanf(line, "L %63s %63s", zone, link) == 2 &&
                slice_is_any_case(name, link);
    (void)fclose(file);
    return found && find_zone_file(slice_of(zone), path);
}

/* The zone that TZ is set to, and what TZ was before. */
static struct {
    struct arena arena;
    struct slice name; /* empty: none is selected */
    const char *previous;
} selected;

bool time_zone_select(struct slice zone)
{
    char path[PATH_MAX];
    if (zone.n > 0 && slice_equal(zone, selected.name))
        return true;
    if (!find_zone_file(zone, path) && !find_linked_zone_file(zone, path))
        return false;
    const char *previous = getenv("TZ");
    if (selected.name.n == 0 && previous != NULL)
        selected.previous = arena_cstr(&selected.arena, slice_of(previous));
    selected.name = arena_copy(&selected.arena, zone);
    if (setenv("TZ", path, 1) != 0)
        die("out of memory: setting TZ");
    tzset();
    return true;
}

void time_zone_release(void)
{
    if (selected.name.n == 0)
        return;
    (void)(selected.previous != NULL ? setenv("TZ", selected.previous, 1) : unsetenv("TZ"));
    tzset();
    arena_free(&selected.arena);
    memset(&selected, 0, sizeof selected);
}

long time_zone_offset_at(time_t instant)
{
    struct tm local;
    return localtime_r(&instant, &local) != NULL ? local.tm_gmtoff : 0;
}

/* A time that a clock change skips or repeats gets the later of its two readings. With mktime() the
 * result would depend on the previous call. */
static time_t local_to_utc(struct tm local)
{
    time_t wall = timegm(&local);
    long before = time_zone_offset_at(wall - DAY_SECONDS);
    long after = time_zone_offset_at(wall + DAY_SECONDS);
    return wall - (time_zone_offset_at(wall - after) == after ? after : before);
}

bool time_zone_convert(struct slice zone, struct tm local, time_t *out)
{
    for (size_t i = 0; i < sizeof changing_zones / sizeof *changing_zones; i++)
        if (is_among(zone, changing_zones[i].names))
            zone = slice_of(changing_zones[i].zone);
    if (!time_zone_select(zone))
        return false;
    *out = local_to_utc(local);
    time_zone_release();
    return true;
}

/* NULL if the name is no region's abbreviation. */
static const char *region_of(struct slice abbreviation)
{
    for (size_t i = 0; i < sizeof regions / sizeof *regions; i++)
        if (is_among(abbreviation, regions[i].names))
            return regions[i].zone;
    return NULL;
}

/* `expected` if tzdata has no such zone. */
static long offset_in(struct slice zone, time_t instant, long expected)
{
    long offset = time_zone_select(zone) ? time_zone_offset_at(instant) : expected;
    time_zone_release();
    return offset;
}

static void warn_about_sign(const char *field, struct slice zone)
{
    char name[sizeof "Etc/GMT+12"];
    if (zone.n >= sizeof name)
        return;
    (void)snprintf(name, sizeof name, "%.*s", SLICE_ARGS(zone));
    if (fnmatch("Etc/GMT[-+][1-9]*", name, FNM_CASEFOLD) != 0)
        return;
    const char *sign = name + strlen("Etc/GMT");
    input_warn(
        "%s: %s is UTC%c%s, because tzdata reverses the sign of these names; use a name such "
        "as Europe/Berlin",
        field, name, *sign == '+' ? '-' : '+', sign + 1);
}

void time_zone_warn_at(const char *field, struct slice zone, time_t instant)
{
    const char *region = region_of(zone);
    int minutes;
    warn_about_sign(field, zone);
    if (region != NULL && time_zone_offset(zone, &minutes) &&
        offset_in(slice_of(region), instant, minutes * 60L) != minutes * 60L)
        input_warn("%s: %.*s is a fixed offset, which %s does not use on that date; name that zone "
                   "for its local time",
                   field, SLICE_ARGS(zone), region);
}

void time_zone_warn_all_year(const char *field, struct slice zone, time_t now)
{
    enum { QUARTER_SECONDS = 91 * DAY_SECONDS, QUARTERS = 4 };
    const char *region = region_of(zone);
    warn_about_sign(field, zone);
    for (time_t i = 0; region != NULL && i < QUARTERS; i++) {
        long offset = offset_in(zone, now + i * QUARTER_SECONDS, 0);
        if (offset != offset_in(slice_of(region), now + i * QUARTER_SECONDS, offset))
            input_warn("%s: %.*s has no summer time; use %s to follow the local clocks", field,
                       SLICE_ARGS(zone), region);
    }
}
