/* Long polls wait in lines. Wake-ups reach the first poll of a line, and the next one runs when it
 * leaves. Every poll runs once more at its deadline. */
#include "worker/core/long_poll.h"

#include <stdlib.h>

enum { WATCH_BUCKETS = 1024 };

struct poll_watch {
    LIST_ENTRY(poll_watch) link;
    struct poll_line *line;
    uint64_t queue;
};

struct poll_line {
    struct table_node node;
    TAILQ_HEAD(, long_poll) polls; /* never empty */
    size_t watch_count;
    struct poll_watch watches[];
};

struct long_polls {
    struct table lines;
    LIST_HEAD(, poll_watch) watches[WATCH_BUCKETS];
};

static bool line_has_key(const struct table_node *node, const void *key)
{
    return node->hash == *(const uint64_t *)key;
}

void long_polls_start(struct worker *w)
{
    w->long_polls = mem_zalloc(sizeof *w->long_polls);
    w->long_polls->lines.equal = line_has_key;
}

static struct poll_line *line_get(struct long_polls *all, uint64_t key, const uint64_t *queues,
                                  size_t count)
{
    struct table_node *node = table_find(&all->lines, key, &key);
    if (node != NULL)
        return TABLE_OWNER(node, struct poll_line, node);
    struct poll_line *line = mem_zalloc(sizeof *line + count * sizeof *line->watches);
    TAILQ_INIT(&line->polls);
    table_insert(&all->lines, &line->node, key);
    for (size_t i = 0; i < count; i++) {
        if (i > 0 && queues[i] == queues[i - 1])
            continue;
        struct poll_watch *watch = &line->watches[line->watch_count++];
        *watch = (struct poll_watch){.line = line, .queue = queues[i]};
        LIST_INSERT_HEAD(&all->watches[watch->queue % WATCH_BUCKETS], watch, link);
    }
    return line;
}

static void line_free(struct long_polls *all, struct poll_line *line)
{
    for (size_t i = 0; i < line->watch_count; i++)
        LIST_REMOVE(&line->watches[i], link);
    table_remove(&all->lines, &line->node);
    free(line);
}

static void poll_schedule(struct long_poll *poll, uint64_t at_ms)
{
    loop_timer_set(poll->call.w->loop, &poll->timer,
                   at_ms < poll->until_ms ? at_ms : poll->until_ms);
}

static void poll_wake(struct long_poll *poll)
{
    poll->woken = true;
    if (!poll->running)
        poll_schedule(poll, poll->ran_ms + poll->gap_ms);
}

static void poll_leave(struct long_poll *poll)
{
    struct worker *w = poll->call.w;
    struct poll_line *line = poll->line;
    if (line == NULL)
        return;
    bool was_first = TAILQ_FIRST(&line->polls) == poll;
    loop_timer_cancel(w->loop, &poll->timer);
    atomic_fetch_sub(&w->slot.counters->pop_parked, 1);
    TAILQ_REMOVE(&line->polls, poll, link);
    if (TAILQ_EMPTY(&line->polls))
        line_free(w->long_polls, line);
    else if (was_first)
        poll_wake(TAILQ_FIRST(&line->polls));
}

static void poll_gone(struct request *r)
{
    poll_leave(request_state(r));
}

static void poll_park(struct long_poll *poll, uint64_t until_ms)
{
    poll->running = false;
    poll_schedule(poll, until_ms);
    request_park(poll->call.r, poll_gone);
}

static int poll_render(struct admin_call *call, const PGresult *result, struct buf *body)
{
    struct long_poll *poll = TABLE_OWNER(call, struct long_poll, call);
    poll->again_ms = LONG_POLL_FALLBACK_MS;
    poll->ran_ms = loop_now_ms(call->w->loop);
    int status = poll->render(poll, result, body);
    if (status != 0)
        poll_leave(poll);
    else
        poll_park(poll, poll->ran_ms + (poll->woken ? poll->gap_ms : poll->again_ms));
    return status;
}

static void poll_fail(struct admin_call *call, const struct pg_outcome *outcome)
{
    poll_leave(TABLE_OWNER(call, struct long_poll, call));
    admin_call_fail(call, outcome);
}

static void poll_submit(struct long_poll *poll)
{
    struct worker *w = poll->call.w;
    poll->running = true;
    poll->woken = false;
    poll->last = w->stopping || loop_now_ms(w->loop) >= poll->until_ms;
    poll->call.pg.job.deadline_ms = worker_deadline_ms(w);
    admin_call_start(&poll->call);
}

static void poll_due(struct loop_timer *timer)
{
    struct long_poll *poll = TABLE_OWNER(timer, struct long_poll, timer);
    request_unpark(poll->call.r);
    poll_submit(poll);
}

void long_poll_run(struct long_poll *poll, int64_t wait_ms, const uint64_t *queues, size_t count)
{
    struct worker *w = poll->call.w;
    poll->call.render = poll_render;
    poll->call.fail = poll_fail;
    poll->timer.fire = poll_due;
    poll->until_ms = loop_now_ms(w->loop) + (uint64_t)wait_ms;
    if (wait_ms > 0) {
        uintptr_t address = (uintptr_t)poll;
        if (poll->key == 0)
            poll->key = table_hash((struct slice){(const char *)&address, sizeof address},
                                   (struct slice){0});
        request_set_state(poll->call.r, poll);
        /* Counted before the first run: other processes wake only workers with parked polls. */
        atomic_fetch_add(&w->slot.counters->pop_parked, 1);
        poll->line = line_get(w->long_polls, poll->key, queues, count);
        TAILQ_INSERT_TAIL(&poll->line->polls, poll, link);
    }
    if (poll->line == NULL || TAILQ_FIRST(&poll->line->polls) == poll)
        poll_submit(poll);
    else
        poll_park(poll, poll->until_ms);
}

static void line_wake(struct poll_line *line, uint64_t partition)
{
    struct long_poll *first = TAILQ_FIRST(&line->polls);
    if (partition == 0 || first->partition == 0 || first->partition == partition)
        poll_wake(first);
}

void long_polls_wake(struct worker *w, uint64_t queue, uint64_t partition)
{
    struct long_polls *all = w->long_polls;
    if (all->lines.count == 0)
        return;
    size_t first = queue % WATCH_BUCKETS, end = queue == 0 ? WATCH_BUCKETS : first + 1;
    for (size_t i = first; i < end; i++)
        for (struct poll_watch *watch = LIST_FIRST(&all->watches[i]); watch != NULL;
             watch = LIST_NEXT(watch, link))
            if (queue == 0 || watch->queue == queue)
                line_wake(watch->line, partition);
}
