/* The memory of the ready board: shards, lists, partitions. */
#include "shm/board_tables.h"

#include "base/clock.h"
#include "base/logger.h"

enum { BOARD_LIST_SHARE = 8 }; /* one part in eight of a shard holds lists */

#define SWEEP UINT64_C(1000000) /* a full shard is searched for what may go so often at most */

static struct board_shard *board_shard_at(const struct shm *shm, size_t i)
{
    return (struct board_shard *)(void *)(shm->board + SHM_ALIGN + i * shm->board_shard_size);
}

void board_plan(struct shm *shm, size_t bytes)
{
    size_t room = (bytes - SHM_ALIGN) / BOARD_SHARDS / SHM_ALIGN * SHM_ALIGN;
    size_t left = room - sizeof(struct board_shard);
    shm->board_shard_size = room;
    shm->board_lists =
        (uint32_t)(left / BOARD_LIST_SHARE / (sizeof(struct board_list) + sizeof(board_ref)));
    left -= shm->board_lists * (sizeof(struct board_list) + sizeof(board_ref));
    shm->board_entries = (uint32_t)(left / (sizeof(struct board_entry) + sizeof(board_ref)));
}

void board_init(struct shm *shm)
{
    for (size_t i = 0; i < BOARD_SHARDS; i++)
        shm_lock_init(&board_shard_at(shm, i)->lock);
}

static void visit_empty(struct board_visit *v)
{
    struct board_shard *s = v->shard;
    memset(v->list_buckets, 0, v->list_cap * sizeof *v->list_buckets);
    memset(v->entry_buckets, 0, v->entry_cap * sizeof *v->entry_buckets);
    s->lists = s->entries = s->fresh_lists = s->fresh_entries = 0;
    s->free_list = s->free_entry = 0;
    s->swept = 0;
}

struct board_visit board_shard_enter(struct shm *shm, size_t i)
{
    struct board_visit v = {.shard = board_shard_at(shm, i),
                            .list_cap = shm->board_lists,
                            .entry_cap = shm->board_entries};
    v.entries = (struct board_entry *)(void *)v.shard->room;
    v.lists = (struct board_list *)(void *)(v.entries + v.entry_cap);
    v.entry_buckets = (board_ref *)(void *)(v.lists + v.list_cap);
    v.list_buckets = v.entry_buckets + v.entry_cap;
    v.emptied = shm_lock(&v.shard->lock) == SHM_OWNER_DIED;
    if (v.emptied) { /* it may be torn: every key is asked for anew */
        visit_empty(&v);
        v.shard->emptied++;
    }
    return v;
}

void board_leave(const struct board_visit *v)
{
    shm_unlock(&v->shard->lock);
    if (v->emptied)
        logger_warn("board", "a process died in a shard of the ready board: it was emptied");
}

/* --- partitions --- */

static board_ref *entry_bucket(const struct board_visit *v, const struct uuid *partition)
{
    uint64_t tail; /* the random end of a UUIDv4, the only one that partition ids are */
    memcpy(&tail, partition->bytes + 8, sizeof tail);
    return &v->entry_buckets[tail % v->entry_cap];
}

struct board_entry *board_entry_find(const struct board_visit *v, const struct board_list *list,
                                     const struct uuid *partition)
{
    struct board_entry *e = board_entry_at(v, *entry_bucket(v, partition));
    while (e != NULL && (&v->lists[e->list] != list || !uuid_equal(&e->partition, partition)))
        e = board_entry_at(v, e->next);
    return e;
}

/* Writes what the neighbours of a place in a queue, or its ends, say about who is there. */
static void queue_link(const struct board_visit *v, struct board_queue *q, board_ref before,
                       board_ref after, board_ref next, board_ref previous)
{
    *(before == 0 ? &q->first : &board_entry_at(v, before)->after) = next;
    *(after == 0 ? &q->last : &board_entry_at(v, after)->before) = previous;
}

static void entry_leave(const struct board_visit *v, const struct board_entry *e)
{
    struct board_queue *q = &v->lists[e->list].queues[e->state];
    queue_link(v, q, e->before, e->after, e->after, e->before);
    q->length--;
}

static void entry_join(const struct board_visit *v, struct board_entry *e, enum board_state state,
                       bool first)
{
    struct board_queue *q = &v->lists[e->list].queues[state];
    board_ref self = (board_ref)(e - v->entries) + 1;
    e->state = (uint8_t)state;
    e->since = clock_mono_us();
    e->before = first ? 0 : q->last;
    e->after = first ? q->first : 0;
    queue_link(v, q, e->before, e->after, self, self);
    q->length++;
}

void board_entry_move(const struct board_visit *v, struct board_entry *e, enum board_state state,
                      bool first)
{
    bool waits_on = e->state == ENTRY_READY && state == ENTRY_READY;
    uint64_t since = e->since;
    entry_leave(v, e);
    entry_join(v, e, state, first);
    if (waits_on)
        e->since = since;
}

