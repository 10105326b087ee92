/* When a producer sends: at once in a closed loop, or at its share of --rate. */
#include "pace.h"

#include "base/clock.h"

#include <errno.h>
#include <sys/timerfd.h>
#include <unistd.h>

static void pace_wait(const struct pace *p)
{
    struct itimerspec at = {.it_value.tv_sec = (time_t)(p->next_us / 1000000),
                            .it_value.tv_nsec = (long)(p->next_us % 1000000) * 1000};
    if (timerfd_settime(p->timer.fd, TFD_TIMER_ABSTIME, &at, NULL) != 0)
        die("timerfd_settime: %s", strerror(errno));
}

void pace_continue(struct pace *p)
{
    uint64_t now = clock_mono_us(), due = p->interval_us == 0 ? now : p->next_us;
    if (due > now) {
        pace_wait(p);
        return;
    }
    p->next_us += p->interval_us;
    p->send(p->owner, due);
}

static void pace_due(struct loop_io *io, uint32_t)
{
    uint64_t times;
    if (read(io->fd, &times, sizeof times) == sizeof times)
        pace_continue((struct pace *)io);
}

void pace_start(struct pace *p, const struct bench *b, int number, int count)
{
    if (b->rate > 0) {
        struct err err;
        int timer = timerfd_create(CLOCK_MONOTONIC, TFD_NONBLOCK | TFD_CLOEXEC);
        if (timer < 0 || !loop_watch(b->loop, &p->timer, timer, EPOLLIN, pace_due, &err))
            die("no timer for the open loop");
        p->interval_us = (uint64_t)(1e6 * count * b->messages / b->rate);
        p->next_us = clock_mono_us() + p->interval_us * (uint64_t)number / (uint64_t)count;
    }
    pace_continue(p);
}
