/* The descriptors, signals and process group that a command starts with. */
#include "ctl/work/spawn.h"

#include "base/buf.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <unistd.h>

/* The input is a file in memory. Unlike a pipe, it does not wait for the command to read it. */
static int spawn_open_input(struct slice input, int *fd)
{
    *fd = memfd_create("payload", MFD_CLOEXEC);
    if (*fd < 0)
        return errno;
    for (size_t at = 0; at < input.n;) {
        ssize_t written = pwrite(*fd, input.p + at, input.n - at, (off_t)at);
        if (written < 0)
            return errno;
        at += (size_t)written;
    }
    return 0;
}

/* `standard` holds what becomes descriptors 0, 1 and 2. */
static int spawn_with(char *const *argv, char *const *environment, const int standard[3],
                      pid_t *pid)
{
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    sigset_t none, ignored;
    sigemptyset(&none);
    sigemptyset(&ignored);
    sigaddset(&ignored, SIGPIPE);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETPGROUP | POSIX_SPAWN_SETSIGMASK |
                                              POSIX_SPAWN_SETSIGDEF);
    posix_spawnattr_setsigmask(&attributes, &none);
    posix_spawnattr_setsigdefault(&attributes, &ignored);
    posix_spawn_file_actions_init(&actions);
    int error = 0;
    for (int fd = 0; error == 0 && fd <= STDERR_FILENO; fd++)
        error = posix_spawn_file_actions_adddup2(&actions, standard[fd], fd);
    if (error == 0) /* libcurl's sockets are not closed on exec */
        error = posix_spawn_file_actions_addclosefrom_np(&actions, STDERR_FILENO + 1);
    if (error == 0)
        error = posix_spawnp(pid, *argv, &actions, &attributes, argv, environment);
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attributes);
    return error;
}

static void spawn_close(int fd)
{
    if (fd >= 0)
        close(fd);
}

int spawn_start(char *const *argv, char *const *environment, struct slice input,
                struct spawned *out)
{
    int payload, pipes[SPAWN_OUTPUTS][2] = {{-1, -1}, {-1, -1}};
    int error = spawn_open_input(input, &payload);
    for (int i = 0; error == 0 && i < SPAWN_OUTPUTS; i++)
        error = pipe2(pipes[i], O_CLOEXEC) == 0 ? 0 : errno;
    if (error == 0)
        error = spawn_with(argv, environment,
                           (const int[]){payload, pipes[SPAWN_STDOUT][1], pipes[SPAWN_STDERR][1]},
                           &out->pid);
    spawn_close(payload);
    for (int i = 0; i < SPAWN_OUTPUTS; i++) {
        out->output[i] = pipes[i][0];
        spawn_close(pipes[i][1]);
        if (error != 0)
            spawn_close(pipes[i][0]);
    }
    return error;
}

static int spawn_check_file(const char *path)
{
    struct stat file;
    if (stat(path, &file) != 0 || access(path, X_OK) != 0)
        return errno;
    return S_ISREG(file.st_mode) ? 0 : EACCES;
}

int spawn_find(const char *name)
{
    if (strchr(name, '/') != NULL)
        return spawn_check_file(name);
    struct buf path = {0};
    int error = ENOENT;
    const char *folder = getenv("PATH");
    if (folder == NULL)
        folder = "/bin:/usr/bin";
    do {
        int length = (int)strcspn(folder, ":");
        buf_clear(&path);
        buf_printf(&path, "%.*s%s%s%c", length, folder, length > 0 ? "/" : "", name, '\0');
        int found = spawn_check_file(path.p);
        if (found == 0 || found == EACCES)
            error = found;
        folder += length;
    } while (error != 0 && *folder++ != '\0');
    buf_free(&path);
    return error;
}
