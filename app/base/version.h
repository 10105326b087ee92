/* What /health and `queenctl` call this build. */
#ifndef BASE_VERSION_H
#define BASE_VERSION_H

#define QUEEN_VERSION "2.1.0"
#define QUEEN_ENGINE  "queen-fcgi"

/* What the nginx include files of this release send. */
#define QUEEN_INCLUDES_VERSION 4
#define QUEEN_STALE_INCLUDES                                                                       \
    "stale. An nginx has loaded those of an earlier release, which can skip access rules or drop " \
    "headers. Update any copies of them, and reload nginx."

#endif
