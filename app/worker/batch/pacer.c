/* When a shared statement may start. */
#include "worker/batch/pacer.h"

#include "base/clock.h"
#include "shm/turn.h"

enum {
    /* Requests in a statement. With fewer there is little to gather; with more, the commit is
       already a small part of the cost. */
    PACER_GATHER_MIN = 4,
    PACER_GATHER_MAX = 32,
    PACER_GATHER_MAX_US = 10000,
    PACER_SHARED_STATEMENTS = 4,
};

static void pacer_overlap(struct loop_timer *timer)
{
    struct pacer *f = TABLE_OWNER(timer, struct pacer, overlap_timer);
    loop_task_queue(f->w->loop, f->task);
}

void pacer_init(struct pacer *f, struct worker *w, struct pg_lane **lane, struct loop_task *task)
{
    f->w = w;
    f->lane = lane;
    f->task = task;
    f->overlap_timer.fire = pacer_overlap;
}

void pacer_ask(struct pacer *f)
{
    uint64_t soon = loop_now_ms(f->w->loop) + 1, next = f->fired_at_ms + PACER_OVERLAP_MS;
    if (f->in_flight > 0 && !loop_timer_armed(&f->overlap_timer))
        loop_timer_set(f->w->loop, &f->overlap_timer, next > soon ? next : soon);
}

bool pacer_is_due(struct pacer *f)
{
    if (f->in_flight == 0 || loop_now_ms(f->w->loop) >= f->fired_at_ms + PACER_OVERLAP_MS)
        return true;
    pacer_ask(f);
    return false;
}

bool pacer_may_start(struct pacer *f)
{
    if (!pg_lane_has_idle(*f->lane))
        return false; /* the lane says when */
    if (f->expected > 0 && clock_mono_us() < f->gather_until_us) {
        loop_timer_set(f->w->loop, &f->overlap_timer, f->gather_until_us / 1000 + 1);
        return false;
    }
    return pacer_is_due(f);
}

void pacer_started(struct pacer *f)
{
    f->in_flight++;
    f->fired_at_us = clock_mono_us();
    f->fired_at_ms = loop_now_ms(f->w->loop);
    loop_timer_cancel(f->w->loop, &f->overlap_timer);
}

void pacer_ended(struct pacer *f)
{
    f->in_flight--;
    loop_task_queue(f->w->loop, f->task);
}

void pacer_shared(struct pacer *f)
{
    f->shared = PACER_SHARED_STATEMENTS;
}

void pacer_gather(struct pacer *f, enum pacer_kind kind, size_t requests)
{
    if (requests == 1 && f->expected + 1 == f->usual)
        f->usual = 0; /* only this request came during the last wait: the load has ended */
    f->expected = 0;
    size_t faded = (f->usual < PACER_GATHER_MAX ? f->usual : PACER_GATHER_MAX) * 7 / 8;
    f->usual = requests > faded ? requests : faded;
    if (turn_alternates(f->w->shm, kind, &f->w->slot))
        pacer_shared(f);
    if (f->shared == 0)
        return;
    f->shared--;
    if (f->usual < PACER_GATHER_MIN || requests > PACER_GATHER_MAX)
        return;
    uint64_t now = clock_mono_us(), wait = 2 * (now - f->fired_at_us);
    f->gather_until_us = now + (wait < PACER_GATHER_MAX_US ? wait : PACER_GATHER_MAX_US);
    f->expected = f->usual;
    WORKER_COUNT(f->w, gather_waits, 1);
}

void pacer_arrived(struct pacer *f, size_t requests)
{
    if (f->expected == 0)
        return;
    f->expected -= requests < f->expected ? requests : f->expected;
    if (f->expected == 0)
        loop_task_queue(f->w->loop, f->task);
}
