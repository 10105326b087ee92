/* queenctl doctor: runs the checks of the host and of the database. */
#include "ctl/ctl.h"
#include "ctl/doctor_database.h"
#include "ctl/doctor_host.h"
#include "wire/duration.h"
#include "wire/typed.h"

#include <stdio.h>
#include <string.h>

static bool is_seconds(const char *text)
{
    enum { DIGITS_MAX = 9 };
    size_t digits = strspn(text, "0123456789");
    return digits > 0 && digits <= DIGITS_MAX && text[digits] == '\0';
}

int doctor_command(const struct settings *settings, int argc, char **argv)
{
    char digits[sizeof "9223372036854775807"];
    int64_t seconds;
    const char *age = argc == 3 && strcmp(argv[1], "--older-than") == 0
                          ? typed_plain(slice_of(argv[2]), argv[2])
                          : "";
    if (duration_parse(age, DURATION_SECOND_MS, &seconds)) {
        (void)snprintf(digits, sizeof digits, "%lld", (long long)seconds);
        age = digits;
    }
    if (argc != 1 && !is_seconds(age))
        return CTL_USAGE;
    struct findings f = {0};
    int workers = doctor_host(&f, settings);
    doctor_database(&f, settings, workers, argc != 1 ? age : "60");
    (void)printf("\nErrors: %u. Warnings: %u.\n", f.count[SEVERITY_ERROR],
                 f.count[SEVERITY_WARNING]);
    return f.count[SEVERITY_ERROR] > 0 ? CTL_FAILED : CTL_OK;
}
