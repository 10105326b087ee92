/* The descriptors, signals and process group that a command starts with. */
#include "ctl/work/spawn.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

struct launch {
    const struct program *program;
    struct awaited *child;
    char *const *argv, *const *environment;
    int standard[3]; /* what becomes descriptors 0, 1 and 2 */
};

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

/* Runs in the child, on the parent's memory, so it makes only system calls. It writes an errno to
 * the descriptor `report` if the program does not start. */
[[noreturn]] static void spawn_exec(const struct launch *launch, pid_t parent, int report)
{
    enum { REPORT_FD = STDERR_FILENO + 1 };
    launch->child->pid = getpid();
    sigset_t none;
    sigemptyset(&none);
    bool ready = setpgid(0, 0) == 0 && prctl(PR_SET_PDEATHSIG, SIGKILL) == 0 && getppid() == parent;
    if (ready && launch->program->directory != AT_FDCWD)
        ready = fchdir(launch->program->directory) == 0;
    for (int fd = 0; ready && fd <= STDERR_FILENO; fd++)
        ready = dup2(launch->standard[fd], fd) == fd && fcntl(fd, F_SETFD, 0) == 0;
    if (ready && dup2(report, REPORT_FD) == REPORT_FD) {
        report = REPORT_FD;
        fcntl(report, F_SETFD, FD_CLOEXEC);
        closefrom(report + 1); /* libcurl's sockets are not closed on exec */
        (void)signal(SIGPIPE, SIG_DFL);
        sigprocmask(SIG_SETMASK, &none, NULL);
        execve(launch->program->path.p, launch->argv, launch->environment);
    }
    int error = errno;
    (void)!write(report, &error, sizeof error);
    _exit(EXIT_FAILURE);
}

/* posix_spawn() cannot set the signal for the parent's death, and fork() would copy the mappings
 * of up to 2000 threads for each job. */
static int spawn_with(const struct launch *launch)
{
    int report[2];
    if (pipe2(report, O_CLOEXEC) != 0)
        return errno;
    pid_t parent = getpid();
    reaper_spare(launch->child);
    /* NOLINTBEGIN(clang-analyzer-security.insecureAPI.vfork,clang-analyzer-unix.Vfork) */
    pid_t child = vfork();
    if (child == 0)
        spawn_exec(launch, parent, report[1]);
    /* NOLINTEND(clang-analyzer-security.insecureAPI.vfork,clang-analyzer-unix.Vfork) */
    int error = child < 0 ? errno : 0;
    close(report[1]);
    if (child > 0 && read(report[0], &error, sizeof error) > 0)
        waitpid(child, NULL, 0);
    close(report[0]);
    if (error != 0)
        reaper_forget(launch->child);
    else
        launch->child->pid = child; /* an emulator may turn vfork() into fork() */
    return error;
}

static void spawn_close(int fd)
{
    if (fd >= 0)
        close(fd);
}

int spawn_start(const struct program *program, char *const *argv, char *const *environment,
                struct slice input, struct spawned *out)
{
    int payload, pipes[SPAWN_OUTPUTS][2] = {{-1, -1}, {-1, -1}};
    int error = spawn_open_input(input, &payload);
    for (int i = 0; error == 0 && i < SPAWN_OUTPUTS; i++)
        error = pipe2(pipes[i], O_CLOEXEC) == 0 ? 0 : errno;
    if (error == 0)
        error =
            spawn_with(&(struct launch){program,
                                        &out->child,
                                        argv,
                                        environment,
                                        {payload, pipes[SPAWN_STDOUT][1], pipes[SPAWN_STDERR][1]}});
    spawn_close(payload);
    for (int i = 0; i < SPAWN_OUTPUTS; i++) {
        out->output[i] = pipes[i][0];
        spawn_close(pipes[i][1]);
        if (error != 0)
            spawn_close(pipes[i][0]);
    }
    return error;
}

int spawn_wait(struct spawned *process)
{
    int status = 0;
    if (waitpid(process->child.pid, &status, 0) < 0)
        die("waitpid: %s", strerror(errno));
    reaper_forget(&process->child);
    return status;
}
