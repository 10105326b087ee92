/* The index of waiters: a list for each queue that has any. */
#include "worker/wait/waiters.h"

void waiter_add(struct worker *w, struct waiter *waiter, uint64_t queue)
{
    fair_append(fair_open(&w->waiters, queue, sizeof(struct fair_list)), &waiter->entry);
}

void waiter_remove(struct worker *w, struct waiter *waiter)
{
    fair_remove(&waiter->entry);
    if (waiter->entry.list->length == 0)
        fair_close(&w->waiters, waiter->entry.list);
}

void waiter_yield(struct waiter *waiter)
{
    fair_remove(&waiter->entry);
    fair_append(waiter->entry.list, &waiter->entry);
}

struct waiter *waiter_first(const struct worker *w, uint64_t queue)
{
    const struct fair_list *list = fair_find(&w->waiters, queue);
    return list == NULL ? NULL : FAIR_FIRST(list, struct waiter);
}

static void wake_from(struct waiter *waiter, uint64_t queue, uint64_t partition, uint64_t group)
{
    for (; waiter != NULL; waiter = waiter_next(waiter))
        waiter->wake(waiter, queue, partition, group);
}

void waiters_wake(struct worker *w, uint64_t queue, uint64_t partition, uint64_t group)
{
    if (queue != 0) {
        wake_from(waiter_first(w, queue), queue, partition, group);
        wake_from(waiter_first(w, 0), queue, partition, group);
        return;
    }
    struct fair_list *list = FAIR_FIRST_LIST(&w->waiters, struct fair_list);
    for (; list != NULL; list = FAIR_NEXT_LIST(list, struct fair_list))
        wake_from(FAIR_FIRST(list, struct waiter), queue, partition, group);
}
