/* Which processes the watchdog kills. objects: pool/watchdog */
#include "pool/watchdog.h"
#include "shm/layout.h"
#include "shm/process.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include "../shm/robust_list.h"

#include <linux/sched.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/ptrace.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

enum { LIMIT_LOOKS = 5 };
enum behaviour { WAITS, COMPUTES, HOLDS_THE_SLOTS, WAITS_FOR_A_DISK };

static char run_dir[] = "/tmp/queen-watchdog-test-XXXXXX";
static struct settings settings;
static struct shm *shm;
static struct watchdog dog;
static struct err err;

static int set_up(void **)
{
    assert_non_null(mkdtemp(run_dir));
    assert_true(settings_load(&settings, &err));
    settings.run_dir = run_dir;
    settings.ack_registry_mb = 1;
    settings.statement_timeout_ms = LIMIT_LOOKS * WATCHDOG_LOOK_MS;
    assert_true(shm_attach(&settings, &shm, &err));
    return 0;
}

static int tear_down(void **)
{
    char path[128];
    shm_detach(dog.shm);
    shm_detach(shm);
    assert_true(shm_remove(&settings, &err));
    (void)snprintf(path, sizeof path, "%s/shm.lock", run_dir);
    (void)unlink(path);
    return rmdir(run_dir);
}

static void await_state(pid_t pid, char state)
{
    char path[32], text[256];
    (void)snprintf(path, sizeof path, "/proc/%d/stat", (int)pid);
    do {
        FILE *file = fopen(path, "re");
        assert_non_null(file);
        assert_non_null(fgets(text, sizeof text, file));
        (void)fclose(file);
        assert_int_not_equal(strrchr(text, ')')[2], 'Z');
        (void)usleep(1000);
    } while (strrchr(text, ')')[2] != state);
}

/* Leaves the caller in state D, as a long fsync would, and returns in a child. */
static bool sleep_in_the_kernel(void)
{
    return syscall(SYS_clone, CLONE_VFORK | SIGCHLD, 0, 0, 0, 0) == 0 &&
           prctl(PR_SET_PDEATHSIG, SIGKILL) == 0;
}

/* A worker that writes no heartbeat. */
static pid_t worker_start(enum behaviour behaviour)
{
    int ready[2];
    char byte = 0;
    assert_int_equal(pipe(ready), 0);
    pid_t pid = fork();
    if (pid == 0) {
        struct slot slot;
        if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || !slot_claim(shm, SLOT_WORKER, &slot, &err) ||
            (behaviour == HOLDS_THE_SLOTS && shm_lock(&shm->slots->lock) != SHM_LOCKED) ||
            (behaviour == WAITS_FOR_A_DISK && !sleep_in_the_kernel()) ||
            write(ready[1], &byte, 1) != 1)
            _exit(EXIT_FAILURE);
        for (;;)
            if (behaviour != COMPUTES)
                (void)pause();
    }
    (void)close(ready[1]);
    assert_int_equal(read(ready[0], &byte, 1), 1);
    (void)close(ready[0]);
    if (behaviour != COMPUTES)
        await_state(pid, behaviour == WAITS_FOR_A_DISK ? 'D' : 'S');
    return pid;
}

static void look(int times)
{
    while (times-- > 0)
        watchdog_look(&dog, &settings);
}

/* SIGKILL if the watchdog has sent it, else SIGTERM. */
static int worker_end(pid_t pid)
{
    int status;
    assert_int_equal(kill(pid, SIGTERM), 0);
    assert_int_equal(waitpid(pid, &status, 0), pid);
    return WTERMSIG(status);
}

static void a_waiting_process_is_killed_at_the_limit(void **)
{
    pid_t pid = worker_start(WAITS);
    look(LIMIT_LOOKS);
    assert_int_equal(worker_end(pid), SIGTERM);
    pid = worker_start(WAITS);
    look(LIMIT_LOOKS + 1);
    assert_int_equal(worker_end(pid), SIGKILL);
}

static void a_slow_process_is_spared(void **)
{
    pid_t pid = worker_start(COMPUTES);
    look(10 * LIMIT_LOOKS);
    assert_int_equal(worker_end(pid), SIGTERM);
}

static void a_process_that_waits_for_a_disk_is_spared(void **)
{
    skip_without_robust_list(); /* qemu-user also turns vfork into fork, which does not wait */
    pid_t pid = worker_start(WAITS_FOR_A_DISK);
    look(10 * LIMIT_LOOKS);
    assert_int_equal(worker_end(pid), SIGTERM);
}

static void a_process_in_a_debugger_is_spared(void **)
{
    pid_t pid = worker_start(WAITS);
    if (ptrace(PTRACE_SEIZE, pid, NULL, NULL) != 0) {
        (void)worker_end(pid);
        skip();
    }
    assert_int_equal(ptrace(PTRACE_INTERRUPT, pid, NULL, NULL), 0);
    assert_int_equal(waitpid(pid, NULL, 0), pid);
    look(10 * LIMIT_LOOKS);
    assert_int_equal(ptrace(PTRACE_DETACH, pid, NULL, NULL), 0);
    assert_int_equal(worker_end(pid), SIGTERM);
}

static void the_lock_of_a_frozen_process_does_not_stop_the_watchdog(void **)
{
    skip_without_robust_list();
    pid_t pid = worker_start(HOLDS_THE_SLOTS);
    look(LIMIT_LOOKS + 1);
    assert_int_equal(worker_end(pid), SIGKILL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_waiting_process_is_killed_at_the_limit),
        cmocka_unit_test(a_slow_process_is_spared),
        cmocka_unit_test(a_process_that_waits_for_a_disk_is_spared),
        cmocka_unit_test(a_process_in_a_debugger_is_spared),
        cmocka_unit_test(the_lock_of_a_frozen_process_does_not_stop_the_watchdog),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
