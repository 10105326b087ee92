/* Whether this host's instance has an unfinished upgrade, for queenctl status and doctor. */
#ifndef CTL_UPGRADE_CHECK_H
#define CTL_UPGRADE_CHECK_H

#include "base/err.h"
#include "base/settings.h"

/* False if it has one. err then names the programs, and says what to run.
 * It attaches no shared memory, because that of another release may have another layout. */
[[nodiscard]] bool upgrade_check(const struct settings *settings, struct err *err);

/* Whether any process of the instance runs, of whatever release. */
bool upgrade_instance_runs(const struct settings *settings);

#endif
