/* Push fusion. Items gather by partition while its previous segment is being committed, and one
 * transaction takes the waiting segments of many partitions. So batches grow with the load. An idle
 * lane flushes at the end of the round in which the first item came. */
#include "worker/append/push_fusion.h"

#include "shm/turn.h"

#include <stdlib.h>

enum {
    CONTESTED_MS = 100, /* see push_fusion_contested() */
    GAPS_MS = 1000,     /* see push_fusion_expects_gaps() */
    EXPIRY_CHECK_MS = 250,
    TURN_YIELD_MS = 1, /* for the next worker to take its turn */
};

struct push_partition_key {
    struct slice queue, partition;
};

static bool push_partition_equal(const struct table_node *node, const void *key)
{
    const struct push_partition *p = TABLE_OWNER(node, const struct push_partition, node);
    const struct push_partition_key *k = key;
    return slice_equal(p->queue, k->queue) && slice_equal(p->partition, k->partition);
}

static struct push_partition *push_partition_get(struct push_fusion *fusion, struct slice queue,
                                                 struct slice partition)
{
    struct push_partition_key key = {queue, partition};
    uint64_t hash = table_hash(queue, partition);
    struct table_node *node = table_find(&fusion->partitions, hash, &key);
    if (node != NULL)
        return TABLE_OWNER(node, struct push_partition, node);
    struct push_partition *p = mem_zalloc(sizeof *p + queue.n + partition.n);
    memcpy(p->names, queue.p, queue.n);
    memcpy(p->names + queue.n, partition.p, partition.n);
    p->queue = (struct slice){p->names, queue.n};
    p->partition = (struct slice){p->names + queue.n, partition.n};
    TAILQ_INIT(&p->waiting);
    table_insert(&fusion->partitions, &p->node, hash);
    return p;
}

void push_segment_free(struct push_segment *s)
{
    free(s->items);
    table_free(&s->ids);
    free(s);
}

static uint64_t push_item_id_bits(const struct push_item *item)
{
    uint64_t bits;
    memcpy(&bits, item->message.hash.bytes, sizeof bits);
    return bits;
}

/* Compares 64 bits; a false match only starts a new segment. The ids are entered only now, because
 * most segments are never asked. */
static bool push_segment_has(struct push_segment *s, const struct push_item *item)
{
    while (s->ids.count < s->count) {
        struct push_item *next = s->items[s->ids.count];
        table_insert(&s->ids, &next->in_segment, push_item_id_bits(next));
    }
    return table_find(&s->ids, push_item_id_bits(item), NULL) != NULL;
}

/* Whether the group may join the segment. An id that another request has already put there may
 * not: whether it is a duplicate depends on the queue's window, which only SQL knows, so it goes
 * into the next segment, which is probed after this one is committed. */
static bool push_segment_admits(struct push_segment *s, const struct push_group *group)
{
    if (s->closed || s->bytes >= SEGMENT_FUSE_BYTES ||
        s->limited != group->items[0]->request->limited ||
        group->items[0]->request->deadline_ms > s->deadline_ms + PATIENCE_SPREAD_MS)
        return false;
    for (size_t i = 0; i < group->count; i++)
        if (push_segment_has(s, group->items[i]))
            return false;
    return true;
}

static void push_partition_ready(struct push_fusion *fusion, struct push_partition *p)
{
    if (p->in_flight || p->is_ready || TAILQ_EMPTY(&p->waiting))
        return;
    p->is_ready = true;
    /* One request for thousands of partitions must not make all others wait for its end. */
    if (TAILQ_FIRST(&p->waiting)->items[0]->request->count > FLUSH_MAX_SEGMENTS) {
        TAILQ_INSERT_TAIL(&fusion->ready, p, link);
    } else {
        if (fusion->last_small == NULL)
            TAILQ_INSERT_HEAD(&fusion->ready, p, link);
        else
            TAILQ_INSERT_AFTER(&fusion->ready, fusion->last_small, p, link);
        fusion->last_small = p;
    }
    loop_task_queue(fusion->w->loop, &fusion->fire_task);
    if (!loop_timer_armed(&fusion->expiry_timer))
        loop_timer_set(fusion->w->loop, &fusion->expiry_timer,
                       loop_now_ms(fusion->w->loop) + EXPIRY_CHECK_MS);
}

