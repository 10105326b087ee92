/* The ways a group of acks ends. */
#include "worker/ack/ack_group.h"

#include "base/logger.h"
#include "worker/access/key_guard.h"
#include "worker/wait/wake.h"

void ack_group_done(struct ack_group *g)
{
    pop_piggyback_return(&g->piggyback);
    g->call->group_done(g->call);
}

void ack_group_fail(struct ack_group *g, enum ack_error error)
{
    g->conflated = -1;
    for (size_t i = 0; i < g->count; i++) {
        struct ack_item *item = g->items[i];
        item->lease_released = item->dlq = item->noop = item->redelivers = false;
        item->error = error;
    }
    ack_group_done(g);
}

static void ack_group_succeed(struct ack_group *g, bool released)
{
    for (size_t i = 0; i < g->count; i++) {
        g->items[i]->error = ACK_NO_ERROR;
        g->items[i]->lease_released = released;
    }
}

void ack_group_committed(struct ack_group *g, bool released)
{
    WORKER_COUNT(g->call->w, ack_hash, !g->whole);
    WORKER_COUNT(g->call->w, ack_in_order, !g->whole && !g->by_hash);
    ack_group_succeed(g, released);
    if (released)
        ack_group_released(g, false);
    ack_group_done(g);
}

/* The ack ends first, so that the pop's result completes the answer and need not be held. */
void ack_group_granted(struct ack_group *g, struct slice grant)
{
    struct piggyback piggyback = g->piggyback; /* the answer may free the group */
    ack_group_succeed(g, true);
    ack_group_done(g);
    pop_piggyback_end(&piggyback, grant);
}

void ack_group_released(struct ack_group *g, bool again)
{
    if (g->jobs && g->queue == 0) /* nobody waits for the end of a job, unless SQL says so */
        return;
    wake_released(g->call->w, g->queue, g->call->consumer_group, &g->partition_id, again);
}

enum ack_error ack_group_failure(struct ack_group *g, const struct pg_call *pg,
                                 const struct pg_outcome *outcome, enum ack_error refused)
{
    bool away = pg_lane_in_outage(pg->lane) || pg_lane_closing(pg->lane);
    struct slice encrypted = key_guard_refused_queue(outcome);
    if (encrypted.p != nullptr)
        g->call->needs_key = arena_copy(request_arena(g->call->r), encrypted);
    else if (outcome->status == PG_REFUSED)
        logger_error("ack", "%s failed: %s %s", pg->job.statement->name, outcome->sqlstate,
                     outcome->text);
    if (pg->unsettled) {
        bool ended_early = outcome->status == PG_REFUSED ||
                           (pg->once && loop_now_ms(g->call->w->loop) < pg->job.deadline_ms);
        if (away || ended_early)
            g->call->outcome = ACK_CALL_UNKNOWN;
        return ACK_UNKNOWN_AT_DEADLINE;
    }
    if (outcome->status == PG_REFUSED)
        return refused;
    return away ? ACK_DATABASE_AWAY : ACK_TIMED_OUT;
}

void ack_group_give_up(struct ack_group *g, const struct pg_outcome *outcome,
                       enum ack_error refused)
{
    ack_group_fail(g, ack_group_failure(g, &g->pg, outcome, refused));
}
