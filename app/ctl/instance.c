/* queenctl scale, reload, check and exec. */
#include "ctl/instance.h"

#include "base/control.h"
#include "base/exposure.h"
#include "base/logger.h"
#include "base/settings_file.h"
#include "base/settings_names.h"
#include "ctl/preflight.h"
#include "ctl/security.h"

#include <errno.h>
#include <grp.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

static int failed(const struct err *err)
{
    (void)fprintf(stderr, "queenctl: %s\n", err->text);
    return CTL_FAILED;
}

/* Prints the pool's answer: on stdout after a success, else on stderr. */
static int pool_answer(int fd)
{
    struct buf text = {0};
    unsigned char packet[16384];
    ssize_t n;
    while ((n = read(fd, packet, sizeof packet)) > 0 && (n > 1 || packet[0] > CONTROL_FAILED))
        buf_put(&text, packet, (size_t)n);
    if (n <= 0)
        BUF_PUT_LITERAL(&text, "queen-pool ended before it answered\n");
    bool done = n == 1 && packet[0] == CONTROL_DONE;
    if (text.n > 0)
        (void)fwrite(text.p, 1, text.n, done ? stdout : stderr);
    buf_free(&text);
    return done ? CTL_OK : CTL_FAILED;
}

static int pool_ask(const struct settings *settings, const char *request)
{
    struct sockaddr_un address;
    struct err err;
    if (!control_address(settings->run_dir, CONTROL_SOCKET, &address, &err))
        return failed(&err);
    int fd = socket(AF_UNIX, SOCK_SEQPACKET | SOCK_CLOEXEC, 0);
    bool sent = (connect(fd, (struct sockaddr *)&address, sizeof address) == 0 &&
                 send(fd, request, strlen(request), MSG_NOSIGNAL) > 0) ||
                err_set(&err, "cannot reach queen-pool at %s: %s; is the instance running?",
                        address.sun_path, strerror(errno));
    int code = sent ? pool_answer(fd) : failed(&err);
    (void)close(fd);
    return code;
}

int scale_command(const struct settings *settings, int argc, char **argv)
{
    char request[32];
    if (argc != 2)
        return CTL_USAGE;
    (void)snprintf(request, sizeof request, "scale %s", argv[1]);
    return pool_ask(settings, request);
}

int reload_command(const struct settings *settings, int argc, char **)
{
    return argc == 1 ? pool_ask(settings, "reload") : CTL_USAGE;
}

static void print_warning(const char *text)
{
    (void)fprintf(stderr, "warning: %s\n", text);
}

/* Prints only the parts of the URL that identify the database, so never a password. */
static void print_database(const char *url)
{
    static const char *const shown[] = {"service", "host", "hostaddr", "port", "dbname", "user"};
    PQconninfoOption *options = PQconninfoParse(url, NULL);
    (void)fputs("database:", stdout);
    for (size_t i = 0; i < sizeof shown / sizeof *shown; i++)
        for (const PQconninfoOption *o = options; o != NULL && o->keyword != NULL; o++)
            if (o->val != NULL && strcmp(o->keyword, shown[i]) == 0)
                (void)printf(" %s=%s", o->keyword, o->val);
    (void)puts(*url == '\0' ? " libpq's default" : options == NULL ? " QUEEN_DATABASE_URL" : "");
    PQconninfoFree(options);
}

int check_command(const struct settings *settings, int argc, char **argv)
{
    struct err err;
    bool new_cluster = preflight_creates_cluster(settings), values_only = false;
    for (int i = 1; i < argc; i++) {
        if (strcmp(argv[i], "--new-cluster") == 0)
            new_cluster = true;
        else if (strcmp(argv[i], "--values-only") == 0)
            values_only = true;
        else
            return CTL_USAGE;
    }
    if (new_cluster && !settings_names_check_database(&err))
        return failed(&err);
    settings_warn(settings, print_warning);
    settings_names_check(print_warning);
    if (!preflight_values(settings, &err) || !security_check_keys(settings, &err))
        return failed(&err);
    security_warn(settings, print_warning);
    if (!values_only && !preflight_host(settings, print_warning, &err))
        return failed(&err);
    if (!security_check_addresses(settings, &err))
        return failed(&err);
    /* A unit that checks only the values may lack the key that the workers' unit is given. */
    if (!values_only && !exposure_check_lost_key(settings, &err))
        return failed(&err);
    print_database(settings->database_url);
    return CTL_OK;
}

int exec_command(const struct settings *, int argc, char **argv)
{
    struct err err;
    if (argc < 2)
        return CTL_USAGE;
    if (settings_file_apply(&err)) {
        (void)execvp(argv[1], argv + 1);
        (void)err_set(&err, "cannot run %s: %s", argv[1], strerror(errno));
    }
    return failed(&err);
}

bool instance_become_owner(const struct settings *settings, struct err *err)
{
    struct stat directory;
    if (geteuid() != 0 || !settings_file_installed() || stat(settings->run_dir, &directory) != 0 ||
        directory.st_uid == 0)
        return true;
    const struct passwd *owner = getpwuid(directory.st_uid);
    if (owner == NULL)
        return err_set(err, "the owner of %s has no account", settings->run_dir);
    return instance_become(owner, err);
}

bool instance_become(const struct passwd *owner, struct err *err)
{
    /* libpq looks for certificates and passwords in HOME. */
    if (setenv("HOME", owner->pw_dir, 1) != 0 || initgroups(owner->pw_name, owner->pw_gid) != 0 ||
        setgid(owner->pw_gid) != 0 || setuid(owner->pw_uid) != 0)
        return err_set(err, "cannot become user %s: %s", owner->pw_name, strerror(errno));
    return true;
}
