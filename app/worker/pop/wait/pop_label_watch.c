/* Receives the wake-ups of every queue, while any poll waits by labels. */
#include "worker/pop/wait/pop_label_watch.h"

#include "shm/fifo.h"

enum { SEEN_QUEUES_MAX = 100000 }; /* then all are forgotten */

struct pop_label_watch {
    struct worker *w;
    void (*wake)(struct pop_set *set);
    struct fair_list sets;
    struct waiter waiter; /* while there are sets */
    struct table seen;    /* queues, by hash */
    struct arena nodes;   /* of that table */
    uint64_t deletions;   /* board_deletions() when the table was last emptied */
};

static void label_watch_invalidate(struct pop_label_watch *watch)
{
    struct pop_set *set = FAIR_FIRST(&watch->sets, struct pop_set);
    for (; set != NULL; set = FAIR_NEXT(set, struct pop_set)) {
        set->labels_stale = true;
        watch->wake(set);
    }
}

/* Returns whether the queue was seen before. A push can create a deleted queue again, so any
 * deletion empties the table. */
static bool label_watch_remember(struct pop_label_watch *watch, uint64_t queue)
{
    uint64_t deletions = board_deletions(watch->w->shm);
    if (watch->seen.count == SEEN_QUEUES_MAX || deletions != watch->deletions) {
        watch->deletions = deletions;
        table_free(&watch->seen);
        arena_free(&watch->nodes);
        watch->seen = (struct table){0};
        watch->nodes = (struct arena){0};
    }
    if (table_find(&watch->seen, queue, NULL) != NULL)
        return true;
    table_insert(&watch->seen, arena_alloc(&watch->nodes, sizeof(struct table_node)), queue);
    return false;
}

static void label_watch_wake(struct waiter *waiter, uint64_t queue, uint64_t partition,
                             uint64_t group)
{
    struct pop_label_watch *watch = TABLE_OWNER(waiter, struct pop_label_watch, waiter);
    if (group != 0)
        return;
    if (queue == 0 || !wake_is_push(partition, group) || !label_watch_remember(watch, queue))
        label_watch_invalidate(watch);
}

void pop_label_watch_start(struct pop_engine *engine, void (*wake)(struct pop_set *set))
{
    struct pop_label_watch *watch = engine->label_watch = mem_alloc(sizeof *watch);
    *watch =
        (struct pop_label_watch){.w = engine->w, .wake = wake, .waiter.wake = label_watch_wake};
    fair_list_init(&watch->sets);
}

void pop_label_watch_add(struct pop_set *set)
{
    struct pop_label_watch *watch = set->engine->label_watch;
    if (watch->sets.length == 0)
        waiter_add(watch->w, &watch->waiter, 0);
    fair_append(&watch->sets, &set->entry);
    set->labels_stale = true;
}

void pop_label_watch_remove(struct pop_set *set)
{
    struct pop_label_watch *watch = set->engine->label_watch;
    fair_remove(&set->entry);
    if (watch->sets.length == 0)
        waiter_remove(watch->w, &watch->waiter);
}
