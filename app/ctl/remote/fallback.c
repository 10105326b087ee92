/* Decides whether a command goes to the broker of QUEEN_URL. */
#include "ctl/remote/fallback.h"

#include "base/settings_file.h"
#include "ctl/remote/client.h"
#include "ctl/remote/terminal.h"
#include "ctl/remote/typing.h"
#include "ctl/remote/url.h"
#include "wire/typed.h"

#include <errno.h>
#include <netinet/in.h>
#include <stdlib.h>
#include <sys/socket.h>
#include <unistd.h>

/* A broker that has settings here may only be restarting. In doubt, the host has one. */
static bool host_has_broker(void)
{
    static const char *const settings[] = {"QUEEN_CONFIG",       "QUEEN_RUN_DIR",
                                           "QUEEN_DATABASE_URL", "QUEEN_BIND",
                                           "QUEEN_PORT",         "QUEEN_TLS_CERTIFICATE"};
    for (size_t i = 0; i < sizeof settings / sizeof *settings; i++)
        if (settings_env(settings[i]) != NULL)
            return true;
    const struct sockaddr_in address = {
        .sin_family = AF_INET, .sin_port = htons(6632), .sin_addr.s_addr = htonl(INADDR_LOOPBACK)};
    const struct timeval limit = {.tv_sec = 1};
    int fd = socket(AF_INET, SOCK_STREAM | SOCK_CLOEXEC, 0);
    if (fd < 0)
        return true;
    bool refused = setsockopt(fd, SOL_SOCKET, SO_SNDTIMEO, &limit, sizeof limit) == 0 &&
                   connect(fd, (const struct sockaddr *)&address, sizeof address) != 0 &&
                   errno == ECONNREFUSED;
    close(fd);
    return !refused;
}

static bool url_names(struct slice url, const char *local)
{
    const char *loopback = strstr(local, "//127.0.0.1:");
    if (url.n > 0 && url.p[url.n - 1] == '/')
        url.n--;
    if (loopback == NULL)
        return slice_is(url, local);
    struct buf alias = {0};
    buf_printf(&alias, "%.*s//localhost%s", (int)(loopback - local), local, strchr(loopback, ':'));
    bool same = slice_is(url, local) || slice_equal(url, buf_slice(&alias));
    buf_free(&alias);
    return same;
}

static void fallback_use(const char *url)
{
    const char *token = settings_env("QUEEN_TOKEN");
    if (setenv("QUEENCTL_URL", url, 1) != 0 ||
        (token != NULL && setenv("QUEENCTL_TOKEN", token, 1) != 0))
        die("out of memory for the environment");
    typing_clean_environment();
}

void fallback_apply(const struct options *options)
{
    struct err err; /* client_open() reports it */
    const char *url = settings_env("QUEEN_URL");
    if (url == NULL || client_given_url(options) != NULL || !settings_file_apply(&err))
        return;
    struct buf local = {0}, shown = {0};
    client_local_url(&local);
    buf_putc(&local, '\0');
    url_put_shown(&shown, slice_of(url));
    buf_putc(&shown, '\0');
    unsetenv("QUEENCTL_URL"); /* one in a settings file does not count */
    bool has_token = options->value[OPT_TOKEN] != NULL || settings_env("QUEENCTL_TOKEN") != NULL;
    if (url_names(typed_trim(slice_of(url)), local.p)) {
        if (!has_token)
            fallback_use(local.p);
    } else if (has_token || host_has_broker()) {
        terminal_note("queenctl: warning: using %s, not QUEEN_URL; for %s, set QUEENCTL_URL",
                      local.p, shown.p);
    } else {
        terminal_note("queenctl: using QUEEN_URL, %s", shown.p);
        fallback_use(url);
    }
    buf_free(&local);
    buf_free(&shown);
}
