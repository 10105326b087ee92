/* What the run directory tells of the bundled nginx that runs now. It may have been configured from
 * other settings than the caller's. */
#ifndef BASE_BUNDLED_NGINX_H
#define BASE_BUNDLED_NGINX_H

#include <sys/types.h>

/* The master process, or 0 if there is none. */
pid_t bundled_nginx_master(const char *run_dir);

struct bundled_nginx_reach {
    bool beyond_loopback;
    bool every_name; /* it does not check the Host header */
};

/* Whom it serves. All false if none runs. */
struct bundled_nginx_reach bundled_nginx_reach(const char *run_dir);

#endif
