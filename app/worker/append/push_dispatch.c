/* Chooses the gathered segments that go into the next flush. */
#include "worker/append/push_steps.h"

#include "shm/turn.h"
#include "worker/append/push_flush.h"
#include "worker/append/push_limit.h"
#include "worker/wait/wake.h"

enum {
    FLUSH_FULL_BYTES = 128 * 1024,      /* waiting: larger flushes save nothing more */
    FLUSH_MAX_BYTES = 16 * 1024 * 1024, /* frames of one transaction; one segment may be larger */
    TURN_PATIENCE_MS = 50,              /* for another worker; then PostgreSQL's locks decide */
};

static bool push_segment_is_vouched(struct worker *w, struct push_segment *s)
{
    if (s->search || !w->settings.dedup_cache)
        return false;
    struct store_segment view = push_segment_view(s);
    s->vouch = store_vouch(push_store(w), &view);
    return s->vouch.from <= s->vouch.upto || dedup_vouch_is_bare(&s->vouch);
}

/* False: the segment is limited, and has to be turned back. */
static bool push_segment_kind(struct worker *w, struct push_segment *s, enum push_flush_kind *kind)
{
    if (s->limited) {
        *kind = FLUSH_LIMITED;
        return !push_limit_is_busy(w->push_limiter, s->partition->queue) &&
               push_segment_is_vouched(w, s);
    }
    *kind = push_segment_is_vouched(w, s) ? FLUSH_VOUCHED : FLUSH_SEARCH;
    return true;
}

/* Workers that push to one partition take turns. */
static bool push_turn_begin(struct push_fusion *fusion, struct push_partition *p)
{
    struct worker *w = fusion->w;
    uint64_t now = loop_now_ms(w->loop), again = now + TURN_PATIENCE_MS;
    if (now < p->yields_ms)
        again = p->yields_ms;
    else if (turn_begin(w->shm, p->node.hash, &w->slot))
        return true;
    if (p->blocked_ms == 0)
        p->blocked_ms = now;
    if (now - p->blocked_ms >= TURN_PATIENCE_MS) {
        turn_seize(w->shm, p->node.hash, &w->slot);
        return true;
    }
    if (!loop_timer_armed(&fusion->turn_timer) || fusion->turn_timer.at_ms > again)
        loop_timer_set(w->loop, &fusion->turn_timer, again);
    return false;
}

static void push_tell_waiting(struct push_fusion *fusion)
{
    if (fusion->waiting_slots != 0)
        wake_turn(fusion->w, fusion->waiting_slots);
    fusion->waiting_slots = 0;
}

/* Small pushes gather while a flush is in flight; large ones make the next one meanwhile. They too
 * gather while another host writes to the same partitions, because that host's flush is the one
 * that overlaps, and a third would mostly wait for locks. */
static bool push_may_fire(struct push_fusion *fusion)
{
    struct worker *w = fusion->w;
    bool is_full = fusion->waiting_bytes >= FLUSH_FULL_BYTES &&
                   loop_now_ms(w->loop) >= fusion->contested_until_ms;
    return (is_full && pg_lane_has_idle(w->push_lane)) ||
           pacer_may_start(&fusion->pacer, w->push_lane);
}

void push_dispatch(struct worker *w)
{
    struct push_fusion *fusion = w->push;
    struct push_flush *flushes[FLUSH_KINDS] = {0};
    struct push_partition *p = TAILQ_FIRST(&fusion->ready), *next;
    bool fits = true;
    push_tell_waiting(fusion);
    if (p == NULL || !push_may_fire(fusion))
        return;
    uint64_t deadline_ms = TAILQ_FIRST(&p->waiting)->deadline_ms;
    bool others = false;
    for (; p != NULL && fits; p = next) {
        next = TAILQ_NEXT(p, link);
        struct push_segment *s = TAILQ_FIRST(&p->waiting);
        if (s->deadline_ms > deadline_ms + PATIENCE_SPREAD_MS ||
            deadline_ms > s->deadline_ms + PATIENCE_SPREAD_MS) {
            others = true;
            continue;
        }
        if (!push_turn_begin(fusion, p))
            continue;
        enum push_flush_kind kind;
        if (!push_segment_kind(w, s, &kind)) {
            push_segment_decline(w, push_partition_take(fusion, p));
            continue;
        }
        if (flushes[kind] == NULL)
            flushes[kind] = push_flush_new(w, kind);
        struct push_flush *flush = flushes[kind];
        fits = flush->count < FLUSH_MAX_SEGMENTS &&
               (flush->count == 0 || flush->bytes + s->bytes <= FLUSH_MAX_BYTES);
        if (fits) {
            flush->bytes += s->bytes;
            flush->segments[flush->count++] = push_partition_take(fusion, p);
        } else {
            push_turn_end(w, p);
        }
    }
    for (int kind = 0; kind < FLUSH_KINDS; kind++)
        if (flushes[kind] != NULL)
            push_flush_submit(flushes[kind]);
    if (others)
        pacer_ask(&fusion->pacer);
    pg_lane_dispatch(w->push_lane);
}

void push_dispatch_soon(struct worker *w)
{
    loop_task_queue(w->loop, &w->push->fire_task);
}

static void push_turn(struct loop_timer *timer)
{
    push_dispatch(TABLE_OWNER(timer, struct push_fusion, turn_timer)->w);
}

static void push_fire(struct loop_task *task)
{
    push_dispatch(TABLE_OWNER(task, struct push_fusion, fire_task)->w);
}

void push_dispatch_lane_idle(void *owner)
{
    struct worker *w = owner;
    if (!TAILQ_EMPTY(&w->push->ready))
        loop_task_queue(w->loop, &w->push->fire_task);
}

void push_dispatch_start(struct worker *w)
{
    push_fusion_start(w);
    w->push->fire_task.run = push_fire;
    w->push->turn_timer.fire = push_turn;
}
