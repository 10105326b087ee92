/* When a fused statement may start. */
#include "worker/batch/fuse.h"

#include "base/clock.h"
#include "shm/turn.h"

enum {
    FUSE_OVERLAP_MS = 20,
    /* Requests in a statement. With fewer there is little to gather; with more, the commit is
       already a small part of the cost. */
    FUSE_GATHER_MIN = 4,
    FUSE_GATHER_MAX = 32,
    FUSE_GATHER_MAX_US = 10000,
    FUSE_SHARED_STATEMENTS = 4,
};

static void fuse_overlap(struct loop_timer *timer)
{
    struct fuse *f = TABLE_OWNER(timer, struct fuse, overlap_timer);
    loop_task_queue(f->w->loop, f->task);
}

void fuse_init(struct fuse *f, struct worker *w, struct pg_lane **lane, struct loop_task *task)
{
    f->w = w;
    f->lane = lane;
    f->task = task;
    f->overlap_timer.fire = fuse_overlap;
}

void fuse_ask(struct fuse *f)
{
    uint64_t soon = loop_now_ms(f->w->loop) + 1, next = f->fired_at_ms + FUSE_OVERLAP_MS;
    if (f->in_flight > 0 && !loop_timer_armed(&f->overlap_timer))
        loop_timer_set(f->w->loop, &f->overlap_timer, next > soon ? next : soon);
}

bool fuse_is_due(struct fuse *f)
{
    if (f->in_flight == 0 || loop_now_ms(f->w->loop) >= f->fired_at_ms + FUSE_OVERLAP_MS)
        return true;
    fuse_ask(f);
    return false;
}

bool fuse_may_fire(struct fuse *f)
{
    if (!pg_lane_has_idle(*f->lane))
        return false; /* the lane says when */
    if (f->expected > 0 && clock_mono_us() < f->gather_until_us) {
        loop_timer_set(f->w->loop, &f->overlap_timer, f->gather_until_us / 1000 + 1);
        return false;
    }
    return fuse_is_due(f);
}

void fuse_fired(struct fuse *f)
{
    f->in_flight++;
    f->fired_at_us = clock_mono_us();
    f->fired_at_ms = loop_now_ms(f->w->loop);
    loop_timer_cancel(f->w->loop, &f->overlap_timer);
}

void fuse_ended(struct fuse *f)
{
    f->in_flight--;
    loop_task_queue(f->w->loop, f->task);
}

void fuse_shared(struct fuse *f)
{
    f->shared = FUSE_SHARED_STATEMENTS;
}

void fuse_gather(struct fuse *f, enum fuse_kind kind, size_t requests)
{
    if (requests == 1 && f->expected + 1 == f->usual)
        f->usual = 0; /* only this request came during the last wait: the load has ended */
    f->expected = 0;
    size_t faded = (f->usual < FUSE_GATHER_MAX ? f->usual : FUSE_GATHER_MAX) * 7 / 8;
    f->usual = requests > faded ? requests : faded;
    if (turn_alternates(f->w->shm, kind, &f->w->slot))
        fuse_shared(f);
    if (f->shared == 0)
        return;
    f->shared--;
    if (f->usual < FUSE_GATHER_MIN || requests > FUSE_GATHER_MAX)
        return;
    uint64_t now = clock_mono_us(), wait = 2 * (now - f->fired_at_us);
    f->gather_until_us = now + (wait < FUSE_GATHER_MAX_US ? wait : FUSE_GATHER_MAX_US);
    f->expected = f->usual;
    WORKER_COUNT(f->w, gather_waits, 1);
}

void fuse_arrived(struct fuse *f, size_t requests)
{
    if (f->expected == 0)
        return;
    f->expected -= requests < f->expected ? requests : f->expected;
    if (f->expected == 0)
        loop_task_queue(f->w->loop, f->task);
}
