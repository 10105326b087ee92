/* Long polls wait in lines. Wake-ups reach the first poll of a line, and the next one runs when it
 * leaves. Every poll runs once more at its deadline. */
#include "worker/wait/long_poll.h"

#include "shm/fifo.h"
#include "worker/admission/admission.h"
#include "worker/wait/waiters.h"

#include <stdlib.h>

struct poll_watch {
    struct waiter waiter;
    struct poll_line *line;
};

struct poll_line {
    struct table_node node;
    TAILQ_HEAD(, long_poll) polls; /* never empty */
    size_t watch_count;
    struct poll_watch watches[];
};

static void poll_wake(struct long_poll *poll);

static void line_wake(struct waiter *waiter, uint64_t partition, uint64_t group)
{
    struct long_poll *first =
        TAILQ_FIRST(&TABLE_OWNER(waiter, struct poll_watch, waiter)->line->polls);
    /* The end of a group's lease concerns only pops. */
    if (group == 0 && (first->partition == 0 || wake_covers(partition, first->partition)))
        poll_wake(first);
}

static struct poll_line *line_get(struct worker *w, uint64_t key, const uint64_t *queues,
                                  size_t count)
{
    struct table_node *node = table_find(&w->poll_lines, key, NULL);
    if (node != NULL)
        return TABLE_OWNER(node, struct poll_line, node);
    struct poll_line *line = mem_zalloc(sizeof *line + count * sizeof *line->watches);
    TAILQ_INIT(&line->polls);
    table_insert(&w->poll_lines, &line->node, key);
    for (size_t i = 0; i < count; i++) {
        if (i > 0 && queues[i] == queues[i - 1])
            continue;
        struct poll_watch *watch = &line->watches[line->watch_count++];
        *watch = (struct poll_watch){.waiter.wake = line_wake, .line = line};
        waiter_add(w, &watch->waiter, queues[i]);
    }
    return line;
}

static void line_free(struct worker *w, struct poll_line *line)
{
    for (size_t i = 0; i < line->watch_count; i++)
        waiter_remove(w, &line->watches[i].waiter);
    table_remove(&w->poll_lines, &line->node);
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
    poll->line = NULL;
    bool was_first = TAILQ_FIRST(&line->polls) == poll;
    loop_timer_cancel(w->loop, &poll->timer);
    atomic_fetch_sub(&w->slot.counters->pop_parked, 1);
    TAILQ_REMOVE(&line->polls, poll, link);
    if (TAILQ_EMPTY(&line->polls))
        line_free(w, line);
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
    admission_rest(poll->call.r);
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
    if (status != LONG_POLL_RESTART)
        return status;
    poll->restart(poll);
    return 0;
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

static void poll_resumed(struct request *r)
{
    request_unpark(r);
    poll_submit(request_state(r));
}

/* One push can wake thousands of polls, so they take turns with other work. */
static void poll_due(struct loop_timer *timer)
{
    struct long_poll *poll = TABLE_OWNER(timer, struct long_poll, timer);
    poll->running = true;
    admission_resume(poll->call.r, poll_resumed);
}

void long_poll_run(struct long_poll *poll, int64_t wait_ms, const uint64_t *queues, size_t count)
{
    struct worker *w = poll->call.w;
    if (wait_ms > 0 && !admission_poll(poll->call.r))
        return;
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
        poll->line = line_get(w, poll->key, queues, count);
        TAILQ_INSERT_TAIL(&poll->line->polls, poll, link);
    }
    if (poll->line == NULL || TAILQ_FIRST(&poll->line->polls) == poll)
        poll_submit(poll);
    else
        poll_park(poll, poll->until_ms);
}
