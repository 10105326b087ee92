/* The requests that wait for the list of blocks. They share one deadline. */
#include "worker/access/block_wait.h"

#include "worker/core/decline.h"
#include "worker/core/queue_list.h"

enum { PATIENCE_MS = 3000, CHECK_MS = 50 };

struct block_wait {
    struct worker *w;
    void (*resume)(struct request *r);
    struct buf held; /* of struct request *, oldest first */
    struct loop_timer timer;
    uint64_t until_ms; /* 0 = no request has waited since the last answer */
};

static bool wait_is_useless(const struct block_wait *wait)
{
    return decline_lacks_database(wait->w) || queue_lists_refused(wait->w) || wait->w->stopping ||
           (wait->until_ms != 0 && loop_now_ms(wait->w->loop) >= wait->until_ms);
}

static void wait_resume_all(struct block_wait *wait)
{
    struct buf held = wait->held;
    wait->held = (struct buf){0};
    loop_timer_cancel(wait->w->loop, &wait->timer);
    struct request *const *requests = (struct request *const *)(void *)held.p;
    for (size_t i = 0; i < held.n / sizeof(struct request *); i++)
        wait->resume(requests[i]);
    buf_free(&held);
}

static void wait_check(struct loop_timer *timer)
{
    struct block_wait *wait = TABLE_OWNER(timer, struct block_wait, timer);
    if (wait_is_useless(wait))
        wait_resume_all(wait);
    else
        loop_timer_set(wait->w->loop, timer, loop_now_ms(wait->w->loop) + CHECK_MS);
}

void block_wait_start(struct worker *w, void (*resume)(struct request *r))
{
    w->block_wait = mem_alloc(sizeof *w->block_wait);
    *w->block_wait = (struct block_wait){.w = w, .resume = resume, .timer.fire = wait_check};
}

bool block_wait_holds(struct worker *w, struct request *r)
{
    struct block_wait *wait = w->block_wait;
    bool can_be_blocked = w->gate != NULL || settings_have_tenants(&w->settings);
    if (!can_be_blocked || queue_lists_cover(w, r) || wait_is_useless(wait))
        return false;
    uint64_t now = loop_now_ms(w->loop);
    if (wait->until_ms == 0)
        wait->until_ms = now + PATIENCE_MS;
    if (wait->held.n == 0)
        loop_timer_set(w->loop, &wait->timer, now + CHECK_MS);
    buf_put(&wait->held, (const void *)&r, sizeof(struct request *));
    return true;
}

void block_wait_release(struct worker *w)
{
    w->block_wait->until_ms = 0;
    wait_resume_all(w->block_wait);
}
