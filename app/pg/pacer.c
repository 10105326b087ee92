/* When a shared statement may start. */
#include "pg/pacer.h"

#include "base/clock.h"
#include "base/table.h"

enum {
    /* Requests in a statement. With fewer there is little to gather; with more, a fast commit is
       already a small part of the cost. */
    PACER_GATHER_MIN = 4,
    PACER_GATHER_MAX = 32,
    PACER_GATHER_MAX_US = 10000,
    PACER_SHARED_STATEMENTS = 4,
    /* Below this, a convoy takes about as long to come back as a commit would. */
    PACER_SLOW_COMMIT_US = 3000,
    PACER_EARLY_MS = 1, /* by then, a small statement has reached its commit */
    PACER_EARLY_REQUESTS = 2 * PACER_GATHER_MIN,
};

/* In statements. A trial that always fails then costs under 1%. */
static constexpr double PACER_PAUSE_MAX = 128;

static uint64_t at_most(uint64_t value, uint64_t limit)
{
    return value < limit ? value : limit;
}

/* The pause keeps growing unless about two tries in three succeed. */
static void trial_judge(struct pacer_trial *trial, bool succeeded)
{
    if (succeeded) {
        trial->pause /= 2;
        return;
    }
    double grown = 4 * trial->pause + 1;
    trial->pause = grown < PACER_PAUSE_MAX ? grown : PACER_PAUSE_MAX;
    trial->left = (unsigned)trial->pause;
}

/* Counts a statement. True if it fell into a pause. */
static bool trial_skips(struct pacer_trial *trial)
{
    if (trial->left == 0)
        return false;
    trial->left--;
    return true;
}

static void pacer_wake(struct loop_timer *timer)
{
    struct pacer *f = TABLE_OWNER(timer, struct pacer, timer);
    loop_task_queue(f->loop, f->task);
}

void pacer_init(struct pacer *f, struct loop *loop, struct loop_task *task)
{
    f->loop = loop;
    f->task = task;
    f->timer.fire = pacer_wake;
}

bool pacer_commits_slowly(const struct pacer *f)
{
    return f->commit_us > PACER_SLOW_COMMIT_US;
}

/* When a statement may start beside the last one. */
static uint64_t pacer_overlap_at_ms(const struct pacer *f)
{
    bool gains = f->usual < PACER_GATHER_MIN || (f->consumes && f->arrived >= PACER_EARLY_REQUESTS);
    bool early = gains && pacer_commits_slowly(f) && f->overlap.left == 0;
    return f->fired_at_ms + (early ? PACER_EARLY_MS : PACER_OVERLAP_MS);
}

void pacer_ask(struct pacer *f)
{
    uint64_t soon = loop_now_ms(f->loop) + 1, next = pacer_overlap_at_ms(f);
    uint64_t at_ms = next > soon ? next : soon;
    if (f->in_flight > 0 && (!loop_timer_armed(&f->timer) || at_ms < f->timer.at_ms))
        loop_timer_set(f->loop, &f->timer, at_ms);
}

bool pacer_is_due(struct pacer *f)
{
    if (f->patience_us > 0) {
        f->gather_until_us = clock_mono_us() + f->patience_us;
        f->patience_us = 0;
    }
    if (f->expected > 0 && clock_mono_us() < f->gather_until_us) {
        loop_timer_set(f->loop, &f->timer, f->gather_until_us / 1000 + 1);
        return false;
    }
    if (f->in_flight == 0 || loop_now_ms(f->loop) >= pacer_overlap_at_ms(f))
        return true;
    pacer_ask(f);
    return false;
}

bool pacer_may_start(struct pacer *f, const struct pg_lane *lane)
{
    if (pg_lane_has_idle(lane))
        return pacer_is_due(f);
    if (f->starved_at_us == 0)
        f->starved_at_us = clock_mono_us();
    return false;
}

