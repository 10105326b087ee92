/* Gathers waiting requests into batches, starts them, and takes back those that stored nothing. */
#include "worker/batch/batcher.h"

#include "pg/retry.h"

#include <stdlib.h>

enum {
    BULK_BYTES = 4 * 1024 * 1024, /* a bulk batch this large takes no further member */
    /* For other batches. */
    BATCH_MAX_MARKS = 1024,
    MEMBER_MAX_MARKS = 256,
    MEMBER_MAX_BYTES = 128 * 1024,
    KEYED_MAX_RUNNING = 2, /* statements */
    TICK_MS = 10,          /* while a key has a list */
};

/* What the members of a batch use so far. */
struct batch_load {
    uint64_t *cells;   /* its marks, by open addressing; 0 = free. In the batch's arena. */
    size_t cell_count; /* a power of two */
    size_t mark_count, kv_count, bytes;
    bool full;
};

static struct loop *batcher_loop(const struct batcher *batcher)
{
    return batcher->pacer.loop;
}

static struct batch_list *list_of(const struct batch_member *m)
{
    return (struct batch_list *)m->entry.list;
}

/* A member behind a held one is held too, or later members could pass that one for ever. */
static void list_append(struct fair_list *list, struct batch_member *m)
{
    const struct batch_member *last = FAIR_LAST(list, struct batch_member);
    m->held |= last != NULL && last->held;
    fair_append(list, &m->entry);
}

bool batch_list_is_ready(const struct batch_list *list, uint64_t now_ms)
{
    return list->list.length > 0 && !list->busy && now_ms >= list->resume_ms;
}

void batch_list_tried(struct batch_list *list, bool blocked, uint64_t now_ms)
{
    if (!blocked)
        list->blocked_ms = list->tries = 0;
    else if (list->blocked_ms == 0)
        list->blocked_ms = now_ms;
}

static uint64_t *load_cell(struct batch_load *load, uint64_t mark)
{
    size_t mask = load->cell_count - 1, at = (mark >> 1) & mask;
    while (load->cells[at] != 0 && load->cells[at] != (mark | 1))
        at = (at + 1) & mask;
    return &load->cells[at];
}

static void load_reserve(struct batch_load *load, struct arena *arena, size_t marks)
{
    const struct batch_load old = *load;
    if (2 * marks < old.cell_count)
        return;
    for (load->cell_count = 256; load->cell_count < 4 * marks;)
        load->cell_count *= 2;
    load->cells = arena_zarray(arena, load->cell_count, sizeof *load->cells);
    for (size_t i = 0; i < old.cell_count; i++)
        if (old.cells[i] != 0)
            *load_cell(load, old.cells[i]) = old.cells[i];
}

/* False if the member does not fit, or has a mark in common with an earlier one. */
static bool load_add(struct batch *batch, struct batch_load *load, const struct batch_member *m)
{
    size_t marks = load->mark_count + m->mark_count;
    load->full = (marks > BATCH_MAX_MARKS && !batch->owner->bulk) ||
                 load->kv_count + m->kv_count > batch->owner->max_kv_count;
    if (load->full)
        return false;
    load_reserve(load, &batch->arena, marks);
    for (size_t i = 0; i < m->mark_count; i++)
        if (*load_cell(load, m->marks[i]) != 0)
            return false;
    for (size_t i = 0; i < m->mark_count; i++)
        *load_cell(load, m->marks[i]) = m->marks[i] | 1;
    load->mark_count = marks;
    load->kv_count += m->kv_count;
    load->bytes += m->bytes;
    return true;
}

static bool batch_join(struct batch *batch, struct batch_load *load, struct batch_member *m)
{
    /* A member whose client has left runs alone, which ends it. */
    bool alone = m->alone || m->call->job.withdrawn || list_of(m)->blocked_ms != 0;
    if (batch->count > 0 &&
        (alone || !slice_equal(m->call->job.scope, batch->members[0]->call->job.scope)))
        return false;
    if (!alone && !load_add(batch, load, m))
        return false;
    fair_remove(&m->entry);
    batch->members[batch->count++] = m;
    load->full = alone || batch->count == BATCH_MAX_MEMBERS ||
                 (batch->owner->bulk && load->bytes >= BULK_BYTES);
    return true;
}

/* Nothing is taken unless the oldest member joins, so that it cannot be passed for ever. */
static void batch_take(struct batch *batch, struct batch_load *load, struct batch_list *list)
{
    size_t before = batch->count;
    struct batch_member *m = FAIR_FIRST(&list->list, struct batch_member), *next;
    for (; m != NULL && !load->full; m = next) {
        next = FAIR_NEXT(m, struct batch_member);
        if (!m->held && !batch_join(batch, load, m) && batch->count == before)
            return;
    }
    if (batch->count > before)
        batch->lists[batch->list_count++] = list;
}

