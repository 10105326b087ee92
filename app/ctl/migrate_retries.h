/* The part of queenctl migrate that turns the retries which 0.4.0 has stored into rows of log_jobs.
 *
 * That release kept a retry as a copy of its message: first in a timer, and once it was due in a
 * partition named __RETRY_<group id>__<partition>. The attribute `retry` of the copy is
 *
 *   {"attempts":1,"failures":1,"error":"...","origin":"<partition id>:<offset>"}
 *
 * Later functions would deliver such copies to every group. So the transaction that installs them
 * also takes the copies out of reach, and lists them in the table queen.stored_retries. Short steps
 * then convert what is listed, beside the traffic. If the program dies, its next run goes on. */
#ifndef CTL_MIGRATE_RETRIES_H
#define CTL_MIGRATE_RETRIES_H

#include "base/err.h"

#include <libpq-fe.h>

/* The migration that makes log_jobs. */
enum { RETRIES_MIGRATION = 500 };

/* Belongs in the transaction of that migration, which holds all tables, after the functions. */
[[nodiscard]] bool retries_withdraw(PGconn *pg, struct err *err);

/* One step, in a transaction of its own that holds the lock of migrate. Sets *worked unless nothing
 * was left to do. */
[[nodiscard]] bool retries_convert(PGconn *pg, bool *worked, struct err *err);

#endif
