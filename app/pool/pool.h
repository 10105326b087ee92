/* The worker processes of queen-pool. All inherit its descriptor 0, the listening socket.
 *
 * The functions that wait keep replacing crashed and frozen workers meanwhile. */
#ifndef POOL_POOL_H
#define POOL_POOL_H

#include "pool/generation.h"
#include "pool/nginx_watch.h"
#include "pool/watchdog.h"

#include <sys/types.h>
#include <sys/un.h>

enum child_state {
    CHILD_NONE,
    CHILD_STARTING, /* of the next generation, not ready yet */
    CHILD_READY,    /* of the next generation, whose other workers may still fail */
    CHILD_SERVING,  /* of the current generation: replaced when it ends */
    CHILD_RETIRING, /* accepts nothing new and finishes its requests */
};

enum { POOL_MAX_CHILDREN = 2048 }; /* twice the largest QUEEN_WORKER_SLOTS */

struct pool {
    struct generation current;
    struct child {
        pid_t pid;
        enum child_state state;
    } children[POOL_MAX_CHILDREN];
    int signals, notifications, control; /* descriptors */
    struct sockaddr_un notify_address;
    uint64_t respawn_at_ms; /* no crashed worker is replaced before this time */
    pid_t command;          /* what pool_run() waits for; 0 once it has ended */
    int command_status;
    struct nginx_watch nginx_watch;
    struct watchdog watchdog;
    uint64_t look_at_ms; /* of the watchdog */
    bool reload_asked;   /* by SIGUSR2 */
    bool stopping;
};

/* Takes over the signals and makes the sockets in the run directory. */
[[nodiscard]] bool pool_open(struct pool *pool, const char *run_dir, struct err *err);

/* Handles one round of events. True when fd (-1 for none) is readable. A timeout of -1 waits
 * until the watchdog's next look. */
bool pool_step(struct pool *pool, int fd, int timeout_ms);

/* Starts the workers of next and, once all are ready, retires the current ones and swaps the two
 * generations. After a failure the current workers keep serving. */
[[nodiscard]] bool pool_replace(struct pool *pool, struct generation *next, struct err *err);

/* Makes the retiring workers answer their parked polls now, and waits until they have ended. */
void pool_end_retiring(struct pool *pool);

/* Runs a program from the pool's own directory to its end, with its output on a descriptor. */
[[nodiscard]] bool pool_run(struct pool *pool, const struct generation *g, const char *const *argv,
                            int output, struct err *err);

size_t pool_count(const struct pool *pool, enum child_state state);

/* Stops all workers and waits for them. */
void pool_stop(struct pool *pool);

#endif
