/* Which failures of a statement are worth another try. */
#include "pg/retry.h"

#include <string.h>

static bool outcome_is_of(const struct pg_outcome *outcome, const char classes[][3], size_t count)
{
    for (size_t i = 0; outcome->status == PG_REFUSED && i < count; i++)
        if (memcmp(outcome->sqlstate, classes[i], 2) == 0)
            return true;
    return false;
}

bool pg_outcome_may_pass(const struct pg_outcome *outcome)
{
    static const char classes[][3] = {"40", "53", "55", "57", "08", "25"};
    return outcome->status == PG_UNKNOWN ||
           outcome_is_of(outcome, classes, sizeof classes / sizeof *classes);
}

bool pg_outcome_blames_data(const struct pg_outcome *outcome)
{
    static const char classes[][3] = {"22", "23", "54", "P0"};
    return outcome_is_of(outcome, classes, sizeof classes / sizeof *classes);
}

bool pg_outcome_is_disk_full(const struct pg_outcome *outcome)
{
    return outcome->status == PG_REFUSED && strcmp(outcome->sqlstate, "53100") == 0;
}

bool pg_outcome_is_blocked(const struct pg_outcome *outcome)
{
    return outcome->status == PG_REFUSED && strcmp(outcome->sqlstate, "55P03") == 0;
}

uint64_t pg_retry_ms(unsigned *tries)
{
    enum { FIRST_MS = 50, MOST_MS = 1000, DOUBLINGS = 5 };
    unsigned n = (*tries)++;
    return n == 0 ? FIRST_MS : n < DOUBLINGS ? (uint64_t)FIRST_MS << (n - 1) : MOST_MS;
}
