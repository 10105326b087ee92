/* States this build's revision, and compares it with the database's. */
#include "pg/revision.h"

#include "schema_version.h"

#include <limits.h>
#include <stdio.h>
#include <unistd.h>

const int revision_own = QUEEN_REVISION;
const int revision_oldest = QUEEN_OLDEST_REVISION;

void revision_name_session(char out[SESSION_NAME_SIZE], const char *lane)
{
    char host[HOST_NAME_MAX + 1] = {0};
    (void)gethostname(host, sizeof host - 1);
    /* The server would rewrite these bytes, and progress.c needs the name as the server has it. */
    for (char *c = host; *c != '\0'; c++)
        if (*c <= ' ' || *c > '~')
            *c = '?';
    if (snprintf(out, SESSION_NAME_SIZE, "queen-%s r%d %s", lane, revision_own, host) < 0)
        die("cannot name a database session");
}

bool revision_check(int served, struct err *err)
{
    return revision_own >= served ||
           err_set(err,
                   "this host is too old for the database, which serves revision %d and later. "
                   "This host has revision %d: install the release that migrated the database",
                   served, revision_own);
}
