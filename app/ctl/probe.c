/* queenctl probe: one GET over FastCGI, without nginx. libfcgi has no client side. */
#include "base/version.h"
#include "ctl/ctl.h"
#include "ctl/remote/terminal.h"

#include <errno.h>
#include <fastcgi.h>
#include <netdb.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/time.h>
#include <sys/un.h>
#include <unistd.h>

enum {
    PROBE_PATIENCE_S = 5,
    PROBE_MOST_RECORDS = 64,
};

static int probe_connect_to(const struct sockaddr *address, socklen_t size)
{
    const struct timeval patience = {.tv_sec = PROBE_PATIENCE_S};
    int fd = socket(address->sa_family, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return -1;
    (void)setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience);
    (void)setsockopt(fd, SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience);
    if (connect(fd, address, size) == 0)
        return fd;
    (void)close(fd);
    return -1;
}

/* Returns -1 and sets errno after a failure. */
static int probe_connect(const char *address)
{
    const char *colon = strrchr(address, ':');
    if (*address == '/' || colon == NULL) {
        struct sockaddr_un local = {.sun_family = AF_UNIX};
        (void)snprintf(local.sun_path, sizeof local.sun_path, "%s", address);
        return probe_connect_to((const struct sockaddr *)&local, sizeof local);
    }
    char host[NI_MAXHOST];
    struct addrinfo *found, hints = {.ai_flags = AI_NUMERICHOST, .ai_socktype = SOCK_STREAM};
    (void)snprintf(host, sizeof host, "%.*s", (int)(colon - address), address);
    if (getaddrinfo(host, colon + 1, &hints, &found) != 0) {
        errno = EINVAL;
        return -1;
    }
    int fd = probe_connect_to(found->ai_addr, found->ai_addrlen);
    freeaddrinfo(found);
    return fd;
}

static void record_put(struct buf *out, unsigned char type, struct slice content)
{
    const FCGI_Header header = {.version = FCGI_VERSION_1,
                                .type = type,
                                .requestIdB0 = 1,
                                .contentLengthB1 = (unsigned char)(content.n >> 8),
                                .contentLengthB0 = (unsigned char)content.n};
    buf_put(out, &header, sizeof header);
    buf_put_slice(out, content);
}

/* For a name and a value of under 128 bytes. */
static void parameter_put(struct buf *out, const char *name, const char *value)
{
    buf_printf(out, "%c%c%s%s", (int)strlen(name), (int)strlen(value), name, value);
}

static bool probe_send(int fd, const char *path)
{
    const FCGI_BeginRequestBody begin = {.roleB0 = FCGI_RESPONDER};
    struct buf parameters = {0}, request = {0};
    char version[16];
    (void)snprintf(version, sizeof version, "%d", QUEEN_INCLUDES_VERSION);
    parameter_put(&parameters, "REQUEST_METHOD", "GET");
    parameter_put(&parameters, "REQUEST_URI", path);
    parameter_put(&parameters, "HTTP_QUEEN_INCLUDES", version);
    record_put(&request, FCGI_BEGIN_REQUEST, (struct slice){(const char *)&begin, sizeof begin});
    record_put(&request, FCGI_PARAMS, buf_slice(&parameters));
    record_put(&request, FCGI_PARAMS, slice_of(""));
    record_put(&request, FCGI_STDIN, slice_of(""));
    bool sent = send(fd, request.p, request.n, MSG_NOSIGNAL) == (ssize_t)request.n;
    buf_free(&parameters);
    buf_free(&request);
    return sent;
}

static bool probe_read(int fd, void *out, size_t size)
{
    return size == 0 || recv(fd, out, size, MSG_WAITALL) == (ssize_t)size;
}

static bool probe_receive(int fd, struct buf *answer)
{
    static char content[FCGI_MAX_LENGTH + UINT8_MAX];
    FCGI_Header header;
    for (int i = 0; i < PROBE_MOST_RECORDS && probe_read(fd, &header, sizeof header); i++) {
        size_t size = (size_t)header.contentLengthB1 << 8 | header.contentLengthB0;
        if (!probe_read(fd, content, size + header.paddingLength))
            return false;
        if (header.type == FCGI_END_REQUEST)
            return true;
        if (header.type == FCGI_STDOUT)
            buf_put(answer, content, size);
    }
    return false;
}

static bool probe_print(struct buf *answer)
{
    buf_putc(answer, '\0');
    const char *status = strstr(answer->p, "Status: "), *body = strstr(answer->p, "\r\n\r\n");
    return status != NULL && body != NULL &&
           printf("%s\n%.3s\n", body + strlen("\r\n\r\n"), status + strlen("Status: ")) > 0;
}

int probe_command(const struct settings *, int argc, char **argv)
{
    if (argc != 3 || (strcmp(argv[2], "/health") != 0 && strcmp(argv[2], "/status") != 0))
        return CTL_USAGE;
    int fd = probe_connect(argv[1]);
    if (fd < 0) {
        (void)terminal_error("cannot connect to %s: %s", argv[1], strerror(errno));
        return CTL_DEGRADED;
    }
    struct buf answer = {0};
    bool answered = probe_send(fd, argv[2]) && probe_receive(fd, &answer) && probe_print(&answer);
    if (!answered)
        (void)terminal_error("no worker answers at %s", argv[1]);
    buf_free(&answer);
    (void)close(fd);
    return answered ? CTL_OK : CTL_DEGRADED;
}
