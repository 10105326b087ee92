/* contain PROGRAM [ARGUMENT...]: runs a program, and ends everything that it started when it exits
 * or when this process gets SIGTERM, SIGINT or SIGHUP or loses its parent. Daemons leave their
 * process group and session, so they are found as this process's descendants: it adopts every
 * orphan. The exit status is the program's. The CPU seconds of all descendants are written to
 * descriptor 3, if that is open. */
#include <errno.h>
#include <fcntl.h>
#include <glob.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <time.h>
#include <unistd.h>

enum { USAGE_FD = 3, GRACE_SECONDS = 15, EXIT_NOT_STARTED = 127, EXIT_SIGNALLED = 128 };

/* Returns 0 for a process that is gone. */
static pid_t parent_of(pid_t pid)
{
    char path[64], line[512];
    snprintf(path, sizeof path, "/proc/%d/stat", pid);
    FILE *file = fopen(path, "r");
    if (!file)
        return 0;
    line[fread(line, 1, sizeof line - 1, file)] = '\0';
    fclose(file);
    const char *name_end = strrchr(line, ')'); /* "pid (name) state parent" */
    return name_end ? (pid_t)strtol(name_end + strlen(") S "), NULL, 10) : 0;
}

static bool is_descendant(pid_t pid)
{
    do
        pid = parent_of(pid);
    while (pid > 0 && pid != getpid());
    return pid > 0;
}

/* Queen's shared memory is meant to outlive its processes. It goes with the keeper, because other
 * programs may use that of an instance which stays. */
static void remove_keepers_memory(pid_t pid)
{
    char line[1024];
    snprintf(line, sizeof line, "/proc/%d/maps", pid);
    FILE *maps = fopen(line, "r");
    if (!maps)
        return;
    for (bool is_keeper = false; fgets(line, sizeof line, maps);) {
        line[strcspn(line, "\n")] = '\0';
        is_keeper |= strstr(line, "/queen-keeper") != NULL;
        const char *segment = strstr(line, "/dev/shm/queen.");
        if (is_keeper && segment)
            unlink(segment);
    }
    fclose(maps);
}

static void signal_descendants(int signal)
{
    glob_t processes;
    if (glob("/proc/[0-9]*", GLOB_NOSORT, NULL, &processes) != 0)
        return;
    for (size_t i = 0; i < processes.gl_pathc; i++) {
        pid_t pid = (pid_t)strtol(processes.gl_pathv[i] + strlen("/proc/"), NULL, 10);
        if (!is_descendant(pid))
            continue;
        kill(pid, signal);
        remove_keepers_memory(pid);
    }
    globfree(&processes);
}

/* Reaps the children that have ended, and returns whether any is left. */
static bool has_children(void)
{
    pid_t ended;
    while ((ended = waitpid(-1, NULL, WNOHANG)) > 0) {
    }
    return ended == 0;
}

/* SIGTERM comes first, so that servers remove their shared memory. All are frozen meanwhile, or a
 * supervisor would replace what has ended. */
static void end_descendants(void)
{
    if (!has_children())
        return;
    signal_descendants(SIGSTOP);
    signal_descendants(SIGTERM);
    signal_descendants(SIGCONT);
    for (int tenths = 0; has_children(); tenths++) {
        if (tenths >= 10 * GRACE_SECONDS)
            signal_descendants(SIGKILL);
        nanosleep(&(struct timespec){.tv_nsec = 100000000}, NULL);
    }
}

/* Returns the program's exit status, or that of the signal which ended the wait. */
static int await_program(pid_t program, const sigset_t *signals)
{
    for (;;) {
        int status, signal = sigwaitinfo(signals, NULL);
        if (signal > 0 && signal != SIGCHLD)
            return EXIT_SIGNALLED + signal;
        for (pid_t ended; (ended = waitpid(-1, &status, WNOHANG)) > 0;)
            if (ended == program)
                return WIFEXITED(status) ? WEXITSTATUS(status) : EXIT_SIGNALLED + WTERMSIG(status);
    }
}

static double seconds(struct timeval time)
{
    return (double)time.tv_sec + (double)time.tv_usec / 1e6;
}

int main(int argc, char **argv)
{
    if (argc < 2) {
        fputs("usage: contain PROGRAM [ARGUMENT...]\n", stderr);
        return EXIT_NOT_STARTED;
    }
    sigset_t signals, original;
    sigemptyset(&signals);
    sigaddset(&signals, SIGCHLD);
    sigaddset(&signals, SIGTERM);
    sigaddset(&signals, SIGINT);
    struct sigaction hangup;
    if (sigaction(SIGHUP, NULL, &hangup) == 0 && hangup.sa_handler != SIG_IGN) /* as under nohup */
        sigaddset(&signals, SIGHUP);
    sigprocmask(SIG_BLOCK, &signals, &original);
    bool reports_usage = fcntl(USAGE_FD, F_SETFD, FD_CLOEXEC) == 0;
    prctl(PR_SET_CHILD_SUBREAPER, 1);
    prctl(PR_SET_PDEATHSIG, SIGTERM);
    pid_t program = fork();
    if (program == 0) {
        sigprocmask(SIG_SETMASK, &original, NULL);
        execvp(argv[1], argv + 1);
    }
    if (program <= 0) {
        fprintf(stderr, "cannot start %s: %s\n", argv[1], strerror(errno));
        return EXIT_NOT_STARTED;
    }
    int status = await_program(program, &signals);
    end_descendants();
    struct rusage usage;
    if (reports_usage && getrusage(RUSAGE_CHILDREN, &usage) == 0)
        dprintf(USAGE_FD, "%.1f\n", seconds(usage.ru_utime) + seconds(usage.ru_stime));
    return status;
}