/* NULL if nothing can start. */
static struct batch *batch_gather(struct batcher *batcher)
{
    uint64_t now = loop_now_ms(batcher_loop(batcher));
    struct batch *batch = NULL;
    struct batch_load load = {0};
    struct batch_list *list = FAIR_FIRST_LIST(&batcher->queue, struct batch_list);
    for (; list != NULL; list = FAIR_NEXT_LIST(&list->list, struct batch_list)) {
        if (!batch_list_is_ready(list, now) || (list->blocked_ms != 0 && batcher->retry != NULL))
            continue;
        if (batch == NULL) {
            batch = mem_zalloc(sizeof *batch);
            batch->owner = batcher;
        }
        bool apart = now < list->apart_until_ms;
        if (apart && batch->count > 0)
            continue;
        batch_take(batch, &load, list);
        if (load.full || (apart && batch->count > 0))
            break;
    }
    if (batch != NULL && batch->count > 0)
        return batch;
    free(batch); /* its arena is unused */
    return NULL;
}

static void batch_start(struct batch *batch)
{
    struct batcher *batcher = batch->owner;
    struct batch_member *first = batch->members[0];
    for (size_t i = 0; i < batch->list_count && first->key != 0; i++) {
        batch->lists[i]->busy = true;
        fair_yield(&batcher->queue, &batch->lists[i]->list);
    }
    if (batch->lists[0]->blocked_ms != 0)
        batcher->retry = batch;
    /* Only the latest holds back the next: an earlier one may wait for a lock for long. */
    if (batcher->latest != NULL)
        pacer_ended(&batcher->pacer);
    pacer_started(&batcher->pacer);
    batcher->latest = batch;
    batcher->running += first->key != 0;
    if (batch->count == 1 && batcher->run_alone != NULL) {
        first->single = batch;
        batcher->run_alone(first);
    } else {
        batcher->run(batch);
    }
}

/* Members with a mark in common need a statement each. Admission must see that work coming. */
static void batcher_foresee(struct batcher *batcher, const struct batch_member *m)
{
    for (size_t i = 0; i < m->mark_count; i++) {
        uint16_t count = ++batcher->mark_counts[m->marks[i] % BATCH_MARK_COUNTS];
        if (count > batcher->most_marked)
            batcher->most_marked = count;
    }
    pg_lane_expect(m->call->lane, batcher->most_marked > 0 ? batcher->most_marked - 1u : 0);
}

static void batcher_run(struct loop_task *task)
{
    struct batcher *batcher = TABLE_OWNER(task, struct batcher, task);
    if ((batcher->prepare != NULL && !batcher->prepare(batcher)) || !pacer_is_due(&batcher->pacer))
        return;
    struct batch *batch;
    while (batcher->running < KEYED_MAX_RUNNING && (batch = batch_gather(batcher)) != NULL) {
        if (batcher->most_marked > 0) { /* the lane is about to count them itself */
            memset(batcher->mark_counts, 0, sizeof batcher->mark_counts);
            batcher->most_marked = 0;
            pg_lane_expect(batch->members[0]->call->lane, 0);
        }
        batch_start(batch);
    }
}

static void batcher_tick(struct loop_timer *timer)
{
    struct batcher *batcher = TABLE_OWNER(timer, struct batcher, tick);
    uint64_t now = loop_now_ms(batcher_loop(batcher));
    struct batch_list *list = FAIR_FIRST_LIST(&batcher->queue, struct batch_list), *next;
    for (; list != NULL; list = next) {
        batcher->expire(batcher, list);
        next = FAIR_NEXT_LIST(&list->list, struct batch_list);
        if (list->list.length == 0 && !list->busy && now >= list->apart_until_ms &&
            now >= list->resume_ms)
            fair_close(&batcher->queue, &list->list);
    }
    if (batcher->queue.by_key.count > 0)
        loop_timer_set(batcher_loop(batcher), timer, now + TICK_MS);
    batcher_wake(batcher);
}

void batcher_wake(struct batcher *batcher)
{
    loop_task_queue(batcher_loop(batcher), &batcher->task);
}

