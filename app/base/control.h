/* The control socket, by which queenctl gives commands to queen-pool.
 *
 * It is a SOCK_SEQPACKET socket in the run directory. The client sends one packet, "reload" or
 * "scale N". The pool answers with packets of text for the operator, then one that holds the
 * single byte CONTROL_DONE or CONTROL_FAILED. */
#ifndef BASE_CONTROL_H
#define BASE_CONTROL_H

#include "base/err.h"

#include <stdio.h>
#include <sys/socket.h>
#include <sys/un.h>

#define CONTROL_SOCKET "pool.sock"
/* Beside it, the NOTIFY_SOCKET that the pool gives to its workers. */
#define READY_SOCKET "ready.sock"
enum { CONTROL_DONE = 0, CONTROL_FAILED = 1 };

[[nodiscard]] static inline bool control_address(const char *run_dir, const char *file,
                                                 struct sockaddr_un *out, struct err *err)
{
    *out = (struct sockaddr_un){.sun_family = AF_UNIX};
    int n = snprintf(out->sun_path, sizeof out->sun_path, "%s/%s", run_dir, file);
    return (size_t)n < sizeof out->sun_path ||
           err_set(err, "QUEEN_RUN_DIR is too long: a socket's path has at most %zu bytes",
                   sizeof out->sun_path - 1);
}

#endif
