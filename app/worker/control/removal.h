/* What an erase and a truncation share: neither can be undone, so they read their input strictly.
 */
#ifndef WORKER_REMOVAL_H
#define WORKER_REMOVAL_H

#include "wire/json.h"
#include "worker/call/admin.h"

/* Refuses any query parameter but dryRun now, and any field that the handler does not read,
 * because it may be a misspelt dry run. `consequence` is a literal that ends the error. False:
 * refused and answered. */
[[nodiscard]] bool removal_screen_input(struct request *r, const char *consequence);

[[nodiscard]] bool removal_read_dry_run(struct json_value field, bool *dry_run, struct err *err);
[[nodiscard]] bool removal_read_partition(struct json_value field, struct arena *arena,
                                          struct slice *partition, struct err *err);

/* The fail() of a dry run, whose steps have changed nothing. */
void removal_fail_dry_run(struct admin_call *call, const struct pg_outcome *outcome);

#endif
