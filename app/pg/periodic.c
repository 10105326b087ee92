/* Rounds of statements with pauses between them. What a round does is its owner's business. */
#include "pg/periodic.h"

#include "base/clock.h"
#include "base/logger.h"
#include "base/table.h"

#define NO_PAUSE UINT64_MAX /* the round goes on */

static void periodic_submit(struct pg_periodic *p)
{
    p->job.statement = p->step->statement;
    p->job.build = p->step->build;
    pg_lane_submit(p->lane, &p->job);
}

/* The loop's cached time would end the pause early by as long as this turn has taken. */
static void periodic_pause(struct pg_periodic *p, uint64_t pause_ms)
{
    uint64_t at_ms = clock_mono_ms() + pause_ms;
    loop_timer_set(p->loop, &p->timer, p->wake_ms < at_ms ? p->wake_ms : at_ms);
}

static void periodic_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct pg_periodic *p = TABLE_OWNER(job, struct pg_periodic, job);
    uint64_t pause_ms = p->step->done(job, outcome);
    if (pg_lane_closing(p->lane))
        return;
    if (pause_ms == NO_PAUSE) {
        periodic_submit(p);
        return;
    }
    bool failed = outcome->status != PG_DONE;
    if (failed && !p->failing && p->step->failure != NULL)
        logger_warn(p->component, "%s: %s", p->step->failure, outcome->text);
    p->failing = failed;
    periodic_pause(p, pause_ms);
}

static void periodic_begin(struct loop_timer *timer)
{
    struct pg_periodic *p = TABLE_OWNER(timer, struct pg_periodic, timer);
    p->began_ms = loop_now_ms(p->loop);
    p->wake_ms = UINT64_MAX;
    p->step = p->first;
    uint64_t pause_ms = p->skip != NULL ? p->skip(&p->job) : 0;
    if (pause_ms > 0)
        periodic_pause(p, pause_ms);
    else
        periodic_submit(p);
}

void pg_periodic_start(struct pg_periodic *p, struct loop *loop, struct pg_lane *lane)
{
    p->loop = loop;
    p->lane = lane;
    p->job.done = periodic_done;
    p->timer.fire = periodic_begin;
    loop_timer_set(loop, &p->timer, loop_now_ms(loop));
}

void pg_periodic_stop(struct pg_periodic *p)
{
    loop_timer_cancel(p->loop, &p->timer);
}

uint64_t pg_periodic_continue(struct pg_periodic *p, const struct pg_step *step)
{
    p->step = step;
    return NO_PAUSE;
}

uint64_t pg_periodic_every(const struct pg_periodic *p, uint64_t interval_ms)
{
    uint64_t elapsed_ms = clock_mono_ms() - p->began_ms;
    return elapsed_ms < interval_ms ? interval_ms - elapsed_ms : 0;
}

void pg_periodic_wake(struct pg_periodic *p, uint64_t at_ms)
{
    if (at_ms < p->wake_ms)
        p->wake_ms = at_ms;
    if (pg_periodic_pausing(p) && at_ms < p->timer.at_ms)
        loop_timer_set(p->loop, &p->timer, at_ms);
}
