/* Lists by key that take turns. */
#include "base/fair_queue.h"

#include "base/err.h"

#include <stdlib.h>
#include <string.h>

void fair_list_init(struct fair_list *list)
{
    TAILQ_INIT(&list->entries);
    list->length = 0;
}

struct fair_list *fair_find(const struct fair_queue *queue, uint64_t key)
{
    return (struct fair_list *)table_find(&queue->by_key, key, NULL);
}

struct fair_list *fair_open(struct fair_queue *queue, uint64_t key, size_t size)
{
    struct fair_list *list = fair_find(queue, key);
    if (list != NULL)
        return list;
    if (queue->by_key.count == 0)
        TAILQ_INIT(&queue->turns);
    list = memset(mem_alloc(size), 0, size); /* calloc() would bypass the thread's cache */
    fair_list_init(list);
    table_insert(&queue->by_key, &list->node, key);
    TAILQ_INSERT_TAIL(&queue->turns, list, link);
    return list;
}

void fair_close(struct fair_queue *queue, struct fair_list *list)
{
    table_remove(&queue->by_key, &list->node);
    TAILQ_REMOVE(&queue->turns, list, link);
    free(list);
}

void fair_yield(struct fair_queue *queue, struct fair_list *list)
{
    TAILQ_REMOVE(&queue->turns, list, link);
    TAILQ_INSERT_TAIL(&queue->turns, list, link);
}

void fair_append(struct fair_list *list, struct fair_entry *entry)
{
    TAILQ_INSERT_TAIL(&list->entries, entry, link);
    entry->list = list;
    list->length++;
}

void fair_prepend(struct fair_list *list, struct fair_entry *entry)
{
    TAILQ_INSERT_HEAD(&list->entries, entry, link);
    entry->list = list;
    list->length++;
}

void fair_remove(struct fair_entry *entry)
{
    TAILQ_REMOVE(&entry->list->entries, entry, link);
    entry->list->length--;
}
