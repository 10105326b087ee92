/* Finds the encryption keys that stored payloads need and this host lacks. */
#ifndef CTL_STORED_KEYS_H
#define CTL_STORED_KEYS_H

#include "base/settings.h"
#include "ctl/doctor_findings.h"

#include <libpq-fe.h>

/* queenctl check-keys: reads every payload of a dump, which is SQL text on stdin. */
int check_keys_command(const struct settings *settings, int argc, char **argv);

/* For queenctl doctor: reads a bounded sample of the database's payloads. */
void stored_keys_check(struct findings *f, PGconn *pg, const struct settings *settings);

#endif
