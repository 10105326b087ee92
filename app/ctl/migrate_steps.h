/* The queues whose programs this release would refuse, or whose options it changes. */
#ifndef CTL_MIGRATE_STEPS_H
#define CTL_MIGRATE_STEPS_H

#include "base/err.h"
#include "base/settings.h"

#include <libpq-fe.h>

/* A queue's name for an operator. It runs on the schema of every release, so it takes a stored name
 * apart by itself. */
#define QUEUE_NAME_SQL                                                                             \
    "case when octet_length(name) <= 512 then to_json(name)::text"                                 \
    " else to_json(left(substr(name, 38), -476)) || ' of tenant ' || left(name, 36) end"

/* The number of the selected queues, and the first names. It ends a text, because it may be cut. */
#define QUEUE_NAMES_SQL                                                                            \
    "format('(%s): %s', count(*), array_to_string((array_agg(" QUEUE_NAME_SQL                      \
    "  order by octet_length(name) > 512, name))[:20], ', '))"

/* A query with one text if any queue is encrypted, for a host without a key. */
#define KEYLESS_QUEUES_SQL                                                                         \
    "select 'Set QUEEN_ENCRYPTION_KEY on every host, or configure them with encryptionEnabled"     \
    " false. Encrypted queues ' || " QUEUE_NAMES_SQL                                               \
    " from queen.queues where encryption_enabled having count(*) > 0"

/* Gives the open transaction this host's QUEEN_DEFAULT_ENFORCE, a setting of earlier releases, as
 * queen.enforce. It tells which stored values of maxSize were in effect. */
[[nodiscard]] bool migrate_steps_prepare(PGconn *pg, struct err *err);

/* Call it before the first change, if the database is of an earlier release. While that release
 * still serves, refused queues are an error, because the step can be taken there. Otherwise they
 * cause a warning, so that a backup always opens. */
[[nodiscard]] bool migrate_steps_check(PGconn *pg, const struct settings *settings, bool is_serving,
                                       struct err *err);

/* queenctl migrate --check. Returns the exit code. */
int migrate_steps_run(const struct settings *settings);

#endif
