/* The checks of queenctl doctor on the database. They change no data. */
#ifndef CTL_DOCTOR_DATABASE_H
#define CTL_DOCTOR_DATABASE_H

#include "base/settings.h"
#include "ctl/doctor_findings.h"

#include <libpq-fe.h>

/* workers: how many run on this host, or 0 to go by QUEEN_WORKERS.
 * older_than: the age in seconds, as digits, from which an open transaction is reported. */
void doctor_database(struct findings *f, const struct settings *s, int workers,
                     const char *older_than);

/* Prints the warnings about durability and connections that belong to every start. */
void doctor_warn_at_start(PGconn *pg, const struct settings *s);

#endif
