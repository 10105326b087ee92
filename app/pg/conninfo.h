/* Starting a connection from the operator's connection string, without blocking. */
#ifndef PG_CONNINFO_H
#define PG_CONNINFO_H

#include "base/err.h"

#include <libpq-fe.h>

enum { PG_RESOLVE_TICK_MS = 2 };

/* Whether libpq can parse the string. err never quotes it, because it may hold a password. */
[[nodiscard]] bool pg_conninfo_check(const char *conninfo, struct err *err);

/* The string's options with what its service and the environment add, except that sslmode is
 * overwritten. Never NULL; the caller calls PQconninfoFree. */
PQconninfoOption *pg_conninfo_options(const char *conninfo);

/* The numbers below this reach every server: each host of the string, of its service or of the
 * environment, at each of its addresses. At least 1. It changes when a name's addresses do. */
unsigned pg_host_count(const char *conninfo);

/* Begins connecting (PQconnectPoll continues) to server number `host`, modulo their count. libpq
 * would walk the servers itself, but without a time limit for one that hangs, and it would block
 * for names. `writable` overrides the string's target_session_attrs.
 *
 * Returns NULL with err. If *resolving is then set, call again after PG_RESOLVE_TICK_MS. */
[[nodiscard]] PGconn *pg_connect_start(const char *conninfo, const char *application_name,
                                       unsigned host, bool writable, bool *resolving,
                                       struct err *err);

#endif