void board_entry_free(const struct board_visit *v, struct board_entry *e)
{
    board_ref self = (board_ref)(e - v->entries) + 1, *at = entry_bucket(v, &e->partition);
    entry_leave(v, e);
    while (*at != self)
        at = &board_entry_at(v, *at)->next;
    *at = e->next;
    e->next = v->shard->free_entry;
    v->shard->free_entry = self;
    v->shard->entries--;
    v->lists[e->list].entries--;
}

void board_entry_done(const struct board_visit *v, struct board_entry *e)
{
    const struct board_list *list = &v->lists[e->list];
    e->more = false;
    if (list->asked > list->looked)
        board_entry_move(v, e, ENTRY_GONE, false);
    else
        board_entry_free(v, e);
}

void board_entry_missed(const struct board_visit *v, struct board_entry *e)
{
    board_entry_move(v, e, ENTRY_GONE, false);
    e->more = true;
}

void board_entry_hear(struct board_entry *e)
{
    e->heard = (uint32_t)clock_mono_us();
}

bool board_entry_heard_since(const struct board_entry *e, uint64_t asked_us)
{
    return (uint32_t)(e->heard - asked_us) <= clock_mono_us() - asked_us;
}

struct board_entry *board_entry_new(const struct board_visit *v, struct board_list *list,
                                    const struct uuid *partition, enum board_state state)
{
    struct board_shard *s = v->shard;
    board_ref self = s->free_entry;
    if (self != 0) {
        s->free_entry = board_entry_at(v, self)->next;
    } else if (s->fresh_entries < v->entry_cap) {
        self = ++s->fresh_entries;
    } else {
        s->overflows++;
        list->doubted = clock_mono_us();
        return NULL;
    }
    board_ref *bucket = entry_bucket(v, partition);
    struct board_entry *e = board_entry_at(v, self);
    *e = (struct board_entry){
        .partition = *partition, .last = -1, .list = (uint32_t)(list - v->lists), .next = *bucket};
    *bucket = self;
    s->entries++;
    list->entries++;
    entry_join(v, e, state, false);
    return e;
}

/* --- lists --- */

board_ref *board_list_bucket(const struct board_visit *v, uint64_t queue)
{
    return &v->list_buckets[queue / BOARD_SHARDS % v->list_cap];
}

struct board_list *board_list_find(const struct board_visit *v, struct board_key key)
{
    struct board_list *l = board_list_at(v, *board_list_bucket(v, key.queue));
    while (l != NULL && (l->key.queue != key.queue || l->key.group != key.group))
        l = board_list_at(v, l->next);
    return l;
}

void board_list_clear(const struct board_visit *v, const struct board_list *list)
{
    for (size_t state = 0; state < ENTRY_STATES; state++)
        while (list->queues[state].first != 0)
            board_entry_free(v, board_entry_at(v, list->queues[state].first));
}

void board_list_free(const struct board_visit *v, struct board_list *list)
{
    board_ref self = (board_ref)(list - v->lists) + 1, *at = board_list_bucket(v, list->key.queue);
    board_list_clear(v, list);
    while (*at != self)
        at = &board_list_at(v, *at)->next;
    *at = list->next;
    list->used = 0;
    list->next = v->shard->free_list;
    v->shard->free_list = self;
    v->shard->lists--;
}

struct board_list *board_list_new(const struct board_visit *v, struct board_key key)
{
    struct board_shard *s = v->shard;
    board_ref self = s->free_list;
    if (self != 0) {
        s->free_list = board_list_at(v, self)->next;
    } else if (s->fresh_lists < v->list_cap) {
        self = ++s->fresh_lists;
    } else {
        s->overflows++;
        return NULL;
    }
    board_ref *bucket = board_list_bucket(v, key.queue);
    struct board_list *list = board_list_at(v, self);
    *list = (struct board_list){.key = key,
                                .doubted = clock_mono_us(),
                                .due = BOARD_NEVER,
                                .reached = BOARD_END,
                                .next = *bucket};
    *bucket = self;
    s->lists++;
    return list;
}

/* Lists that are not used, and leases of which nobody will tell the end (their acks went to another
 * host). */
static void shard_sweep(const struct board_visit *v)
{
    uint64_t now = clock_mono_us();
    if (now - v->shard->swept < SWEEP)
        return;
    v->shard->swept = now;
    for (uint32_t i = 0; i < v->shard->fresh_lists; i++) {
        struct board_list *list = &v->lists[i];
        struct board_entry *e;
        if (list->used == 0)
            continue;
        while ((e = board_entry_at(v, list->queues[ENTRY_LEASED].first)) != NULL &&
               now - e->since > BOARD_UNUSED)
            board_entry_free(v, e);
        if (now - list->used > BOARD_UNUSED)
            board_list_free(v, list);
    }
}

struct board_visit board_enter(struct shm *shm, uint64_t queue)
{
    struct board_visit v = board_shard_enter(shm, queue % BOARD_SHARDS);
    const struct board_shard *s = v.shard;
    if ((s->free_entry == 0 && s->fresh_entries == v.entry_cap) ||
        (s->free_list == 0 && s->fresh_lists == v.list_cap))
        shard_sweep(&v);
    return v;
}
