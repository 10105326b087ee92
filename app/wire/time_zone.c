/* Time zones given by name. */
#include "wire/time_zone.h"

#include "base/arena.h"

#include <stdio.h>
#include <stdlib.h>

bool time_zone_offset(struct slice abbreviation, int *minutes)
{
    /* The meanings are PostgreSQL's. IST is left out: India, Ireland and Israel all use it. */
    static const struct {
        const char *name;
        int minutes;
    } zones[] = {
        {"Z", 0},      {"UT", 0},     {"UTC", 0},     {"GMT", 0},     {"ZULU", 0},   {"WET", 0},
        {"WEST", 60},  {"BST", 60},   {"CET", 60},    {"MET", 60},    {"MEZ", 60},   {"WAT", 60},
        {"CEST", 120}, {"MEST", 120}, {"MESZ", 120},  {"EET", 120},   {"SAST", 120}, {"EEST", 180},
        {"MSK", 180},  {"EAT", 180},  {"IDT", 180},   {"PKT", 300},   {"ICT", 420},  {"HKT", 480},
        {"SGT", 480},  {"MYT", 480},  {"PHT", 480},   {"AWST", 480},  {"JST", 540},  {"KST", 540},
        {"ACST", 570}, {"AEST", 600}, {"ACDT", 630},  {"AEDT", 660},  {"NZST", 720}, {"NZDT", 780},
        {"NDT", -150}, {"ADT", -180}, {"ART", -180},  {"BRT", -180},  {"NST", -210}, {"AST", -240},
        {"EDT", -240}, {"EST", -300}, {"CDT", -300},  {"CST", -360},  {"MDT", -360}, {"MST", -420},
        {"PDT", -420}, {"PST", -480}, {"AKDT", -480}, {"AKST", -540}, {"HST", -600},
    };
    for (size_t i = 0; i < sizeof zones / sizeof *zones; i++) {
        if (slice_is_any_case(abbreviation, zones[i].name)) {
            *minutes = zones[i].minutes;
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

bool time_zone_convert(struct slice zone, struct tm local, time_t *out)
{
    char path[256];
    (void)snprintf(path, sizeof path, "/usr/share/zoneinfo/%.*s", (int)zone.n, zone.p);
    /* One spelling for each file, inside that folder: setenv() keeps every value for ever. */
    if (strchr(path, '.') != NULL || strstr(path, "//") != NULL || !is_zone_file(path))
        return false;
    struct arena scratch = {0};
    const char *previous = getenv("TZ");
    if (previous != NULL)
        previous = arena_cstr(&scratch, slice_of(previous));
    bool ok = setenv("TZ", path, 1) == 0;
    local.tm_isdst = -1;
    *out = mktime(&local);
    (void)(previous != NULL ? setenv("TZ", previous, 1) : unsetenv("TZ"));
    tzset();
    arena_free(&scratch);
    return ok;
}
