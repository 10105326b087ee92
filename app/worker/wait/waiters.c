/* The index of waiters: a list for each queue that has any. */
#include "worker/wait/waiters.h"

#include <stdlib.h>

struct waiter_list {
    struct table_node node;
    TAILQ_HEAD(, waiter) waiters; /* never empty */
};

static struct waiter_list *list_of(struct table_node *node)
{
    return node == NULL ? NULL : TABLE_OWNER(node, struct waiter_list, node);
}

void waiter_add(struct worker *w, struct waiter *waiter, uint64_t queue)
{
    waiter->list = list_of(table_find(&w->waiters, queue, NULL));
    if (waiter->list == NULL) {
        waiter->list = mem_zalloc(sizeof *waiter->list);
        TAILQ_INIT(&waiter->list->waiters);
        table_insert(&w->waiters, &waiter->list->node, queue);
    }
    TAILQ_INSERT_TAIL(&waiter->list->waiters, waiter, link);
}

void waiter_remove(struct worker *w, struct waiter *waiter)
{
    TAILQ_REMOVE(&waiter->list->waiters, waiter, link);
    if (TAILQ_EMPTY(&waiter->list->waiters)) {
        table_remove(&w->waiters, &waiter->list->node);
        free(waiter->list);
    }
}

void waiter_yield(struct waiter *waiter)
{
    TAILQ_REMOVE(&waiter->list->waiters, waiter, link);
    TAILQ_INSERT_TAIL(&waiter->list->waiters, waiter, link);
}

struct waiter *waiter_first(const struct worker *w, uint64_t queue)
{
    const struct waiter_list *list = list_of(table_find(&w->waiters, queue, NULL));
    return list == NULL ? NULL : TAILQ_FIRST(&list->waiters);
}

static void wake_from(struct waiter *waiter, uint64_t partition, uint64_t group)
{
    for (; waiter != NULL; waiter = waiter_next(waiter))
        waiter->wake(waiter, partition, group);
}

void waiters_wake(struct worker *w, uint64_t queue, uint64_t partition, uint64_t group)
{
    if (queue != 0) {
        wake_from(waiter_first(w, queue), partition, group);
        wake_from(waiter_first(w, 0), partition, group);
        return;
    }
    for (size_t i = 0; i < w->waiters.bucket_count; i++)
        for (struct table_node *node = w->waiters.buckets[i]; node != NULL; node = node->next)
            wake_from(TAILQ_FIRST(&list_of(node)->waiters), partition, group);
}