static void push_partition_unready(struct push_fusion *fusion, struct push_partition *p)
{
    if (fusion->last_small == p)
        fusion->last_small = TAILQ_PREV(p, push_partitions, link);
    TAILQ_REMOVE(&fusion->ready, p, link);
    p->is_ready = false;
}

static void fusion_add_part(struct worker *w, const struct push_group *group)
{
    struct push_fusion *fusion = w->push;
    struct push_partition *p = push_partition_get(fusion, group->queue, group->partition);
    const struct push_call *request = group->items[0]->request;
    struct push_segment *s = TAILQ_LAST(&p->waiting, push_segments);
    if (s == NULL || !push_segment_admits(s, group)) {
        s = mem_alloc(sizeof *s);
        *s = (struct push_segment){.partition = p,
                                   .limited = request->limited,
                                   .since_ms = loop_now_ms(w->loop),
                                   .deadline_ms = request->deadline_ms};
        TAILQ_INSERT_TAIL(&p->waiting, s, link);
    }
    for (size_t i = 0; i < group->count; i++) {
        s->items = mem_grow(s->items, s->count, sizeof *s->items);
        s->items[s->count++] = group->items[i];
    }
    if (group->items[0] == request->items)
        pacer_arrived(&fusion->pacer, 1);
    s->bytes += group->bytes;
    fusion->waiting_bytes += group->bytes;
    push_partition_ready(fusion, p);
}

/* A large group is split, because a pop reads a whole segment even for one message. */
void push_fusion_add(struct worker *w, const struct push_group *group)
{
    struct push_group part = {
        .queue = group->queue, .partition = group->partition, .items = group->items};
    for (size_t i = 0; i < group->count; i++) {
        part.count++;
        part.bytes += store_message_bytes(&group->items[i]->message);
        if (part.bytes < SEGMENT_FUSE_BYTES && i + 1 < group->count)
            continue;
        fusion_add_part(w, &part);
        part.items += part.count;
        part.count = part.bytes = 0;
    }
}

/* Frees the partition if it has no segment waiting or in flight. */
static void push_partition_done(struct push_fusion *fusion, struct push_partition *p)
{
    if (p->in_flight || !TAILQ_EMPTY(&p->waiting))
        return;
    if (p->is_ready)
        push_partition_unready(fusion, p);
    table_remove(&fusion->partitions, &p->node);
    free(p);
}

void push_turn_end(struct worker *w, struct push_partition *p)
{
    uint64_t others = turn_end(w->shm, p->node.hash, &w->slot);
    p->in_flight = false;
    p->yields_ms = others != 0 ? loop_now_ms(w->loop) + TURN_YIELD_MS : 0;
    w->push->waiting_slots |= others;
}

void push_segment_landed(struct worker *w, struct push_segment *s)
{
    struct push_partition *p = s->partition;
    s->partition = NULL;
    push_turn_end(w, p);
    push_partition_ready(w->push, p);
    push_partition_done(w->push, p);
}

void push_segment_again(struct worker *w, struct push_segment *s)
{
    struct push_partition *p = s->partition;
    s->closed = true;
    push_turn_end(w, p);
    TAILQ_INSERT_HEAD(&p->waiting, s, link);
    w->push->waiting_bytes += s->bytes;
    push_partition_ready(w->push, p);
}

void push_fusion_contested(struct worker *w)
{
    w->push->contested_until_ms = loop_now_ms(w->loop) + CONTESTED_MS;
    pacer_shared(&w->push->pacer);
}

bool push_fusion_expects_gaps(const struct worker *w)
{
    return loop_now_ms(w->loop) < w->push->contested_until_ms + GAPS_MS;
}

struct store_segment push_segment_view(const struct push_segment *s)
{
    return (struct store_segment){.queue = s->partition->queue,
                                  .partition = s->partition->partition,
                                  .list = s->items,
                                  .count = s->count,
                                  .message = push_items_message,
                                  .vouch = s->vouch};
}

