/* Waits until every worker knows a change, records that, and answers. */
#include "worker/call/confirm.h"

#include "base/clock.h"
#include "worker/core/queue_list.h"

enum { RECORD_TIMEOUT_MS = 5000 };

PG_STATEMENT(confirm_statement, "queue_changes_confirm",
             "select queen.queue_changes_confirm_v1($1::uuid[])", PG_TEXT);

struct confirmation {
    struct loop_timer timer;
    struct pg_call pg; /* not the call's own, whose outcome its audit record reads */
    struct admin_call *call;
    struct slice changes;
    struct buf body;
};

static void confirmation_build(struct pg_job *job, struct pg_params *params)
{
    pg_param_text(params, TABLE_OWNER(job, struct confirmation, pg.job)->changes);
}

/* After a failure the change holds too, and the next call waits once more. */
static void confirmation_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    (void)outcome;
    struct confirmation *c = TABLE_OWNER(job, struct confirmation, pg.job);
    admin_call_answer(c->call, 200, &c->body);
}

static void confirmation_record(struct loop_timer *timer)
{
    struct confirmation *c = TABLE_OWNER(timer, struct confirmation, timer);
    pg_call_init(&c->pg, c->call->w->loop, c->call->pg.lane, clock_mono_ms() + RECORD_TIMEOUT_MS);
    c->pg.once = true;
    pg_call_run(&c->pg, &confirm_statement, confirmation_build, confirmation_done);
}

int confirm_changes(struct admin_call *call, struct slice changes, struct buf *body)
{
    if (changes.n == 0)
        return 200;
    struct arena *arena = request_arena(call->r);
    struct confirmation *c = arena_alloc(arena, sizeof *c);
    *c = (struct confirmation){
        .timer.fire = confirmation_record, .call = call, .changes = arena_copy(arena, changes)};
    buf_put_slice(&c->body, buf_slice(body));
    /* One more, because the clock rounds down. */
    loop_timer_set(call->w->loop, &c->timer, clock_mono_ms() + QUEUE_LIST_TRUST_MS + 1);
    return 0;
}
