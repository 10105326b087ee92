/* Counts what this worker has spooled for each limited queue. */
#include "worker/append/push_steps.h"

#include "worker/core/queue_list.h"

struct spooled_queue {
    struct table_node node;
    int64_t spooled;
    int64_t asked; /* by the request that is being counted */
};

static struct {
    struct table queues;
    struct arena arena; /* of the queues */
} counts;

/* NULL if the queue has no limit. */
static struct spooled_queue *spooled_queue_of(const struct worker *w, struct slice queue)
{
    if (queue_list_max_size(w->limited_queues, queue) == 0)
        return NULL;
    uint64_t hash = table_hash(queue, (struct slice){0});
    struct table_node *node = table_find(&counts.queues, hash, NULL);
    if (node != NULL)
        return TABLE_OWNER(node, struct spooled_queue, node);
    struct spooled_queue *q = arena_zarray(&counts.arena, 1, sizeof *q);
    table_insert(&counts.queues, &q->node, hash);
    return q;
}

bool push_spool_limit_take(struct worker *w, const struct push_demand *demand,
                           struct push_refusal *refusal)
{
    const struct push_group *g, *end = demand->groups + demand->group_count;
    struct spooled_queue *q;
    if (push_spool_is_drained(w)) {
        table_free(&counts.queues);
        arena_free(&counts.arena);
    }
    *refusal = (struct push_refusal){.why = PUSH_NOT_REFUSED};
    for (g = demand->groups; g < end; g++) {
        if ((q = spooled_queue_of(w, g->queue)) == NULL)
            continue;
        int64_t max_size = queue_list_max_size(w->limited_queues, g->queue);
        q->asked += (int64_t)g->count;
        if (q->spooled + q->asked > max_size)
            *refusal = (struct push_refusal){.why = PUSH_NO_ROOM,
                                             .queue = scope_plain_name(g->queue),
                                             .max_size = max_size,
                                             .pending = q->spooled,
                                             .pushed = q->asked};
    }
    bool fits = refusal->why == PUSH_NOT_REFUSED;
    for (g = demand->groups; g < end; g++) {
        if ((q = spooled_queue_of(w, g->queue)) == NULL)
            continue;
        q->spooled += fits ? q->asked : 0;
        q->asked = 0;
    }
    return fits;
}
