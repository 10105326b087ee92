/* Long polls wait in lists. Wake-ups reach the first poll of a list, and the next one runs when it
 * leaves. Every poll runs once more at its deadline. */
#include "worker/wait/long_poll.h"

#include "fcgi/request_input.h"
#include "shm/fifo.h"
#include "worker/access/block_guard.h"
#include "worker/admission/admission.h"
#include "worker/core/decline.h"
#include "worker/wait/waiters.h"

struct poll_watch {
    struct waiter waiter;
    struct fair_list *list;
};

/* The polls with one key; never empty. */
struct poll_list {
    struct fair_list list;
    size_t watch_count;
    struct poll_watch watches[];
};

static void poll_wake(struct long_poll *poll);

static void list_wake(struct waiter *waiter, uint64_t, uint64_t partition, uint64_t group)
{
    struct long_poll *first =
        FAIR_FIRST(TABLE_OWNER(waiter, struct poll_watch, waiter)->list, struct long_poll);
    /* The end of a group's lease concerns only pops. */
    if (group == 0 && (first->partition == 0 || wake_covers(partition, first->partition)))
        poll_wake(first);
}

static struct fair_list *list_open(struct worker *w, uint64_t key, const uint64_t *queues,
                                   size_t count)
{
    struct poll_list *polls = (struct poll_list *)fair_open(
        &w->long_polls, key, sizeof *polls + count * sizeof *polls->watches);
    for (size_t i = 0; i < count && polls->list.length == 0; i++) {
        if (i > 0 && queues[i] == queues[i - 1])
            continue;
        struct poll_watch *watch = &polls->watches[polls->watch_count++];
        *watch = (struct poll_watch){.waiter.wake = list_wake, .list = &polls->list};
        waiter_add(w, &watch->waiter, queues[i]);
    }
    return &polls->list;
}

static void list_close(struct worker *w, struct fair_list *list)
{
    struct poll_list *polls = (struct poll_list *)list;
    for (size_t i = 0; i < polls->watch_count; i++)
        waiter_remove(w, &polls->watches[i].waiter);
    fair_close(&w->long_polls, list);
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
    struct fair_list *list = poll->entry.list;
    if (list == NULL)
        return;
    bool was_first = FAIR_FIRST(list, struct long_poll) == poll;
    loop_timer_cancel(w->loop, &poll->timer);
    atomic_fetch_sub(&w->slot.counters->pop_parked, 1);
    fair_remove(&poll->entry);
    poll->entry.list = NULL;
    if (list->length == 0)
        list_close(w, list);
    else if (was_first)
        poll_wake(FAIR_FIRST(list, struct long_poll));
}

static void poll_gone(struct request *r)
{
    poll_leave(request_state(r));
}

static void poll_park(struct long_poll *poll, uint64_t until_ms)
{
    poll->running = false;
    poll_schedule(poll, until_ms);
    request_set_waiting(poll->call.r, true);
    admission_rest(poll->call.r);
    request_park(poll->call.r, poll_gone);
}

static int poll_render(struct admin_call *call, const PGresult *result, struct buf *body)
{
    struct long_poll *poll = TABLE_OWNER(call, struct long_poll, call);
    poll->again_ms = LONG_POLL_FALLBACK_MS;
    poll->ran_ms = loop_now_ms(call->w->loop);
    int status = poll->render(poll, result, body);
    if (status == LONG_POLL_NEXT) {
        admin_call_start(call);
        return 0;
    }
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
    bool is_drained = request_head(poll->call.r)->received_us / 1000 < w->drain.polls_ended_ms;
    poll->last = w->stopping || is_drained || loop_now_ms(w->loop) >= poll->until_ms;
    poll->call.pg.job.deadline_ms = worker_deadline_ms(w);
    admin_call_start(&poll->call);
}

static void poll_resumed(struct request *r)
{
    struct long_poll *poll = request_state(r);
    request_unpark(r);
    enum block block = block_guard_judge(poll->call.w, r, true);
    if (block != BLOCK_NONE) {
        poll_leave(poll);
        block_guard_answer(r, block);
        return;
    }
    /* It has found nothing so far, and even its empty answer needs the database. */
    if (decline_is_due(poll->call.w, r)) {
        poll_leave(poll);
        decline_answer(poll->call.w, r);
        return;
    }
    poll_submit(poll);
}

/* One push can wake thousands of polls, so they take turns with other work. */
static void poll_due(struct loop_timer *timer)
{
    struct long_poll *poll = TABLE_OWNER(timer, struct long_poll, timer);
    poll->running = true;
    request_set_waiting(poll->call.r, false);
    admission_resume(poll->call.r, poll_resumed);
}

void long_poll_run(struct long_poll *poll, int64_t wait_ms, const uint64_t *queues, size_t count)
{
    struct worker *w = poll->call.w;
    if (!request_input_accept(poll->call.r) || (wait_ms > 0 && !admission_poll(poll->call.r)))
        return;
    size_t bytes = count * (sizeof(struct poll_watch) + sizeof(struct fair_list));
    if (wait_ms > 0 && !admission_keep(poll->call.r, bytes)) {
        admission_refuse(poll->call.r);
        return;
    }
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
        fair_append(list_open(w, poll->key, queues, count), &poll->entry);
    }
    if (poll->entry.list == NULL || FAIR_FIRST(poll->entry.list, struct long_poll) == poll)
        poll_submit(poll);
    else
        poll_park(poll, poll->until_ms);
}

void long_polls_end_blocked(struct worker *w)
{
    struct fair_list *list = FAIR_FIRST_LIST(&w->long_polls, struct fair_list);
    for (; list != NULL; list = FAIR_NEXT_LIST(list, struct fair_list)) {
        struct long_poll *poll = FAIR_FIRST(list, struct long_poll);
        for (; poll != NULL; poll = FAIR_NEXT(poll, struct long_poll))
            if (!poll->running && block_guard_judge(w, poll->call.r, true) != BLOCK_NONE)
                poll_schedule(poll, loop_now_ms(w->loop));
    }
}
