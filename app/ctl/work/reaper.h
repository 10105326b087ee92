/* Reaps the processes that commands leave behind, as init would. */
#ifndef CTL_WORK_REAPER_H
#define CTL_WORK_REAPER_H

#include <sys/queue.h>
#include <sys/types.h>

/* A child whose exit status another thread waits for. */
struct awaited {
    _Atomic pid_t pid; /* the child sets it, so that it cannot exit unknown */
    LIST_ENTRY(awaited) link;
};

/* The body of a thread that never ends. */
void *reaper_run(void *unused);

/* Call the first before the child starts, and the second after waiting for it. */
void reaper_spare(struct awaited *child);
void reaper_forget(struct awaited *child);

#endif
