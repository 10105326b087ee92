/* The keys and lifetimes of sets. */
#include "worker/pop/wait/pop_set.h"

#include "base/buf.h"
#include "log/spread.h"
#include "worker/pop/wait/pop_label_watch.h"

#include <stdlib.h>

static bool set_equal(const struct table_node *node, const void *key)
{
    return slice_equal(TABLE_OWNER(node, const struct pop_set, node)->key,
                       *(const struct slice *)key);
}

/* Names are length-prefixed, so that no two different sets share a key. */
static void key_put(struct buf *key, struct slice name)
{
    uint32_t n = (uint32_t)name.n;
    buf_put(key, &n, sizeof n);
    buf_put_slice(key, name);
}

static int entry_compare(const void *left, const void *right)
{
    const struct pop_entry *const *a = left, *const *b = right;
    return memcmp(&(*a)->key, &(*b)->key, sizeof(*a)->key);
}

static void set_key(const struct pop_request *request, struct buf *key)
{
    if (request->kind == POP_OF_LABELS) {
        /* A pop that sets conflation must learn the policy of all its queues, which takes a
         * search. So it cannot share a set with pops that use the ready board. */
        buf_putc(key, request->conflation == POP_UNSET ? 'l' : 'w');
        key_put(key, request->entries[0].group);
        key_put(key, request->namespace);
        key_put(key, request->task);
        key_put(key, request->scope);
        return;
    }
    const struct pop_entry *sorted[POP_MAX_QUEUES];
    for (size_t i = 0; i < request->count; i++)
        sorted[i] = &request->entries[i];
    qsort(sorted, request->count, sizeof *sorted, entry_compare);
    buf_putc(key, request->kind == POP_OF_PARTITION ? 'p' : 'q');
    key_put(key, request->partition);
    /* To keep the key short, only the first queue has its tenant's prefix, and a group that repeats
     * is left empty. */
    for (size_t i = 0; i < request->count; i++) {
        bool repeats = i > 0 && slice_equal(sorted[i]->group, sorted[i - 1]->group);
        key_put(key, i == 0 ? sorted[i]->queue : scope_plain_name(sorted[i]->queue));
        key_put(key, repeats ? SLICE_LITERAL("") : sorted[i]->group);
    }
}

size_t pop_set_bytes(const struct pop_params *p)
{
    size_t bytes = p->count * (POP_WATCH_BYTES + 2 * sizeof(uint32_t)), groups = 0;
    bool one_group = true;
    for (size_t i = 0; i < p->count; i++) {
        bytes += scope_plain_name(p->queues[i].queue).n;
        groups += p->queues[i].group.n;
        one_group &= i == 0 || slice_equal(p->queues[i].group, p->queues[0].group);
    }
    return sizeof(struct pop_set) + bytes + (one_group ? p->queues[0].group.n : groups);
}

static struct pop_set *set_new(struct pop_engine *engine, const struct pop_request *request,
                               struct slice key)
{
    const struct slice none = {0};
    struct pop_set *set = mem_zalloc(sizeof *set + key.n);
    memcpy(set + 1, key.p, key.n);
    set->key = (struct slice){(const char *)(set + 1), key.n};
    set->engine = engine;
    set->by_partition = request->kind == POP_OF_PARTITION;
    set->by_labels = request->kind == POP_OF_LABELS;
    set->partition_hash = set->by_partition ? table_hash(request->partition, none) : 0;
    set->jobs_hash = slice_is(request->partition, DEFAULT_PARTITION)
                         ? table_hash(SLICE_LITERAL(JOB_PARTITION), none)
                         : set->partition_hash;
    fair_list_init(&set->parked);
    if (set->by_labels)
        pop_label_watch_add(set);
    return set;
}

struct pop_set *pop_set_open(struct pop_engine *engine, const struct pop_request *request)
{
    struct table *sets = &engine->sets;
    struct buf text = {0};
    set_key(request, &text);
    struct slice key = buf_slice(&text);
    uint64_t hash = table_hash(key, (struct slice){0});
    sets->equal = set_equal;
    struct table_node *node = table_find(sets, hash, &key);
    if (node == NULL) {
        node = &set_new(engine, request, key)->node;
        table_insert(sets, node, hash);
    }
    buf_free(&text);
    return TABLE_OWNER(node, struct pop_set, node);
}

void pop_set_watch(struct pop_set *set, const struct pop_entry *entries, size_t count,
                   void (*wake)(struct waiter *, uint64_t queue, uint64_t partition,
                                uint64_t group))
{
    struct worker *w = set->engine->w;
    for (size_t i = 0; i < set->watch_count; i++)
        waiter_remove(w, &set->watches[i].waiter);
    free(set->watches);
    set->watches = count == 0 ? NULL : mem_alloc(count * sizeof *set->watches);
    set->watch_count = count;
    for (size_t i = 0; i < count; i++) {
        set->watches[i] =
            (struct pop_watch){.waiter.wake = wake, .set = set, .key = entries[i].key};
        waiter_add(w, &set->watches[i].waiter, entries[i].key.queue);
    }
}

void pop_labelled_drop(struct pop_labelled *labelled)
{
    if (labelled != NULL && --labelled->users == 0) {
        kept_memory_release(&labelled->kept);
        free(labelled);
    }
}

void pop_set_free(struct pop_set *set)
{
    pop_set_watch(set, NULL, 0, NULL);
    if (set->by_labels)
        pop_label_watch_remove(set);
    pop_labelled_drop(set->labelled);
    loop_timer_cancel(set->engine->w->loop, &set->timer);
    table_remove(&set->engine->sets, &set->node);
    free(set);
}
