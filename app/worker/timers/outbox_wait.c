/* Looks at the outbox after pauses that grow with the age of the wait. */
#include "worker/timers/outbox_wait.h"

#include "base/named_timer.h"
#include "worker/timers/timer_ops.h"

enum { PATIENCE_MS = 2000, FIRST_PAUSE_MS = 10 };

PG_STATEMENT(look_statement, "outbox_pending",
             "select upto, stalled from queen.outbox_pending_v1($1, $2, $3)", PG_TEXT, PG_TEXT,
             PG_INT8);
enum { LOOK_UPTO, LOOK_STALLED };

static void look_build(struct pg_job *job, struct pg_params *params)
{
    const struct outbox_wait *wait = TABLE_OWNER(job, struct outbox_wait, look.pg.job);
    struct err err;
    bool named = wait->transaction_id.n > 0 && name_check("id", wait->transaction_id, &err) == 0;
    pg_param_text(params, wait->queue);
    pg_param_text(params, named ? wait->transaction_id : SLICE_LITERAL(""));
    pg_param_int8(params, wait->upto);
}

static void look_again(struct loop_timer *timer)
{
    admin_call_start(&TABLE_OWNER(timer, struct outbox_wait, timer)->look);
}

static void look_fail(struct admin_call *look, const struct pg_outcome *outcome)
{
    struct admin_call *call = TABLE_OWNER(look, struct outbox_wait, look)->call;
    (call->fail != NULL ? call->fail : admin_call_fail)(call, outcome);
}

/* The call keeps at least half of its time for its own work. */
static void wait_begin(struct outbox_wait *wait, uint64_t now)
{
    uint64_t patient_ms = now + named_timer_ms("outbox-patience", PATIENCE_MS);
    uint64_t halfway_ms = (now + wait->look.pg.job.deadline_ms) / 2;
    wait->began_ms = now;
    wait->until_ms = patient_ms < halfway_ms ? patient_ms : halfway_ms;
}

static int look_render(struct admin_call *look, const PGresult *r, struct buf *)
{
    struct outbox_wait *wait = TABLE_OWNER(look, struct outbox_wait, look);
    uint64_t now = loop_now_ms(look->w->loop);
    wait->drained = PQntuples(r) == 0;
    if (!wait->drained && wait->upto == 0) {
        wait->upto = pg_get_int8(r, 0, LOOK_UPTO);
        wait_begin(wait, now);
    }
    if (wait->drained || pg_get_bool(r, 0, LOOK_STALLED) || now >= wait->until_ms) {
        wait->call->pg.merged = NULL;
        wait->start(wait->call);
        return 0;
    }
    uint64_t next_ms = now + FIRST_PAUSE_MS + (now - wait->began_ms) / 2;
    timer_ask_for_outbox(look->w);
    loop_timer_set(look->w->loop, &wait->timer,
                   next_ms < wait->until_ms ? next_ms : wait->until_ms);
    return 0;
}

void outbox_wait_run(struct outbox_wait *wait, struct admin_call *call,
                     void (*start)(struct admin_call *call))
{
    if (wait->drained) {
        start(call);
        return;
    }
    wait->call = call;
    wait->start = start;
    wait->timer.fire = look_again;
    /* The call is idle, so its copy takes over its lane, scope and deadline. */
    wait->look = (struct admin_call){.pg = call->pg, .w = call->w, .r = call->r, .fail = look_fail};
    wait->look.pg.reads = true;
    call->pg.merged = &wait->look.pg;
    admin_call_next(&wait->look, &look_statement, look_build, look_render);
}
