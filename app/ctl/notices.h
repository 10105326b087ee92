/* Passing states of this host that status and doctor both report: a drain, slow requests and stale
 * nginx includes. */
#ifndef CTL_NOTICES_H
#define CTL_NOTICES_H

#include "shm/shm.h"

enum { NOTICES_MOST = 3 };

struct notice {
    const char *topic; /* deploy/health.sh finds the lines of queenctl status by it */
    char text[256];
    bool is_past; /* there is nothing to do about it now */
};

/* Returns how many apply. */
size_t notices_find(const struct settings *s, struct shm *shm, struct notice out[NOTICES_MOST]);

#endif
