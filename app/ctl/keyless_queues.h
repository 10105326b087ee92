/* The encrypted queues of a host without a key, as queenctl migrate and doctor report them. */
#ifndef CTL_KEYLESS_QUEUES_H
#define CTL_KEYLESS_QUEUES_H

#include "base/err.h"
#include "base/settings.h"

#include <libpq-fe.h>

/* A query with one text if any queue is encrypted. It runs on the schema of every release, so it
 * takes a stored name apart by itself. The list is last, because it may be cut. */
#define KEYLESS_QUEUES_SQL                                                                         \
    "select format('Set QUEEN_ENCRYPTION_KEY on every host, or configure them with"                \
    " encryptionEnabled false. Encrypted queues (%s): %s', count(*), array_to_string((array_agg("  \
    "  case when octet_length(name) <= 512 then to_json(name)::text"                               \
    "  else to_json(left(substr(name, 38), -476)) || ' of tenant ' || left(name, 36) end"          \
    "  order by octet_length(name) > 512, name))[:20], ', '))"                                     \
    " from queen.queues where encryption_enabled having count(*) > 0"

/* Fails if the upgrade would make queues refuse the pushes that they store as plain text today.
 * It never fails on a database that release 2.0.0 or a later one has migrated. */
[[nodiscard]] bool keyless_queues_check_upgrade(PGconn *pg, const struct settings *settings,
                                                struct err *err);

#endif
