/* The items of one request: repeats found, and the rest grouped by partition. */
#include "worker/append/push_item.h"

/* Finds items that repeat an id of the same partition inside the request: the first wins. */
struct push_seen {
    struct push_item **slots; /* open addressing, power of two, at most half full */
    size_t mask;
};

static bool push_same_partition(const struct push_item *a, const struct push_item *b)
{
    return slice_equal(a->partition, b->partition) && slice_equal(a->queue, b->queue);
}

static struct push_item *push_seen_before(struct push_seen *seen, struct push_item *item)
{
    uint64_t h;
    memcpy(&h, item->message.hash.bytes, sizeof h);
    h ^= table_hash(item->queue, item->partition); /* one id may go to many partitions */
    for (size_t i = (size_t)h & seen->mask;; i = (i + 1) & seen->mask) {
        struct push_item *at = seen->slots[i];
        if (at == NULL) {
            seen->slots[i] = item;
            return NULL;
        }
        if (memcmp(&at->message.hash, &item->message.hash, sizeof at->message.hash) == 0 &&
            push_same_partition(at, item))
            return at;
    }
}

void push_items_mark_repeats(struct arena *arena, struct push_item *items, size_t count)
{
    if (count == 0 || (count == 1 && items->key == NULL))
        return;
    struct push_seen seen = {.mask = 3};
    while (seen.mask < 2 * count)
        seen.mask = seen.mask * 2 + 1;
    seen.slots = arena_zarray(arena, seen.mask + 1, sizeof *seen.slots);
    for (size_t i = 0; i < count; i++)
        items[i].leader = push_seen_before(&seen, &items[i]);
    for (struct push_item *item = items; item < items + count; item++) {
        const struct push_key *key = (item->leader != NULL ? item->leader : item)->key;
        if (key != NULL && key->holder != NULL)
            item->leader = key->holder;
    }
}

struct push_group_node {
    struct table_node node;
    const struct push_item *first;
    size_t index, count; /* of the group, of its items */
};

static bool push_group_equal(const struct table_node *node, const void *key)
{
    return push_same_partition(TABLE_OWNER(node, const struct push_group_node, node)->first, key);
}

static struct push_group_node *push_group_of(struct arena *arena, struct table *table,
                                             const struct push_item *item)
{
    uint64_t hash = table_hash(item->queue, item->partition);
    struct table_node *node = table_find(table, hash, item);
    if (node != NULL)
        return TABLE_OWNER(node, struct push_group_node, node);
    struct push_group_node *g = arena_zarray(arena, 1, sizeof *g);
    g->first = item;
    g->index = table->count;
    table_insert(table, &g->node, hash);
    return g;
}

/* statuses: a bit for each enum push_status. */
static struct push_group *push_groups_collect(struct arena *arena, struct push_item *items,
                                              size_t count, unsigned statuses, size_t *group_count)
{
    struct table table = {.equal = push_group_equal};
    struct push_group_node *last = NULL, **node_of = arena_zarray(arena, count, sizeof *node_of);
    for (size_t i = 0; i < count; i++) {
        if (items[i].leader != NULL || (statuses & 1U << items[i].status) == 0)
            continue;
        if (last == NULL || !push_same_partition(last->first, &items[i]))
            last = push_group_of(arena, &table, &items[i]);
        node_of[i] = last;
        last->count++;
    }
    *group_count = table.count;
    table_free(&table);
    struct push_group *groups = arena_zarray(arena, *group_count, sizeof *groups);
    for (size_t i = 0; i < count; i++) {
        if (node_of[i] == NULL)
            continue;
        struct push_group *g = &groups[node_of[i]->index];
        if (g->count == 0) {
            g->queue = items[i].queue;
            g->partition = items[i].partition;
            g->items = arena_alloc(arena, node_of[i]->count * sizeof *g->items);
        }
        g->items[g->count++] = &items[i];
        g->bytes += store_message_bytes(&items[i].message);
    }
    return groups;
}

struct push_group *push_items_group(struct arena *arena, struct push_item *items, size_t count,
                                    size_t *group_count)
{
    return push_groups_collect(arena, items, count, 1U << PUSH_PENDING, group_count);
}

struct push_group *push_items_group_with_duplicates(struct arena *arena, struct push_item *items,
                                                    size_t count, size_t *group_count)
{
    return push_groups_collect(arena, items, count, 1U << PUSH_PENDING | 1U << PUSH_DUPLICATE,
                               group_count);
}

struct store_segment *push_items_probes(struct arena *arena, struct push_item *items, size_t count,
                                        size_t *probe_count)
{
    struct push_group *groups =
        push_groups_collect(arena, items, count, 1U << PUSH_DELAYED, probe_count);
    struct store_segment *probes = push_groups_segments(arena, groups, *probe_count);
    for (size_t i = 0; i < *probe_count; i++)
        probes[i].probe = true;
    return probes;
}

const struct store_message *push_items_message(const void *items, size_t i)
{
    return &((struct push_item *const *)items)[i]->message;
}

struct store_segment *push_groups_segments(struct arena *arena, const struct push_group *groups,
                                           size_t count)
{
    struct store_segment *segments = arena_zarray(arena, count, sizeof *segments);
    for (size_t i = 0; i < count; i++)
        segments[i] = (struct store_segment){.queue = groups[i].queue,
                                             .partition = groups[i].partition,
                                             .list = groups[i].items,
                                             .count = groups[i].count,
                                             .message = push_items_message};
    return segments;
}
