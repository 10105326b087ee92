/* Listens to every queue while polls wait by labels. */
#include "worker/pop/pop_doubts.h"

#include "shm/fifo.h"

enum { DOUBTS_MAX_QUEUES = 100000 }; /* that are remembered; then all are forgotten */

struct pop_doubts {
    struct worker *w;
    void (*wake)(struct pop_set *set);
    struct fair_list sets;
    struct waiter waiter; /* while there are sets */
    struct table heard;   /* of queues, by hash */
    struct arena nodes;   /* of that table */
    uint64_t deletions;   /* board_deletions() when it was emptied: such a queue may come back */
};

static void doubts_raise(struct pop_doubts *doubts)
{
    struct pop_set *set = FAIR_FIRST(&doubts->sets, struct pop_set);
    for (; set != NULL; set = FAIR_NEXT(set, struct pop_set)) {
        set->labels_doubted = true;
        doubts->wake(set);
    }
}

/* Returns whether the queue was heard of before. */
static bool doubts_remember(struct pop_doubts *doubts, uint64_t queue)
{
    uint64_t deletions = board_deletions(doubts->w->shm);
    if (doubts->heard.count == DOUBTS_MAX_QUEUES || deletions != doubts->deletions) {
        doubts->deletions = deletions;
        table_free(&doubts->heard);
        arena_free(&doubts->nodes);
        doubts->heard = (struct table){0};
        doubts->nodes = (struct arena){0};
    }
    if (table_find(&doubts->heard, queue, NULL) != NULL)
        return true;
    table_insert(&doubts->heard, arena_alloc(&doubts->nodes, sizeof(struct table_node)), queue);
    return false;
}

static void doubts_hear(struct waiter *waiter, uint64_t queue, uint64_t partition, uint64_t group)
{
    struct pop_doubts *doubts = TABLE_OWNER(waiter, struct pop_doubts, waiter);
    if (group != 0)
        return;
    if (queue == 0 || !wake_is_push(partition, group) || !doubts_remember(doubts, queue))
        doubts_raise(doubts);
}

void pop_doubts_start(struct pop_engine *engine, void (*wake)(struct pop_set *set))
{
    struct pop_doubts *doubts = engine->doubts = mem_alloc(sizeof *doubts);
    *doubts = (struct pop_doubts){.w = engine->w, .wake = wake, .waiter.wake = doubts_hear};
    fair_list_init(&doubts->sets);
}

void pop_doubts_add(struct pop_set *set)
{
    struct pop_doubts *doubts = set->engine->doubts;
    if (doubts->sets.length == 0)
        waiter_add(doubts->w, &doubts->waiter, 0);
    fair_append(&doubts->sets, &set->entry);
    set->labels_doubted = true;
}

void pop_doubts_remove(struct pop_set *set)
{
    struct pop_doubts *doubts = set->engine->doubts;
    fair_remove(&set->entry);
    if (doubts->sets.length == 0)
        waiter_remove(doubts->w, &doubts->waiter);
}
