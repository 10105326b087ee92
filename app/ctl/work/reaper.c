/* Looks at each ended child, and takes its status only if nobody else will. */
#include "ctl/work/reaper.h"

#include <poll.h>
#include <pthread.h>
#include <sys/wait.h>

enum { AWAITED_PAUSE_MS = 20, CHILDLESS_PAUSE_MS = 1000 };

static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static LIST_HEAD(, awaited) spared;

static bool reaper_take(pid_t pid)
{
    pthread_mutex_lock(&lock);
    const struct awaited *child = LIST_FIRST(&spared);
    while (child != NULL && child->pid != pid)
        child = LIST_NEXT(child, link);
    bool taken = child == NULL && waitpid(pid, NULL, WNOHANG) > 0;
    pthread_mutex_unlock(&lock);
    return taken;
}

void *reaper_run(void *)
{
    for (;;) {
        siginfo_t info = {0};
        if (waitid(P_ALL, 0, &info, WEXITED | WNOWAIT) != 0)
            poll(NULL, 0, CHILDLESS_PAUSE_MS);
        else if (!reaper_take(info.si_pid))
            poll(NULL, 0, AWAITED_PAUSE_MS);
    }
}

void reaper_spare(struct awaited *child)
{
    pthread_mutex_lock(&lock);
    LIST_INSERT_HEAD(&spared, child, link);
    pthread_mutex_unlock(&lock);
}

void reaper_forget(struct awaited *child)
{
    pthread_mutex_lock(&lock);
    LIST_REMOVE(child, link);
    pthread_mutex_unlock(&lock);
}
