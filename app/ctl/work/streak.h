/* Keeps a job's failures that used no retry in its error, which the next pop returns. So they
 * outlast the runner: "HTTP 504 (failing since 2026-12-01T03:40:00Z, timeout 2): too slow".
 * Waiting jobs store this format, so it must stay readable. pace.c decides what the values cost. */
#ifndef CTL_WORK_STREAK_H
#define CTL_WORK_STREAK_H

#include "base/buf.h"

struct streak {
    uint64_t failing_s;   /* since the first of these failures */
    unsigned timeouts;    /* the 504s among them */
    bool charged_timeout; /* the error was a 504 without the note, so it has used a retry */
};

struct streak streak_read(const char *error);

/* Writes the error with the note, as a JSON string. */
void streak_write(struct buf *body, struct slice error, struct streak streak);

#endif
