/* queen-pool: the parent of the workers. It holds the listening socket, so that requests wait
 * there instead of failing while workers come and go. It serves no request itself. */
#include "base/logger.h"
#include "base/program.h"
#include "base/settings_file.h"
#include "fcgi/listener.h"
#include "pool/change.h"

#include <stdlib.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

enum { FIT_RETRY_MS = 1000 }; /* between attempts to reach the database for generation_fit() */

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
    program_start(argc, argv, "queen-pool",
                  "Keeps QUEEN_WORKERS workers running on a socket from spawn-fcgi or systemd,\n"
                  "and carries out `queenctl scale` and `queenctl reload`.");
    logger_init("queen-pool", LOGGER_INFO);
    bool loaded = take_socket(&err) && generation_load(&first, &err);
    if (!logger_configure(&first.settings, &err) || !loaded ||
        !pool_open(&pool, first.settings.run_dir, &err) || !change_start(&pool, &first, &err)) {
        logger_error("pool", "cannot start: %s", err.text);
        return EXIT_FAILURE;
    }
    generation_record_size(&pool.current);
    for (size_t i = 0; settings_file_warning(i) != NULL; i++)
        logger_warn("settings", "%s", settings_file_warning(i));
    program_ready();
    while (!pool.stopping) {
        bool provisional = pool.current.provisional;
        if (pool_step(&pool, pool.control, provisional ? FIT_RETRY_MS : -1) && !pool.stopping)
            change_serve(&pool);
        else if (provisional && !pool.stopping)
            change_fit(&pool);
        if (pool.reload_asked && !pool.stopping)
            change_reload(&pool);
    }
    listener_close();
    pool_stop(&pool);
    return EXIT_SUCCESS;
}
