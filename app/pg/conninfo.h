/* Starting a connection from the operator's connection string, without blocking. */
#ifndef PG_CONNINFO_H
#define PG_CONNINFO_H

#include "base/err.h"

#include <libpq-fe.h>

/* How many hosts the string lists; at least 1. */
unsigned pg_host_count(const char *conninfo);

/* Begins connecting (PQconnectPoll continues) to one host of the list: number `host`, modulo their
 * count. libpq would walk the list itself, but without a time limit for a host that hangs.
 * Returns NULL with err, which never quotes the string (it may hold a password).
 *
 * Host names are resolved by libpq, synchronously: use addresses (hostaddr) or a local resolver. */
MUST_CHECK PGconn *pg_connect_start(const char *conninfo, const char *application_name,
                                    unsigned host, struct err *err);

#endif
