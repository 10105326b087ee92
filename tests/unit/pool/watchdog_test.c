/* Which processes the watchdog kills. objects: pool/watchdog */
#include "pool/watchdog.h"
#include "shm/layout.h"
#include "shm/process.h"

#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>

#include <cmocka.h>

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

enum { LIMIT_LOOKS = 5 };
enum behaviour { WAITS, COMPUTES, HOLDS_THE_SLOTS };

static char run_dir[] = "/tmp/queen-watchdog-test-XXXXXX";
static struct settings settings;
static struct shm *shm;
static struct watchdog dog;
static struct err err;

static int set_up(void **state)
{
    (void)state;
    assert_non_null(mkdtemp(run_dir));
    assert_true(settings_load(&settings, &err));
    settings.run_dir = run_dir;
    settings.ack_registry_mb = 1;
    settings.statement_timeout_ms = LIMIT_LOOKS * WATCHDOG_LOOK_MS;
    assert_true(shm_attach(&settings, &shm, &err));
    return 0;
}

static int tear_down(void **state)
{
    char path[128];
    (void)state;
    shm_detach(dog.shm);
    shm_detach(shm);
    assert_true(shm_remove(&settings, &err));
    (void)snprintf(path, sizeof path, "%s/shm.lock", run_dir);
    (void)unlink(path);
    return rmdir(run_dir);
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
            write(ready[1], &byte, 1) != 1)
            _exit(EXIT_FAILURE);
        for (;;)
            if (behaviour != COMPUTES)
                (void)pause();
    }
    (void)close(ready[1]);
    assert_int_equal(read(ready[0], &byte, 1), 1);
    (void)close(ready[0]);
    while (behaviour != COMPUTES && process_activity(pid).runnable)
        (void)usleep(1000);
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

static void a_waiting_process_is_killed_at_the_limit(void **state)
{
    (void)state;
    pid_t pid = worker_start(WAITS);
    look(LIMIT_LOOKS);
    assert_int_equal(worker_end(pid), SIGTERM);
    pid = worker_start(WAITS);
    look(LIMIT_LOOKS + 1);
    assert_int_equal(worker_end(pid), SIGKILL);
}

static void a_slow_process_is_spared(void **state)
{
    (void)state;
    pid_t pid = worker_start(COMPUTES);
    look(10 * LIMIT_LOOKS);
    assert_int_equal(worker_end(pid), SIGTERM);
}

static void the_lock_of_a_frozen_process_does_not_stop_the_watchdog(void **state)
{
    (void)state;
    pid_t pid = worker_start(HOLDS_THE_SLOTS);
    look(LIMIT_LOOKS + 1);
    assert_int_equal(worker_end(pid), SIGKILL);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(a_waiting_process_is_killed_at_the_limit),
        cmocka_unit_test(a_slow_process_is_spared),
        cmocka_unit_test(the_lock_of_a_frozen_process_does_not_stop_the_watchdog),
    };
    return cmocka_run_group_tests(tests, set_up, tear_down);
}
