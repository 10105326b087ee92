/* One thread takes the signals, so that no request or wait is interrupted by them. */
#include "ctl/work/stop.h"

#include "base/clock.h"
#include "base/exit_code.h"
#include "ctl/remote/terminal.h"
#include "ctl/work/deadline.h"
#include "ctl/work/reaper.h"

#include <pthread.h>
#include <signal.h>
#include <stdatomic.h>
#include <unistd.h>

/* Wrappers such as timeout(1) send one signal both to their child and to its process group. */
enum { SAME_SIGNAL_MS = 100 };

/* After the second signal, neither a frozen broker nor an unread pipe holds the worker longer. */
enum { ABORT_MAX_S = 10 };

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static pthread_cond_t advanced = PTHREAD_COND_INITIALIZER;
static _Atomic enum stop_stage reached;
static atomic_int first_failure;
static sigset_t signals;

static void stop_advance(enum stop_stage stage, int exit_code)
{
    pthread_mutex_lock(&lock);
    if (first_failure == CTL_OK)
        first_failure = exit_code;
    if (reached < stage)
        reached = stage;
    pthread_cond_broadcast(&advanced);
    pthread_mutex_unlock(&lock);
}

/* It prints nothing, because a write may block. */
static void *stop_take_signals(void *)
{
    int number;
    sigwait(&signals, &number);
    uint64_t first_ms = clock_mono_ms();
    stop_advance(STOP_DRAIN, CTL_OK);
    do
        sigwait(&signals, &number);
    while (clock_mono_ms() - first_ms < SAME_SIGNAL_MS);
    stop_advance(STOP_ABORT, CTL_FAILED);
    sleep(ABORT_MAX_S);
    _exit(first_failure);
}

static bool stop_start_thread(void *(*run)(void *))
{
    pthread_t thread;
    int error = pthread_create(&thread, NULL, run, NULL);
    if (error != 0)
        return terminal_error("cannot start a thread: %s", strerror(error));
    pthread_detach(thread);
    return true;
}

bool stop_watch_signals(void)
{
    static const int numbers[] = {SIGTERM, SIGINT, SIGHUP, SIGQUIT};
    sigemptyset(&signals);
    for (size_t i = 0; i < sizeof numbers / sizeof *numbers; i++) {
        struct sigaction action;
        if (sigaction(numbers[i], NULL, &action) == 0 && action.sa_handler != SIG_IGN)
            sigaddset(&signals, numbers[i]);
    }
    pthread_sigmask(SIG_BLOCK, &signals, NULL);
    return stop_start_thread(stop_take_signals) && stop_start_thread(reaper_run);
}

void stop_with_failure(int exit_code)
{
    stop_advance(STOP_DRAIN, exit_code);
}

bool stop_reached(enum stop_stage stage)
{
    return reached >= stage;
}

bool stop_sleep(enum stop_stage stage, int64_t ms)
{
    struct timespec end = deadline_after(ms);
    pthread_mutex_lock(&lock);
    while (reached < stage && pthread_cond_clockwait(&advanced, &lock, CLOCK_MONOTONIC, &end) == 0)
        continue;
    pthread_mutex_unlock(&lock);
    return reached < stage;
}

int stop_exit_code(void)
{
    return first_failure;
}
