/* What the checks of queenctl doctor have found, printed one line each as it comes. */
#ifndef CTL_DOCTOR_FINDINGS_H
#define CTL_DOCTOR_FINDINGS_H

#include "base/err.h"

/* The remedy for a lack of database connections. */
#define MORE_CONNECTIONS                                                                           \
    "Raise max_connections or the connection limit of the role or database, end other clients, "   \
    "or lower QUEEN_WORKERS."

enum severity { SEVERITY_OK, SEVERITY_WARNING, SEVERITY_ERROR, SEVERITY_COUNT };

struct findings {
    const char *check; /* the name of the check that is running */
    bool quiet;        /* print only warnings and errors */
    unsigned count[SEVERITY_COUNT];
};

/* The text of a warning or an error states the problem and then what to change. */
void finding(struct findings *f, enum severity severity, const char *fmt, ...) PRINTF_LIKE(3, 4);

/* Warns that the running check has failed. */
void finding_unchecked(struct findings *f, const struct err *err);

#endif
