/* The SQS attributes that releases before 2.0.0 stored without effect. */
#ifndef CTL_MIGRATE_SQS_H
#define CTL_MIGRATE_SQS_H

#include "base/err.h"
#include "base/settings.h"

#include <libpq-fe.h>

/* Fails if a queue has an attribute that its programs could no longer send after the upgrade.
 * It never fails once 1060_sqs_protections.sql has been applied. */
[[nodiscard]] bool migrate_sqs_check(PGconn *pg, const struct settings *settings, struct err *err);

#endif
