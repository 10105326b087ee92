/* Kills a process of the bundled nginx that stays stopped, so that its parent starts another.
 *
 * nginx writes no heartbeat, and an idle process makes no progress either, so only the kernel's
 * state tells that one is frozen. As in watchdog.h, looks are counted instead of time. */
#ifndef POOL_NGINX_WATCH_H
#define POOL_NGINX_WATCH_H

#include "base/settings.h"

#include <sys/types.h>

enum { NGINX_WATCH_MOST = 128 }; /* further stopped processes wait until these are gone */

/* The processes that were stopped at the last look. Zero at first. */
struct nginx_watch {
    size_t count;
    struct stopped_nginx {
        pid_t pid;
        uint64_t work;
        uint64_t looks;
    } stopped[NGINX_WATCH_MOST];
};

/* Call it at most every WATCHDOG_LOOK_MS. */
void nginx_watch_look(struct nginx_watch *watch, const struct settings *settings);

#endif
