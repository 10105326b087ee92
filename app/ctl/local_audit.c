/* Chooses the output and the subject of queenctl's audit lines. */
#include "ctl/local_audit.h"

#include <limits.h>
#include <pwd.h>
#include <stdio.h>
#include <sys/stat.h>
#include <unistd.h>

void local_audit_open(const struct settings *settings)
{
    struct settings own = *settings;
    struct stat directory;
    struct err err;
    char path[PATH_MAX];
    /* A file of another owner would lock the services out of their fallback. */
    bool ours = stat(own.run_dir, &directory) == 0 && directory.st_uid == geteuid();
    if (ours && strcmp(own.log_output, "stderr") == 0) {
        (void)snprintf(path, sizeof path, "%s/queen.log", own.run_dir);
        own.log_output = path;
    }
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
