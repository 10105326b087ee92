/* Chooses the output and the subject of queenctl's audit lines. */
#include "ctl/local_audit.h"

#include <fcntl.h>
#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

/* `queen serve` copies this FIFO to its stdout. One that a killed instance left has no reader,
 * and the logger would wait for ever to open it. */
static bool find_relay(const char *run_dir, char path[PATH_MAX])
{
    struct stat status;
    (void)snprintf(path, PATH_MAX, "%s/log/queenctl.log", run_dir);
    if (lstat(path, &status) != 0 || !S_ISFIFO(status.st_mode) || status.st_uid != geteuid())
        return false;
    int fd = open(path, O_WRONLY | O_NONBLOCK | O_CLOEXEC);
    return fd >= 0 && close(fd) == 0;
}

/* A file of another owner would lock the services out of their fallback. */
static bool find_fallback(const char *run_dir, char path[PATH_MAX])
{
    struct stat directory;
    (void)snprintf(path, PATH_MAX, "%s/queen.log", run_dir);
    return stat(run_dir, &directory) == 0 && directory.st_uid == geteuid();
}

void local_audit_open(const struct settings *settings)
{
    struct settings own = *settings;
    struct err err;
    char path[PATH_MAX];
    if (strcmp(own.log_output, "stderr") == 0 &&
        (find_relay(own.run_dir, path) || find_fallback(own.run_dir, path)))
        own.log_output = path;
    if (!logger_configure(&own, &err))
        (void)fprintf(stderr, "warning: %s\n", err.text);
}

/* The login name survives sudo and the change to the instance's user. */
static const char *local_audit_user(void)
{
    static char uid[24];
    const char *login = getlogin();
    if (login != NULL)
        return login;
    const struct passwd *account = getpwuid(getuid());
    (void)snprintf(uid, sizeof uid, "uid %u", getuid());
    return account != NULL ? account->pw_name : uid;
}

void local_audit_write(const char *action, const char *outcome, const struct logger_field *fields,
                       size_t field_count)
{
    enum { COMMON = 3, MOST = COMMON + 8 };
    struct logger_field all[MOST] = {{"outcome", slice_of(outcome)},
                                     {"address", SLICE_LITERAL("local")},
                                     {"subject", slice_of(local_audit_user())}};
    size_t count = COMMON;
    for (size_t i = 0; i < field_count && count < MOST; i++)
        all[count++] = fields[i];
    logger_audit(action, all, count);
}
