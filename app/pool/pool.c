/* Starting, watching and retiring worker processes. */
#include "pool/pool.h"

#include "base/clock.h"
#include "base/control.h"
#include "base/logger.h"
#include "base/program.h"
#include "base/signals.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/signalfd.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    RESPAWN_MS = 200, /* pause before a crashed worker is replaced */
    START_MS = 30000, /* for a generation to become ready */
    STOP_MS = 10000,  /* above the worker's own limit for draining */
    TICK_MS = 100,    /* how often a wait checks its deadline */
};

static int socket_bind(int type, const struct sockaddr_un *address)
{
    int fd = socket(AF_UNIX, type | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    (void)unlink(address->sun_path);
    mode_t before = umask(0177);
    int bound = bind(fd, (const struct sockaddr *)address, sizeof *address);
    (void)umask(before);
    return bound == 0 ? fd : -1;
}

/* Held until the process ends, so that a second pool cannot take over the sockets. */
static bool pool_lock(const char *run_dir, struct err *err)
{
    char path[PATH_MAX];
    (void)snprintf(path, sizeof path, "%s/pool.lock", run_dir);
    int fd = open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0)
        return err_set(err, "%s: %s", path, strerror(errno));
    return flock(fd, LOCK_EX | LOCK_NB) == 0 ||
           err_set(err, "another queen-pool is running in %s", run_dir);
}

bool pool_open(struct pool *pool, const char *run_dir, struct err *err)
{
    struct sockaddr_un control;
    if (!pool_lock(run_dir, err) || !control_address(run_dir, CONTROL_SOCKET, &control, err) ||
        !control_address(run_dir, READY_SOCKET, &pool->notify_address, err))
        return false;
    pool->signals = signals_open(SIGCHLD);
    pool->notifications = socket_bind(SOCK_DGRAM, &pool->notify_address);
    pool->control = socket_bind(SOCK_SEQPACKET, &control);
    if (pool->signals < 0 || pool->notifications < 0 || pool->control < 0 ||
        listen(pool->control, SOMAXCONN) != 0)
        return err_set(err, "cannot make the sockets in %s: %s", run_dir, strerror(errno));
    return true;
}

size_t pool_count(const struct pool *pool, enum child_state state)
{
    size_t n = 0;
    for (size_t i = 0; i < POOL_MAX_CHILDREN; i++)
        n += pool->children[i].state == state;
    return n;
}

/* Process id 0 finds a free entry. */
static struct child *pool_find(struct pool *pool, pid_t pid)
{
    for (size_t i = 0; i < POOL_MAX_CHILDREN; i++)
        if (pool->children[i].pid == pid)
            return &pool->children[i];
    return NULL;
}

/* Moves all children from one state to another, and sends them a signal unless it is 0. */
static void pool_move(struct pool *pool, enum child_state from, enum child_state to, int signal)
{
    for (struct child *c = pool->children; c < pool->children + POOL_MAX_CHILDREN; c++) {
        if (c->state != from)
            continue;
        c->state = to;
        (void)kill(c->pid, signal);
    }
}

static pid_t pool_spawn(const struct pool *pool, const struct generation *g,
                        const char *const *argv, int output)
{
    pid_t parent = getpid(), pid = fork();
    if (pid < 0)
        logger_error("pool", "cannot start %s: %s", argv[0], strerror(errno));
    if (pid != 0)
        return pid;
    char path[PATH_MAX];
    sigset_t none;
    if (prctl(PR_SET_PDEATHSIG, SIGTERM) != 0 || getppid() != parent)
        _exit(EXIT_FAILURE);
    (void)signal(SIGPIPE, SIG_DFL);
    (void)sigemptyset(&none);
    (void)sigprocmask(SIG_SETMASK, &none, NULL);
    if (output >= 0) {
        (void)dup2(open("/dev/null", O_RDONLY | O_CLOEXEC), STDIN_FILENO);
        (void)dup2(output, STDOUT_FILENO);
        (void)dup2(output, STDERR_FILENO);
    }
    generation_enter(g);
    (void)setenv("NOTIFY_SOCKET", pool->notify_address.sun_path, 1);
    /* By descriptor, because a newer program may have taken the name. */
    if (strcmp(argv[0], WORKER_PROGRAM) == 0 && g->program > 0)
        (void)fexecve(g->program, (char *const *)argv, environ);
    program_sibling(argv[0], path);
    (void)execv(path, (char *const *)argv);
    logger_error("pool", "cannot run %s: %s", path, strerror(errno));
    _exit(EXIT_FAILURE);
}

/* Starts workers until as many are in this state as the generation has. */
static void pool_fill(struct pool *pool, const struct generation *g, enum child_state state)
{
    for (size_t n = pool_count(pool, state); n < g->size; n++) {
        struct child *child = pool_find(pool, 0);
        if (child == NULL)
            return;
        pid_t pid = pool_spawn(pool, g, (const char *[]){WORKER_PROGRAM, NULL}, -1);
        if (pid > 0)
            *child = (struct child){pid, state};
    }
}

