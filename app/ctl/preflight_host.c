/* Checks the files and directories that the settings name, as the user who will need them. */
#include "ctl/preflight.h"

#include "base/settings_file.h"
#include "ctl/instance.h"
#include "ctl/preflight_front.h"

#include <dirent.h>
#include <errno.h>
#include <fnmatch.h>
#include <grp.h>
#include <libgen.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <systemd/sd-daemon.h>
#include <unistd.h>

/* Files that deploy/place.sh puts into a run directory, and into one that stands for another. */
#define PLACE_MARKER   "queen-instance"
#define PLACE_REDIRECT "where"

static const char *user_name(void)
{
    static char number[16];
    const struct passwd *user = getpwuid(geteuid());
    (void)snprintf(number, sizeof number, "%u", (unsigned)geteuid());
    return user != NULL ? user->pw_name : number;
}

/* Ends an error about access to a directory. deploy/place.sh gives the same advice. */
static const char *volume_advice(void)
{
    if (!settings_in_container())
        return "";
    return ". Run the container as its default user, uid 10001, and give that user the mounted "
           "directory: chown -R 10001 DIRECTORY";
}

static bool run_dir_lacks(const struct settings *s, const char *file)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/%s", s->run_dir, file);
    return access(path, F_OK) != 0 && errno == ENOENT;
}

static bool is_in_run_dir(const struct settings *s, const char *path)
{
    size_t n = strlen(s->run_dir);
    return settings_env("QUEEN_RUN_DIR") != NULL && strncmp(path, s->run_dir, n) == 0 &&
           path[n] == '/';
}

/* The first start makes the run directory, with what belongs in it. */
static bool awaits_run_dir(const struct settings *s, const char *path)
{
    return is_in_run_dir(s, path) && run_dir_lacks(s, "log");
}

static bool is_writable_directory(const char *path)
{
    struct stat status;
    return stat(path, &status) == 0 && S_ISDIR(status.st_mode) && access(path, W_OK | X_OK) == 0;
}

/* Whether `mkdir -p` would leave a writable directory. Root passes access() even in /proc. */
static bool can_make_directory(const char *path)
{
    char copy[PATH_MAX], probe[PATH_MAX + 32];
    if (access(path, F_OK) == 0 || errno != ENOENT)
        return is_writable_directory(path);
    (void)snprintf(copy, sizeof copy, "%s", path);
    char *above = dirname(copy);
    while (strlen(above) > 1 && access(above, F_OK) != 0)
        above = dirname(above);
    (void)snprintf(probe, sizeof probe, "%s/.queen-check-XXXXXX", above);
    return mkdtemp(probe) != NULL && rmdir(probe) == 0;
}

static bool check_run_dir_exists(const struct settings *s, struct err *err)
{
    struct stat status;
    if (settings_env("QUEEN_RUN_DIR") == NULL)
        return true;
    return (stat(s->run_dir, &status) == 0 ? S_ISDIR(status.st_mode)
                                           : can_make_directory(s->run_dir)) ||
           err_set(err, "QUEEN_RUN_DIR=%s: cannot make the run directory%s", s->run_dir,
                   volume_advice());
}

static int is_content(const struct dirent *entry)
{
    return entry->d_name[0] != '.' && strcmp(entry->d_name, "lost+found") != 0;
}

static bool check_run_dir_is_ours(const struct settings *s, struct err *err)
{
    struct dirent **entries;
    if (settings_env("QUEEN_RUN_DIR") == NULL || !run_dir_lacks(s, PLACE_MARKER) ||
        !run_dir_lacks(s, PLACE_REDIRECT) || !run_dir_lacks(s, "pool.lock"))
        return true;
    int count = scandir(s->run_dir, &entries, is_content, NULL);
    if (count < 0)
        return true;
    for (int i = 0; i < count; i++)
        free(entries[i]);
    free((void *)entries);
    return count == 0 ||
           err_set(err, "QUEEN_RUN_DIR=%s is not empty and not a run directory", s->run_dir);
}

/* Pushes are promised on the strength of the spool. Only programs that were started by hand can
 * have one at a relative path. */
static bool check_spool(const struct settings *s, struct err *err)
{
    const char *dir = s->spool_dir;
    if (*dir == '\0' || is_writable_directory(dir) || awaits_run_dir(s, dir))
        return true;
    if (*dir != '/')
        return err_set(err, "FILE_BUFFER_DIR=%s: an absolute path is needed", dir);
    return can_make_directory(dir) ||
           err_set(err, "FILE_BUFFER_DIR=%s: user %s must be able to write there%s", dir,
                   user_name(), volume_advice());
}

