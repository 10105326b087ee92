/* The address and the end of the listening socket. */
#include "fcgi/listener.h"

#include "base/exposure.h"
#include "base/logger.h"
#include "base/run_file.h"

#include <fcntl.h>
#include <limits.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/un.h>
#include <unistd.h>

static bool listener_address(char text[PATH_MAX])
{
    union {
        struct sockaddr_storage room;
        struct sockaddr any;
        struct sockaddr_un local;
    } address = {0};
    socklen_t size = sizeof address;
    char host[NI_MAXHOST], port[NI_MAXSERV];
    if (getsockname(STDIN_FILENO, &address.any, &size) != 0)
        return false;
    if (address.room.ss_family == AF_UNIX)
        return realpath(address.local.sun_path, text) != NULL;
    if (getnameinfo(&address.any, size, host, sizeof host, port, sizeof port,
                    NI_NUMERICHOST | NI_NUMERICSERV) != 0)
        return false;
    (void)snprintf(text, PATH_MAX, "%s:%s", host, port);
    return true;
}

bool listener_check(const struct settings *s, struct err *err)
{
    char text[PATH_MAX];
    return exposure_check_bind(s, err) &&
           (!listener_address(text) || exposure_check_socket(s, text, err)) &&
           exposure_check_lost_key(s, err) && exposure_check_running_nginx(s, err);
}

void listener_record(const struct settings *s)
{
    char text[PATH_MAX];
    struct err err;
    exposure_record_tokens(s);
    if (!listener_address(text))
        run_file_remove(s, RUN_FILE_LISTENING);
    else if (!run_file_write(s, RUN_FILE_LISTENING, text, &err))
        logger_warn("fcgi", "%s", err.text);
}

/* The number stays in use, because the acceptor's thread may still look at it. */
void listener_close(void)
{
    int null = open("/dev/null", O_RDONLY | O_CLOEXEC);
    if (null < 0)
        return;
    (void)dup2(null, STDIN_FILENO);
    (void)close(null);
}
