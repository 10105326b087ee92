/* The steps of a call, and how they report to push_call.c. Private.
 *
 * A step reads its call and fills in its items. It cannot change or end the call. */
#ifndef WORKER_PUSH_STEPS_H
#define WORKER_PUSH_STEPS_H

#include "worker/append/push_call.h"
#include "worker/append/push_prepare.h"

/* What a storing step has decided about some items. */
struct push_verdict {
    enum push_status status;            /* PUSH_PENDING turns them back, for another try */
    const char *failure;                /* why they were not stored, or NULL; borrowed */
    const struct push_refusal *refusal; /* of the whole call, or NULL; borrowed */
    bool withheld, barred;              /* from the spool; see push_spool_add() */
};

/* Reports the verdict to the items' calls. A call may end when its last item is settled. */
static inline void push_items_settle(struct push_item *const *items, size_t count,
                                     struct push_verdict verdict)
{
    for (size_t i = 0; i < count;) {
        const struct push_call *push = items[i]->request;
        size_t first = i;
        for (; i < count && items[i]->request == push; i++)
            items[i]->status = verdict.status;
        push->settled(push->machine, i - first, &verdict);
    }
}

/* push_task.c */

enum push_task_result {
    TASK_CHECKED,
    TASK_NO_QUEUE,
    TASK_UNCHECKED, /* PostgreSQL has not answered */
};

typedef void push_task_done(struct push_machine *machine, enum push_task_result result);

/* Whether the push is a task's, and the worker's lists do not show its queue as the task expects.
 */
bool push_task_is_in_doubt(const struct push_call *push);

/* Looks up the items' one queue, and may change their partitions. Calls done() once, possibly from
 * within. */
void push_task_check(const struct push_call *push, push_task_done *done);

/* push_key_abandon.c */

/* When the request is answered, gives up the claims whose jobs it has not stored. If that fails,
 * the next push of such a key only has to wait. */
void push_keys_watch(const struct push_keys *keys);

/* push_delay.c */

struct push_delays_result {
    size_t decided; /* items that have their status; the others are settled as duplicates */
    const struct pg_outcome *failure; /* NULL = the statement has succeeded */
    bool unsettled;                   /* it may have committed in spite of the failure */
};

typedef void push_delays_done(struct push_machine *machine, struct push_delays_result result);

/* The refusal that PostgreSQL would give, if the worker knows that an item has a flow outside a job
 * queue. Otherwise NULL. */
const struct pg_outcome *push_delays_check_flows(const struct push_call *push);

/* Stores the timers from push_delays_collect(). Calls done() once, possibly from within. */
void push_delays_store(const struct push_call *push, struct timer_ops ops, push_delays_done *done);

/* push_fusion.c and push_dispatch.c */

enum { SEGMENT_FUSE_BYTES = 1024 * 1024 }; /* a segment this big takes no further items */

/* Adds the group to a segment of its partition, and later settles its items. A large group becomes
 * several segments, which are stored one after the other. */
void push_fusion_add(struct worker *w, const struct push_group *group);

/* Makes w->push. */
void push_dispatch_start(struct worker *w);

/* Sends the oldest ready segments now, if a statement may start. */
void push_dispatch(struct worker *w);

/* push_whole.c */

void push_whole_start(struct worker *w);

/* Takes the pending items of a call that has no item under way, and returns their number. They are
 * settled later, never from within. With push->spools they go to the spool if there is room. */
size_t push_whole_add(const struct push_call *push);

/* push_spool.c and push_spool_limit.c */

[[nodiscard]] bool push_spool_start(struct worker *w, struct err *err);

/* Why the call may not use the spool, or NULL. A push through a peer would overtake a spooled one.
 * So a host with peers spools a call that has an ordered item only in maintenance, or as a
 * balancer's last resort. A worker without a key that has yet to read the encrypted queues spools
 * only if the deployment is known to need no key. */
const char *push_spool_bar(const struct push_call *push);

/* Asks the call, which keeps to its first answer. */
static inline bool push_spool_admits(const struct push_call *push)
{
    return push->may_spool(push->machine);
}

/* Settles the item as PUSH_BUFFERED once its record is durable, never from within. It fails if the
 * record cannot be written, and in these cases:
 *
 * - It is barred, because push_spool_admits() says no.
 * - It is withheld, because the balancer can try another host. The call is then declined, or adds
 *   the item again if another of its items may be stored. */
void push_spool_add(struct worker *w, struct push_item *item);

/* Adds all pending items of the call. */
void push_spool_pending(const struct push_call *push);

/* Whether everything that this worker has spooled is in the log. */
bool push_spool_is_drained(const struct worker *w);

/* Applies maxSize while PostgreSQL cannot: until the spool has drained, a worker puts at most
 * maxSize messages of a queue there. Counts all the messages, or none and fills the refusal. */
[[nodiscard]] bool push_spool_limit_take(struct worker *w, const struct push_demand *demand,
                                         struct push_refusal *refusal);

/* push_originals.c finds the ids of the messages that duplicates repeat. */

struct push_originals;

/* For at most `max` duplicates on that partition. */
struct push_originals *push_originals_new(struct worker *w, const struct uuid *partition_id,
                                          size_t max);
/* The item repeats the message at that offset, which may be STORE_OFFSET_WAITING. */
void push_originals_add(struct push_originals *o, struct push_item *item, int64_t offset);
/* Reads the ids from the log, then settles the items. Frees itself. */
void push_originals_read(struct push_originals *o);

#endif
