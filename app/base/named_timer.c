/* Looks for the files NAME.held and NAME.skipped. */
#include "base/named_timer.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

static bool timer_is(const char *directory, const char *name, const char *state)
{
    char path[PATH_MAX];
    int length = snprintf(path, sizeof path, "%s/%s.%s", directory, name, state);
    return length < (int)sizeof path && access(path, F_OK) == 0;
}

uint64_t named_timer_ms(const char *name, uint64_t usual_ms)
{
    const char *directory = getenv("QUEEN_TEST_TIMERS");
    if (directory == NULL || *directory == '\0')
        return usual_ms;
    if (timer_is(directory, name, "held"))
        return NAMED_TIMER_HELD_MS;
    return timer_is(directory, name, "skipped") ? 0 : usual_ms;
}