void pacer_started(struct pacer *f)
{
    f->arrived = 0;
    f->before_us = f->fired_at_us;
    f->fired_at_us = clock_mono_us();
    f->fired_at_ms = loop_now_ms(f->loop);
    if (f->answered > 0) { /* the wait failed if it ran out before most clients were back */
        trial_judge(&f->convoy,
                    f->fired_at_us < f->gather_until_us || 2 * f->expected < f->answered);
        f->answered = 0;
    }
    f->alone = f->in_flight == 0;
    f->in_flight++;
    loop_timer_cancel(f->loop, &f->timer);
}

void pacer_missed(struct pacer *f)
{
    f->missed = true;
}

void pacer_ended(struct pacer *f)
{
    /* An early start failed if it missed what the statement beside it may have locked. A small one
       also failed if it kept later requests from a connection for half a commit. */
    bool starved = f->usual < PACER_GATHER_MIN && f->starved_at_us != 0 &&
                   clock_mono_us() >= f->starved_at_us + f->commit_us / 2;
    if (!trial_skips(&f->overlap) && f->in_flight > 1)
        trial_judge(&f->overlap, !starved && !f->missed);
    f->starved_at_us = 0;
    f->missed = false;
    f->in_flight--;
    loop_task_queue(f->loop, f->task);
}

void pacer_shared(struct pacer *f)
{
    f->shared = PACER_SHARED_STATEMENTS;
}

void pacer_among_hosts(struct pacer *f)
{
    if (!pacer_commits_slowly(f))
        pacer_shared(f);
}

/* No statement is faster than its commit. A slower one may only have had more work or a busy
 * server, so it raises the estimate by little, and a large one by less. */
static void pacer_measure(struct pacer *f, uint64_t took_us, size_t requests)
{
    if (f->commit_us == 0 || took_us < f->commit_us)
        f->commit_us = took_us;
    else
        f->commit_us += (took_us - f->commit_us) / (8 * requests);
}

static void pacer_note_size(struct pacer *f, size_t requests)
{
    if (requests == 1 && f->expected + 1 == f->usual)
        f->usual = 0; /* only this request came during the last wait: the load has ended */
    size_t faded = at_most(f->usual, PACER_GATHER_MAX) * 7 / 8;
    f->usual = requests > faded ? requests : faded;
}

bool pacer_gather(struct pacer *f, size_t requests)
{
    uint64_t now = clock_mono_us(), took_us = now - f->fired_at_us;
    if (f->alone && requests > 0)
        pacer_measure(f, took_us, requests);
    /* Of two statements, the one that has ended began no earlier than before_us. Without this
       bound, steady early starts would hide that commits have become fast. */
    if (f->in_flight == 2 && requests > 0)
        f->commit_us = at_most(f->commit_us, now - f->before_us);
    pacer_note_size(f, requests);
    bool shared = f->shared > 0;
    if (shared)
        f->shared--;

    f->expected = f->answered = f->patience_us = 0;
    if (shared && f->usual >= PACER_GATHER_MIN && requests <= PACER_GATHER_MAX) {
        f->expected = f->usual;
        f->gather_until_us = now + at_most(2 * took_us, PACER_GATHER_MAX_US);
    } else if (pacer_commits_slowly(f) && requests >= PACER_GATHER_MIN &&
               !trial_skips(&f->convoy)) {
        /* The wait saves one commit, so it must be shorter. */
        f->expected = f->answered = requests;
        f->patience_us = at_most(f->commit_us * 3 / 4, PACER_GATHER_MAX_US);
        f->gather_until_us = now + f->patience_us;
    }
    return f->expected > 0;
}

void pacer_arrived(struct pacer *f, size_t requests)
{
    f->arrived += requests;
    if (f->expected == 0)
        return;
    f->expected -= at_most(requests, f->expected);
    if (f->expected == 0)
        loop_task_queue(f->loop, f->task);
}