void batcher_add(struct batcher *batcher, struct worker *w, struct batch_member *m)
{
    if (batcher->task.run == NULL) {
        batcher->task.run = batcher_run;
        batcher->tick.fire = batcher_tick;
        pacer_init(&batcher->pacer, w->loop, &batcher->task);
    }
    bool large = m->bytes > MEMBER_MAX_BYTES || m->mark_count > MEMBER_MAX_MARKS;
    m->alone |= (large && !batcher->bulk) || m->kv_count > batcher->max_kv_count;
    if (m->key == 0 && m->alone) {
        batcher->run_alone(m);
        return;
    }
    list_append(fair_open(&batcher->queue, m->key, sizeof(struct batch_list)), m);
    m->held |= loop_now_ms(w->loop) < list_of(m)->apart_until_ms;
    if (m->key == 0)
        batcher_foresee(batcher, m);
    else if (!loop_timer_armed(&batcher->tick))
        loop_timer_set(w->loop, &batcher->tick, loop_now_ms(w->loop) + TICK_MS);
    batcher_wake(batcher);
}

void batch_call_init(struct batch *batch, struct pg_call *call)
{
    const struct pg_call *earliest = batch->members[0]->call;
    for (size_t i = 1; i < batch->count; i++)
        if (batch->members[i]->call->job.deadline_ms < earliest->job.deadline_ms)
            earliest = batch->members[i]->call;
    pg_call_init(call, batcher_loop(batch->owner), earliest->lane, earliest->job.deadline_ms);
    call->once = earliest->once;
    call->job.scope = earliest->job.scope;
    call->job.impatient = true;
    batch->call = call;
    for (size_t i = 0; i < batch->count; i++)
        batch->members[i]->call->merged = call;
}

void batch_drop(struct batch *batch, size_t index)
{
    batch->members[index]->call->merged = NULL;
    batch->count--;
    memmove(&batch->members[index], &batch->members[index + 1],
            (batch->count - index) * sizeof(struct batch_member *));
}

const struct batch_member *batch_member_of_kv(const struct batch *batch, size_t index)
{
    for (size_t i = 0; i < batch->count; i++) {
        if (index < batch->members[i]->kv_count)
            return batch->members[i];
        index -= batch->members[i]->kv_count;
    }
    return NULL;
}

bool batch_is_blocked(const struct pg_call *call, const struct pg_outcome *outcome)
{
    if (call->unsettled || call->job.withdrawn || pg_outcome_is_disk_full(outcome))
        return false;
    return outcome->status == PG_NOT_SENT || pg_outcome_may_pass(outcome);
}

/* The members keep their places at the heads of their lists. */
static void batch_put_back(struct batch *batch, enum batch_end end,
                           const struct batch_member *culprit)
{
    uint64_t now = loop_now_ms(batcher_loop(batch->owner));
    bool refused = end == BATCH_SPLIT && !batch->call->job.withdrawn; /* else it was never tried */
    for (size_t i = batch->count; i-- > 0;) {
        struct batch_member *m = batch->members[i];
        m->call->merged = NULL;
        m->alone |= refused && (culprit == NULL || m == culprit || m->split);
        m->split |= refused;
        m->held = now < list_of(m)->apart_until_ms;
        if (end == BATCH_BLOCKED && batch->count == 1) {
            /* It may wait for something of its own, so the others are tried first. */
            m->alone = true;
            list_of(m)->resume_ms = now + pg_retry_ms(&list_of(m)->tries);
            list_append(m->entry.list, m);
        } else {
            fair_prepend(m->entry.list, &m->entry);
        }
    }
}

void batch_end(struct batch *batch, enum batch_end end, const struct batch_member *culprit)
{
    struct batcher *batcher = batch->owner;
    if (end != BATCH_DONE)
        batch_put_back(batch, end, culprit);
    for (size_t i = 0; i < batch->list_count; i++) {
        struct batch_list *list = batch->lists[i];
        struct batch_member *m = FAIR_FIRST(&list->list, struct batch_member);
        for (; m != NULL && end == BATCH_HELD; m = FAIR_NEXT(m, struct batch_member))
            m->held = true;
        batcher->running -= i == 0 && list->busy;
        list->busy = false;
        batch_list_tried(list, end == BATCH_BLOCKED, loop_now_ms(batcher_loop(batcher)));
    }
    if (batcher->retry == batch)
        batcher->retry = NULL;
    if (batcher->latest == batch) {
        batcher->latest = NULL;
        pacer_ended(&batcher->pacer);
    }
    batcher_wake(batcher);
    arena_free(&batch->arena);
    free(batch);
}

bool batch_member_end(struct batch_member *member, enum batch_end end)
{
    struct batch *batch = member->single;
    member->single = NULL;
    if (batch != NULL)
        batch_end(batch, end, NULL);
    return batch != NULL;
}
