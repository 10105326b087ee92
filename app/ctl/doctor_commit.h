/* The check of queenctl doctor that times the database's commits. It changes no table. */
#ifndef CTL_DOCTOR_COMMIT_H
#define CTL_DOCTOR_COMMIT_H

#include "base/settings.h"
#include "ctl/doctor_findings.h"

#include <libpq-fe.h>

/* It may give up on a commit, so the caller must close the connection afterwards. */
void doctor_commit_time(struct findings *f, PGconn *pg, const struct settings *s);

#endif
