/* The ways a group of acks ends. */
#include "worker/ack/ack_group.h"

#include "base/logger.h"
#include "log/job_id.h"
#include "worker/wait/wake.h"

struct slice ack_status_word(enum ack_status status)
{
    static const char *const words[] = {[ACK_COMPLETED] = "completed",
                                        [ACK_FAILED] = "failed",
                                        [ACK_RETRY] = "retry",
                                        [ACK_DLQ] = "dlq"};
    return slice_of(words[status]);
}

struct uuid ack_item_partition(const struct ack_item *item)
{
    const struct ack_group *g = item->group;
    return g->jobs ? job_id_make(&g->partition_id, item->offset) : g->partition_id;
}

void ack_group_done(struct ack_group *g)
{
    pop_piggyback_return(&g->piggyback);
    g->request->group_done(g->request);
}

void ack_group_fail(struct ack_group *g, struct slice text)
{
    g->conflated = -1;
    for (size_t i = 0; i < g->count; i++) {
        struct ack_item *item = g->items[i];
        item->success = item->lease_released = item->dlq = item->noop = false;
        item->error = text;
    }
    ack_group_done(g);
}

static void ack_group_succeed(struct ack_group *g, bool released)
{
    for (size_t i = 0; i < g->count; i++) {
        g->items[i]->success = true;
        g->items[i]->lease_released = released;
    }
}

void ack_group_committed(struct ack_group *g, bool released)
{
    WORKER_COUNT(g->request->w, ack_hash, !g->whole);
    WORKER_COUNT(g->request->w, ack_in_order, !g->whole && !g->by_hash);
    ack_group_succeed(g, released);
    if (released)
        ack_group_released(g, false);
    ack_group_done(g);
}

/* The ack is answered first, so that its client's next pop is held in time for the next ack. */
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
    wake_released(g->request->w, g->queue, g->request->consumer_group, &g->partition_id, again);
}

void ack_group_give_up(struct ack_group *g, const struct pg_outcome *outcome, struct slice refused)
{
    if (g->pg.unsettled) {
        g->request->unknown = true;
        ack_group_done(g);
        return;
    }
    if (outcome->status == PG_REFUSED)
        logger_error("ack", "%s failed: %s %s", g->pg.job.statement->name, outcome->sqlstate,
                     outcome->text);
    ack_group_fail(g, outcome->status == PG_NOT_SENT ? ACK_DATABASE_AWAY : refused);
}
