/* slow-disk: runs a command, and delays each fsync and fdatasync of it and of its descendants.
 *
 * A seccomp filter stops only those calls, so it costs the others little, and it reaches programs
 * that bypass the C library. Concurrent calls wait side by side. It needs Linux 5.19. */
#include <err.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stddef.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

#ifndef SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV
#define SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV (1UL << 5)
#endif

static constexpr int MAX_HELD = 4096;
static constexpr int MAX_DELAY_MS = 1000;
static constexpr int NS_PER_S = 1000000000;

static int64_t now_ns(void)
{
    struct timespec now;
    (void)clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * NS_PER_S + now.tv_nsec;
}

/* Returns the descriptor on which the stopped calls arrive. */
static int filter_install(uint32_t further_call)
{
    struct sock_filter code[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 3, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fdatasync, 2, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, further_call, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
    };
    struct sock_fprog program = {sizeof code / sizeof *code, code};
    /* Without the second flag, every signal would start the delay again. */
    unsigned long flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV;
    if (prctl(PR_SET_NO_NEW_PRIVS, 1L, 0L, 0L, 0L) != 0)
        err(1, "prctl");
    long listener = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &program);
    if (listener < 0)
        err(1, "cannot install the seccomp filter, which needs Linux 5.19");
    return (int)listener;
}

/* Lets each call continue after the delay. An ioctl fails if its caller has been killed. */
[[noreturn]] static void calls_delay(int listener, int64_t delay_ns)
{
    static uint64_t ids[MAX_HELD];
    static int64_t due_ns[MAX_HELD];
    for (size_t first = 0, end = 0;;) {
        int64_t left_ns = first < end ? due_ns[first % MAX_HELD] - now_ns() : NS_PER_S;
        if (left_ns <= 0) {
            struct seccomp_notif_resp answer = {.id = ids[first++ % MAX_HELD],
                                                .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};
            (void)ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &answer);
            continue;
        }
        struct pollfd ready = {.fd = listener, .events = end - first < MAX_HELD ? POLLIN : 0};
        struct timespec timeout = {left_ns / NS_PER_S, left_ns % NS_PER_S};
        struct seccomp_notif call = {0};
        if (ppoll(&ready, 1, &timeout, NULL) > 0 && (ready.revents & POLLIN) &&
            ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &call) == 0) {
            ids[end % MAX_HELD] = call.id;
            due_ns[end++ % MAX_HELD] = now_ns() + delay_ns;
        }
    }
}

int main(int argc, char **argv)
{
    int pwrites = argc > 1 && strcmp(argv[1], "--pwrite") == 0;
    double delay_ms = argc > 2 + pwrites ? strtod(argv[1 + pwrites], NULL) : 0;
    if (!(delay_ms > 0 && delay_ms <= MAX_DELAY_MS))
        errx(2,
             "usage: slow-disk [--pwrite] MS COMMAND...\n"
             "  MS        the delay, above 0 and up to %d\n"
             "  --pwrite  also delays pwrite, for a program whose files are synchronous",
             MAX_DELAY_MS);
    int listener = filter_install(pwrites ? SYS_pwrite64 : SYS_fsync);
    pid_t command = getpid(), child = fork();
    if (child < 0)
        err(1, "fork");
    if (child > 0) { /* the command keeps the process id, so it gets the caller's signals */
        execvp(argv[2 + pwrites], argv + 2 + pwrites);
        err(127, "%s", argv[2 + pwrites]);
    }
    if (prctl(PR_SET_PDEATHSIG, (long)SIGKILL) != 0 || getppid() != command)
        return 1;
    /* An interrupted command still needs fsync to shut down. */
    (void)signal(SIGINT, SIG_IGN);
    (void)signal(SIGTERM, SIG_IGN);
    /* A disk does not wait for a core. Without the right to this, busy cores lengthen the delay. */
    (void)sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){.sched_priority = 1});
    calls_delay(listener, (int64_t)(delay_ms * 1e6));
}
