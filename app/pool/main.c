/* queen-pool: the parent of the workers. It holds the listening socket, so that requests wait
 * there instead of failing while workers come and go. It serves no request itself. */
#include "base/logger.h"
#include "base/program.h"
#include "pool/change.h"

#include <stdlib.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

/* spawn-fcgi passes the socket as descriptor 0, where the workers expect it; systemd as 3. */
static bool take_socket(struct err *err)
{
    if (sd_listen_fds(1) == 1) {
        (void)dup2(SD_LISTEN_FDS_START, STDIN_FILENO);
        (void)close(SD_LISTEN_FDS_START);
    }
    return sd_is_socket(STDIN_FILENO, AF_UNSPEC, SOCK_STREAM, 1) > 0 ||
           err_set(err, "no listening socket: start it with spawn-fcgi or a systemd socket unit");
}

int main(int argc, char **argv)
{
    static struct pool pool;
    static struct generation first;
    struct err err;
    program_options(argc, argv, "queen-pool",
                    "Keeps QUEEN_WORKERS workers running on a socket from spawn-fcgi or systemd,\n"
                    "and carries out `queenctl scale` and `queenctl reload`.");
    logger_init("queen-pool", LOGGER_INFO);
    bool loaded = take_socket(&err) && generation_load(&first, &err);
    if (!logger_configure(&first.settings, &err) || !loaded ||
        !pool_open(&pool, first.settings.run_dir, &err) || !pool_replace(&pool, &first, &err)) {
        logger_error("pool", "cannot start: %s", err.text);
        return EXIT_FAILURE;
    }
    generation_record_size(&pool.current);
    program_ready();
    while (!pool.stopping)
        if (pool_step(&pool, pool.control, -1) && !pool.stopping)
            change_serve(&pool);
    pool_stop(&pool);
    return EXIT_SUCCESS;
}
