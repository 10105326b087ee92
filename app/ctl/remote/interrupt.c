/* The handler only notes the signal. Waits and requests look at the note. */
#include "ctl/remote/interrupt.h"

#include "base/clock.h"

#include <poll.h>
#include <signal.h>
#include <stdio.h>

enum { GRACE_MS = 5000 };

static volatile sig_atomic_t caught;

static void interrupt_note(int number)
{
    caught = number;
}

static void interrupt_catch(int number)
{
    struct sigaction before,
        action = {.sa_handler = interrupt_note, .sa_flags = (int)(SA_RESTART | SA_RESETHAND)};
    if (sigaction(number, NULL, &before) == 0 && before.sa_handler != SIG_IGN)
        sigaction(number, &action, NULL);
}

void interrupt_defer(void)
{
    interrupt_catch(SIGINT);
    interrupt_catch(SIGTERM);
}

bool interrupt_pending(void)
{
    return caught != 0;
}

bool interrupt_overdue(void)
{
    static uint64_t since_ms;
    if (caught != 0 && since_ms == 0)
        since_ms = clock_mono_ms();
    return since_ms != 0 && clock_mono_ms() - since_ms > GRACE_MS;
}

/* Signals are blocked between the check and the wait, or one could slip in there. */
bool interrupt_wait(int fd, int64_t seconds)
{
    sigset_t all, before;
    sigfillset(&all);
    sigprocmask(SIG_BLOCK, &all, &before);
    if (caught == 0)
        ppoll(&(struct pollfd){.fd = fd, .events = POLLIN}, 1,
              seconds >= 0 ? &(struct timespec){.tv_sec = seconds} : NULL, &before);
    sigprocmask(SIG_SETMASK, &before, NULL);
    return caught == 0;
}

static void interrupt_release(int number)
{
    struct sigaction now;
    if (sigaction(number, NULL, &now) == 0 && now.sa_handler == interrupt_note)
        (void)signal(number, SIG_DFL);
}

void interrupt_deliver(void)
{
    interrupt_release(SIGINT);
    interrupt_release(SIGTERM);
    if (caught == 0)
        return;
    (void)fflush(stdout);
    (void)raise(caught);
}
