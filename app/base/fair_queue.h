/* A fair queue: a list of waiting entries for each key, and an order in which the lists take turns.
 * Entries are embedded in their owners. One thread only. */
#ifndef BASE_FAIR_QUEUE_H
#define BASE_FAIR_QUEUE_H

#include "base/table.h"

#include <stddef.h>
#include <sys/queue.h>

struct fair_entry {
    TAILQ_ENTRY(fair_entry) link;
    struct fair_list *list; /* the one that it is in, or was in last */
};

/* Read-only outside these functions. */
struct fair_list {
    struct table_node node; /* its hash is the key */
    TAILQ_ENTRY(fair_list) link;
    TAILQ_HEAD(fair_entries, fair_entry) entries;
    size_t length;
};

/* Zero at first. */
struct fair_queue {
    struct table by_key;
    TAILQ_HEAD(, fair_list) turns;
};

/* NULL if the key has no list. */
struct fair_list *fair_find(const struct fair_queue *queue, uint64_t key);
/* Finds the key's list, or adds an empty one whose turn is last. A new list is the first member of
 * a zeroed object of `size` bytes, which holds the caller's state for the key. */
struct fair_list *fair_open(struct fair_queue *queue, uint64_t key, size_t size);
/* Frees an empty list. */
void fair_close(struct fair_queue *queue, struct fair_list *list);
/* The list has had its turn, and becomes the last. */
void fair_yield(struct fair_queue *queue, struct fair_list *list);

/* For a list that belongs to no fair queue. */
void fair_list_init(struct fair_list *list);

void fair_append(struct fair_list *list, struct fair_entry *entry);
void fair_prepend(struct fair_list *list, struct fair_entry *entry);
/* The list stays open. */
void fair_remove(struct fair_entry *entry);

/* The lists in the order of their turns, as pointers to the caller's type; NULL after the last. */
#define FAIR_FIRST_LIST(queue, type) ((type *)TAILQ_FIRST(&(queue)->turns))
#define FAIR_NEXT_LIST(list, type)   ((type *)TAILQ_NEXT(list, link))

static inline void *fair_owner(const struct fair_entry *entry, size_t offset)
{
    return entry == NULL ? NULL : (char *)entry - offset;
}

/* The owners of a list's entries, in which the entry is called `entry`; NULL after the last. */
#define FAIR_OWNER(found, type) ((type *)fair_owner(found, offsetof(type, entry)))
#define FAIR_FIRST(list, type)  FAIR_OWNER(TAILQ_FIRST(&(list)->entries), type)
#define FAIR_LAST(list, type)   FAIR_OWNER(TAILQ_LAST(&(list)->entries, fair_entries), type)
#define FAIR_NEXT(owner, type)  FAIR_OWNER(TAILQ_NEXT(&(owner)->entry, link), type)

#endif