static void pool_reap(struct pool *pool)
{
    int status;
    for (pid_t pid; (pid = waitpid(-1, &status, WNOHANG)) > 0;) {
        struct child *child = pool_find(pool, pid);
        if (pid == pool->command) {
            pool->command = 0;
            pool->command_status = status;
        }
        if (child == NULL)
            continue;
        if (child->state != CHILD_RETIRING && !pool->stopping) {
            bool killed = WIFSIGNALED(status);
            logger_warn("pool", "worker %d ended with %s %d", (int)pid,
                        killed ? "signal" : "exit code",
                        killed ? WTERMSIG(status) : WEXITSTATUS(status));
            if (pool->respawn_at_ms <= clock_mono_ms())
                pool->respawn_at_ms = clock_mono_ms() + RESPAWN_MS;
        }
        *child = (struct child){0};
    }
}

static void pool_read_signals(struct pool *pool)
{
    struct signalfd_siginfo info;
    while (read(pool->signals, &info, sizeof info) == (ssize_t)sizeof info) {
        if (info.ssi_signo == SIGUSR2)
            pool->reload_asked = true;
        else if (info.ssi_signo != SIGCHLD && signal_asks_stop("pool", info.ssi_signo))
            pool->stopping = true;
    }
}

static void pool_read_notifications(struct pool *pool)
{
    char text[64];
    for (ssize_t n; (n = read(pool->notifications, text, sizeof text - 1)) >= 0;) {
        int pid;
        text[n] = '\0';
        if (sscanf(text, PROGRAM_READY_PREFIX "%9d", &pid) != 1)
            continue;
        struct child *child = pool_find(pool, pid);
        if (child != NULL && child->state == CHILD_STARTING)
            child->state = CHILD_READY;
    }
}

/* Returns the time until the next look. */
static int pool_watch(struct pool *pool)
{
    uint64_t now = clock_mono_ms();
    if (now >= pool->look_at_ms) {
        if (pool->current.size > 0 && !pool->stopping) {
            watchdog_look(&pool->watchdog, &pool->current.settings);
            nginx_watch_look(&pool->nginx_watch, &pool->current.settings);
        }
        pool->look_at_ms = now + WATCHDOG_LOOK_MS;
    }
    return (int)(pool->look_at_ms - now);
}

bool pool_step(struct pool *pool, int fd, int timeout_ms)
{
    struct pollfd fds[] = {{.fd = fd, .events = POLLIN},
                           {.fd = pool->signals, .events = POLLIN},
                           {.fd = pool->notifications, .events = POLLIN}};
    bool incomplete = pool_count(pool, CHILD_SERVING) < pool->current.size;
    int look_ms = pool_watch(pool);
    if (timeout_ms < 0)
        timeout_ms = look_ms;
    (void)poll(fds, sizeof fds / sizeof *fds, incomplete ? TICK_MS : timeout_ms);
    pool_read_signals(pool);
    pool_read_notifications(pool);
    pool_reap(pool);
    if (!pool->stopping && clock_mono_ms() >= pool->respawn_at_ms)
        pool_fill(pool, &pool->current, CHILD_SERVING);
    return fds[0].revents != 0;
}

bool pool_replace(struct pool *pool, struct generation *next, struct err *err)
{
    uint64_t deadline = clock_mono_ms() + START_MS;
    pool_fill(pool, next, CHILD_STARTING);
    while (pool_count(pool, CHILD_STARTING) > 0 && !pool->stopping && clock_mono_ms() < deadline)
        (void)pool_step(pool, -1, TICK_MS);
    if (pool_count(pool, CHILD_READY) < next->size) {
        pool_move(pool, CHILD_STARTING, CHILD_RETIRING, SIGTERM);
        pool_move(pool, CHILD_READY, CHILD_RETIRING, SIGUSR2);
        return err_set(err, "the new workers did not start; the workers' log has the reason");
    }
    pool_move(pool, CHILD_SERVING, CHILD_RETIRING, SIGUSR2);
    pool_move(pool, CHILD_READY, CHILD_SERVING, 0);
    struct generation previous = pool->current;
    pool->current = *next;
    *next = previous;
    logger_info("pool", "workers serving: %zu", pool->current.size);
    return true;
}

void pool_end_retiring(struct pool *pool)
{
    uint64_t deadline = clock_mono_ms() + STOP_MS;
    pool_move(pool, CHILD_RETIRING, CHILD_RETIRING, SIGTERM);
    while (pool_count(pool, CHILD_RETIRING) > 0) {
        if (clock_mono_ms() >= deadline)
            pool_move(pool, CHILD_RETIRING, CHILD_RETIRING, SIGKILL);
        (void)pool_step(pool, -1, TICK_MS);
    }
}

bool pool_run(struct pool *pool, const struct generation *g, const char *const *argv, int output,
              struct err *err)
{
    pool->command = pool_spawn(pool, g, argv, output);
    while (pool->command > 0 && !pool->stopping)
        (void)pool_step(pool, -1, -1);
    return (pool->command == 0 && pool->command_status == 0) ||
           err_set(err, "%s %s failed", argv[0], argv[1]);
}

void pool_stop(struct pool *pool)
{
    pool->stopping = true;
    pool_move(pool, CHILD_SERVING, CHILD_RETIRING, 0);
    pool_end_retiring(pool);
}
