/* Waits until every worker knows a change, records that, and answers. */
#include "worker/call/confirm.h"

#include "base/clock.h"
#include "base/named_timer.h"
#include "shm/list_reads.h"
#include "worker/core/queue_list.h"

enum { RECORD_TIMEOUT_MS = 5000, LOOK_MS = 3 };

PG_STATEMENT(confirm_statement, "queue_changes_confirm",
             "select queen.queue_changes_confirm_v1($1::uuid[])", PG_TEXT);

struct confirmation {
    struct loop_timer timer;
    struct pg_call pg; /* not the call's own, whose outcome its audit record reads */
    struct admin_call *call;
    struct slice changes;
    struct buf body;
    uint64_t began_ms, until_ms;
};

static void confirmation_build(struct pg_job *job, struct pg_params *params)
{
    pg_param_text(params, TABLE_OWNER(job, struct confirmation, pg.job)->changes);
}

/* After a failure the change holds too, and the next call waits once more. */
static void confirmation_done(struct pg_job *job, const struct pg_outcome *)
{
    struct confirmation *c = TABLE_OWNER(job, struct confirmation, pg.job);
    admin_call_answer(c->call, 200, &c->body);
}

static void confirmation_record(struct loop_timer *timer)
{
    struct confirmation *c = TABLE_OWNER(timer, struct confirmation, timer);
    struct worker *w = c->call->w;
    uint64_t now = loop_now_ms(w->loop);
    if (now < c->until_ms && !list_reads_follow(w->shm, c->began_ms)) {
        loop_timer_set(w->loop, timer, now + LOOK_MS);
        return;
    }
    pg_call_init(&c->pg, w->loop, c->call->pg.lane, clock_mono_ms() + RECORD_TIMEOUT_MS);
    c->pg.once = true;
    pg_call_run(&c->pg, &confirm_statement, confirmation_build, confirmation_done);
}

static int confirmation_start(struct admin_call *call, struct slice changes, struct buf *body,
                              bool local)
{
    if (changes.n == 0)
        return 200;
    struct arena *arena = request_arena(call->r);
    struct confirmation *c = arena_alloc(arena, sizeof *c);
    *c = (struct confirmation){
        .timer.fire = confirmation_record, .call = call, .changes = arena_copy(arena, changes)};
    buf_put_slice(&c->body, buf_slice(body));
    c->began_ms = clock_mono_ms();
    /* One more, because the clock rounds down. */
    c->until_ms = c->began_ms + named_timer_ms("queue-confirm", QUEUE_LIST_TRUST_MS) + 1;
    loop_timer_set(call->w->loop, &c->timer, local ? c->began_ms + LOOK_MS : c->until_ms);
    return 0;
}

int confirm_changes(struct admin_call *call, struct slice changes, struct buf *body)
{
    return confirmation_start(call, changes, body, false);
}

int confirm_local_changes(struct admin_call *call, struct slice changes, struct buf *body)
{
    return confirmation_start(call, changes, body, true);
}