static bool check_log_file(const struct settings *s, struct err *err)
{
    const char *path = s->log_output;
    char copy[PATH_MAX];
    struct stat status;
    /* The services' descriptors are not this command's. */
    if (*path != '/' || fnmatch("@(/dev/std|/dev/fd/|/proc/self/)*", path, FNM_EXTMATCH) == 0 ||
        awaits_run_dir(s, path))
        return true;
    (void)snprintf(copy, sizeof copy, "%s", path);
    return (stat(path, &status) == 0 ? !S_ISDIR(status.st_mode) && access(path, W_OK) == 0
                                     : errno == ENOENT && is_writable_directory(dirname(copy))) ||
           err_set(err, "QUEEN_LOG_OUTPUT: user %s cannot open %s for writing%s", user_name(), path,
                   volume_advice());
}

/* A socket that exists may have been made another way than deploy/queen.sh makes it. */
static bool check_socket(const struct settings *s, struct err *err)
{
    const char *path = s->socket, *group_name = s->socket_group;
    char copy[sizeof((struct sockaddr_un){0}).sun_path];
    struct stat status;
    if ((*path == '\0' && *group_name == '\0') ||
        (*path == '/' && stat(path, &status) == 0 && S_ISSOCK(status.st_mode)))
        return true;
    if (fnmatch("/?*/?*", path, 0) != 0 || strlen(path) >= sizeof copy || is_in_run_dir(s, path))
        return err_set(err,
                       "QUEEN_SOCKET: an absolute path of at most %zu bytes outside the run "
                       "directory is needed, such as /run/queen/worker.sock",
                       sizeof copy - 1);
    if (settings_file_installed() && sd_booted() > 0)
        return true; /* queen.socket makes it */
    const struct group *group = getgrnam(group_name);
    if (*group_name != '\0' && group == NULL)
        return err_set(err, "QUEEN_SOCKET_GROUP=%s: there is no such group", group_name);
    (void)snprintf(copy, sizeof copy, "%s", path);
    const char *dir = dirname(copy);
    if (stat(dir, &status) != 0 && errno == ENOENT) /* root may make it for the user */
        return geteuid() != 0 || can_make_directory(dir) ||
               err_set(err, "QUEEN_SOCKET: cannot make %s", dir);
    if (!is_writable_directory(dir))
        return err_set(err, "QUEEN_SOCKET: user %s must be able to write in %s%s", user_name(), dir,
                       volume_advice());
    return group == NULL || (status.st_gid == group->gr_gid && (status.st_mode & S_ISGID) != 0) ||
           err_set(err, "QUEEN_SOCKET_GROUP=%s: %s must have that group and mode 2750", group_name,
                   dir);
}

static bool check_paths(const struct settings *s, struct err *err)
{
    return check_spool(s, err) && check_log_file(s, err) && check_socket(s, err);
}

/* Root may have read them for this command. */
static bool check_settings_files(struct err *err)
{
    struct settings again;
    return settings_load(&again, err) || err_prefix(err, "as user %s", user_name());
}

/* The user whom deploy/place.sh chooses. NULL where there is none. */
static const struct passwd *instance_user(const struct settings *s)
{
    struct stat status;
    const struct passwd *user = NULL;
    if (!run_dir_lacks(s, PLACE_MARKER) && stat(s->run_dir, &status) == 0 && status.st_uid != 0)
        user = getpwuid(status.st_uid);
    if (user == NULL)
        user = getpwnam("queen");
    return user != NULL ? user : getpwnam("postgres");
}

/* Reports a fault that stops the scripts, but not programs that are started by hand. */
static bool tolerated(bool by_hand, void (*warn)(const char *text), const struct err *fault)
{
    if (by_hand)
        warn(fault->text);
    return by_hand;
}

bool preflight_host(const struct settings *s, void (*warn)(const char *text), struct err *err)
{
    bool by_hand = !settings_file_installed();
    if (!check_run_dir_exists(s, err) || !check_paths(s, err) ||
        !(check_run_dir_is_ours(s, err) || tolerated(by_hand, warn, err)))
        return false;
    const struct passwd *user = geteuid() == 0 ? instance_user(s) : NULL;
    if (user != NULL && !instance_become(user, err))
        return false;
    if (s->nginx && !preflight_front(s, user_name(), err))
        return false;
    if (user == NULL && by_hand)
        return true;
    return (check_paths(s, err) && check_settings_files(err)) || tolerated(by_hand, warn, err);
}

bool preflight_creates_cluster(const struct settings *s)
{
    return settings_file_installed() && settings_is_private_cluster(s->database_url, s->run_dir) &&
           run_dir_lacks(s, PLACE_REDIRECT) && run_dir_lacks(s, "postgres/data/PG_VERSION");
}
