/* The checks of queenctl doctor on this host. */
#ifndef CTL_DOCTOR_HOST_H
#define CTL_DOCTOR_HOST_H

#include "base/settings.h"
#include "ctl/doctor_findings.h"

/* Returns the number of workers that run. */
int doctor_host(struct findings *f, const struct settings *s);

#endif