struct push_segment *push_partition_take(struct push_fusion *fusion, struct push_partition *p)
{
    struct push_segment *s = TAILQ_FIRST(&p->waiting);
    TAILQ_REMOVE(&p->waiting, s, link);
    push_partition_unready(fusion, p);
    p->in_flight = true;
    p->blocked_ms = 0;
    fusion->waiting_bytes -= s->bytes;
    return s;
}

bool push_outage(const struct worker *w, uint64_t since_ms)
{
    return pg_lane_down_for(w->push_lane, w->settings.push_spool_after_ms) &&
           loop_now_ms(w->loop) >= since_ms + (uint64_t)w->settings.push_spool_after_ms;
}

/* Spools the waiting segments during an outage, and those that got no connection before their
 * deadline. They are certainly not stored. */
static void push_expire(struct loop_timer *timer)
{
    struct push_fusion *fusion = TABLE_OWNER(timer, struct push_fusion, expiry_timer);
    uint64_t now = loop_now_ms(fusion->w->loop);
    struct push_partition *p, *next;
    for (p = TAILQ_FIRST(&fusion->ready); p != NULL; p = next) {
        next = TAILQ_NEXT(p, link);
        struct push_segment *s = TAILQ_FIRST(&p->waiting);
        /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): TAILQ_REMOVE unlinks through tqe_prev */
        if (s->deadline_ms > now && !push_outage(fusion->w, s->since_ms))
            continue;
        TAILQ_REMOVE(&p->waiting, s, link);
        fusion->waiting_bytes -= s->bytes;
        push_spool_segment(fusion->w, s);
        push_segment_free(s);
        push_partition_done(fusion, p);
        next = TAILQ_FIRST(&fusion->ready);
    }
    if (!TAILQ_EMPTY(&fusion->ready))
        loop_timer_set(fusion->w->loop, timer, now + EXPIRY_CHECK_MS);
}

void push_fusion_start(struct worker *w)
{
    struct push_fusion *fusion = mem_zalloc(sizeof *fusion);
    fusion->w = w;
    fusion->partitions.equal = push_partition_equal;
    TAILQ_INIT(&fusion->ready);
    pacer_init(&fusion->pacer, w->loop, &fusion->fire_task);
    fusion->expiry_timer.fire = push_expire;
    w->push = fusion;
}

/* Empties the segment. Returns the request of its last item, which may have ended. */
static const struct push_call *divert_items(struct worker *w, struct push_segment *s, bool spools)
{
    const struct push_call *last = s->items[s->count - 1]->request;
    for (size_t i = 0; spools && i < s->count; i++)
        push_spool_add(w, s->items[i]);
    if (!spools)
        push_items_settle(s->items, s->count, (struct push_verdict){.status = PUSH_PENDING});
    s->count = 0;
    return last;
}

/* Spools the items, or turns them back. A large request continues in the next segments. Those are
 * diverted too, to keep its order. */
static void divert_segment(struct worker *w, struct push_segment *s, bool spools)
{
    struct push_segments *waiting = &s->partition->waiting;
    const struct push_call *last = divert_items(w, s, spools);
    struct push_segment *next;
    /* NOLINTNEXTLINE(clang-analyzer-unix.Malloc): TAILQ_REMOVE unlinks through tqe_prev */
    while ((next = TAILQ_FIRST(waiting)) != NULL && next->items[0]->request == last) {
        TAILQ_REMOVE(waiting, next, link);
        w->push->waiting_bytes -= next->bytes;
        last = divert_items(w, next, spools);
        push_segment_free(next);
    }
}

void push_spool_segment(struct worker *w, struct push_segment *s)
{
    divert_segment(w, s, !s->limited);
}

void push_segment_decline(struct worker *w, struct push_segment *s)
{
    divert_segment(w, s, false);
    push_segment_landed(w, s);
    push_segment_free(s);
    loop_task_queue(w->loop, &w->push->fire_task); /* which wakes the workers that want the turn */
}
