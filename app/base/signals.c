/* Which signals stop a service, and which do not. */
#include "base/signals.h"

#include "base/logger.h"

#include <signal.h>
#include <sys/signalfd.h>

static const int routine[] = {SIGHUP, SIGUSR1, SIGUSR2};
/* Debian 12's multiwatch sends SIGQUIT when it is told to send SIGTERM. */
static const int stopping[] = {SIGTERM, SIGINT, SIGQUIT};

void signals_ignore_routine(void)
{
    for (size_t i = 0; i < sizeof routine / sizeof *routine; i++)
        (void)signal(routine[i], SIG_IGN);
    (void)signal(SIGPIPE, SIG_IGN);
}

/* Linux queues a blocked signal even if it is ignored. */
int signals_open(int other)
{
    sigset_t set;
    (void)sigemptyset(&set);
    for (size_t i = 0; i < sizeof routine / sizeof *routine; i++)
        (void)sigaddset(&set, routine[i]);
    for (size_t i = 0; i < sizeof stopping / sizeof *stopping; i++)
        (void)sigaddset(&set, stopping[i]);
    if (other != 0)
        (void)sigaddset(&set, other);
    (void)pthread_sigmask(SIG_BLOCK, &set, NULL);
    return signalfd(-1, &set, SFD_NONBLOCK | SFD_CLOEXEC);
}

bool signal_asks_stop(const char *target, uint32_t number)
{
    for (size_t i = 0; i < sizeof stopping / sizeof *stopping; i++)
        if ((int)number == stopping[i])
            return true;
    if (number == SIGUSR1)
        logger_info(target, "SIGUSR1 is ignored: a log file is opened again for each line");
    else
        logger_warn(target, "%s is ignored: use queenctl reload",
                    number == SIGHUP ? "SIGHUP" : "SIGUSR2");
    return false;
}
