/* Looks at the group's place after pauses that grow with the age of the wait. */
#include "worker/wait/filter_wait.h"

#include "base/named_timer.h"
#include "fcgi/request_input.h"
#include "pg/sqlstate.h"
#include "shm/sources.h"
#include "worker/admission/admission.h"
#include "worker/core/queue_list.h"
#include "worker/wait/wake.h"

enum { FIRST_PAUSE_MS = 4, LOOK_MS = 5000 };

PG_STATEMENT(look_statement, "filter_look",
             "select opened.name, opened.is_new, lag.is_behind, lag.is_stocked, upto"
             " from queen.filter_open_v1($1, $2, $3, $4, $5, $6) as opened,"
             " coalesce(timestamptz 'epoch' + nullif($7, 0) * interval '1 microsecond',"
             " statement_timestamp()) as upto,"
             " queen.filter_lag_v1(case when $8 then opened.name end, upto, nullif($9, 0),"
             " nullif($10, '')) as lag",
             PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT, PG_BOOL, PG_INT8, PG_BOOL, PG_INT4,
             PG_TEXT);
enum { LOOK_NAME, LOOK_IS_NEW, LOOK_IS_BEHIND, LOOK_IS_STOCKED, LOOK_UPTO };

static void look_build(struct pg_job *job, struct pg_params *params)
{
    static const struct filter_start none;
    const struct filter_wait *wait = TABLE_OWNER(job, struct filter_wait, look.job);
    const struct filter_start *start = wait->start != NULL ? wait->start : &none;
    pg_param_text(params, wait->queue);
    pg_param_text(params, wait->group);
    if (wait->start != NULL)
        pg_param_text(params, start->condition);
    else
        pg_param_null(params);
    pg_param_text(params, start->mode);
    pg_param_text(params, start->from);
    pg_param_bool(params, start->conflates);
    pg_param_int8(params, wait->upto_us);
    pg_param_bool(params, !wait->only_finds);
    pg_param_int4(params, wait->want);
    pg_param_text(params, wait->partition);
}

/* From now on, a push to the source wakes this host's keeper. */
static void wait_note_filter(struct filter_wait *wait, const PGresult *r)
{
    bool was_unknown = sources_add(wait->w->shm, table_hash(wait->queue, (struct slice){0}));
    if (was_unknown || wait->is_behind || pg_get_bool(r, 0, LOOK_IS_NEW))
        wake_readers(wait->w);
    if (pg_get_bool(r, 0, LOOK_IS_NEW))
        wake_lists(wait->w);
    if (wait->hidden.n == 0)
        wait->hidden = arena_copy(request_arena(wait->r), pg_get_bytes(r, 0, LOOK_NAME));
    if (wait->is_behind && wait->upto_us == 0) {
        wait->upto_us = pg_get_time_us(r, 0, LOOK_UPTO);
        wait->began_ms = loop_now_ms(wait->w->loop);
        wait->until_ms = wait->began_ms + named_timer_ms("filter-patience", FILTER_PATIENCE_MS);
    }
}

static void look_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct filter_wait *wait = TABLE_OWNER(job, struct filter_wait, look.job);
    if (outcome->status != PG_DONE) {
        wait->done(wait, outcome);
        return;
    }
    const PGresult *r = outcome->result;
    wait->is_behind = pg_get_bool(r, 0, LOOK_IS_BEHIND);
    if (pg_is_null(r, 0, LOOK_NAME))
        wait->hidden = (struct slice){0};
    else
        wait_note_filter(wait, r);
    if (pg_get_bool(r, 0, LOOK_IS_STOCKED) || !filter_wait_resume(wait))
        wait->done(wait, NULL);
}

static void look_start(struct loop_timer *timer)
{
    struct filter_wait *wait = TABLE_OWNER(timer, struct filter_wait, timer);
    wait->look.job.deadline_ms = loop_now_ms(wait->w->loop) + LOOK_MS;
    pg_call_run(&wait->look, &look_statement, look_build, look_done);
}

void filter_wait_run(struct filter_wait *wait, struct pg_call *owner)
{
    owner->merged = NULL;
    wait->look = *owner;
    wait->look.reads = true;
    owner->merged = &wait->look;
    wait->timer.fire = look_start;
    look_start(&wait->timer);
}

bool filter_wait_resume(struct filter_wait *wait)
{
    uint64_t now = loop_now_ms(wait->w->loop);
    if (!wait->is_behind || now >= wait->until_ms || wait->w->stopping ||
        admission_client_left(wait->r))
        return false;
    uint64_t next_ms = now + FIRST_PAUSE_MS + (now - wait->began_ms) / 4;
    loop_timer_set(wait->w->loop, &wait->timer,
                   next_ms < wait->until_ms ? next_ms : wait->until_ms);
    return true;
}

struct held_call {
    struct filter_wait wait;
    struct admin_call *call;
    struct slice *queue;
};

static void held_call_go(struct filter_wait *wait, const struct pg_outcome *failure)
{
    struct held_call *held = TABLE_OWNER(wait, struct held_call, wait);
    held->call->pg.merged = NULL;
    if (failure != NULL) {
        admin_call_fail(held->call, failure);
        return;
    }
    if (wait->hidden.n > 0)
        *held->queue = wait->hidden;
    if (wait->is_behind)
        request_warn(wait->r, "the group's condition has yet to judge some messages, so their "
                              "matches were left out; repeat the call");
    admin_call_start(held->call);
}

static void held_call_failed(struct admin_call *call, const struct pg_outcome *outcome)
{
    struct held_call *held = call->fail_state;
    call->fail = NULL;
    if (outcome->status == PG_REFUSED &&
        strcmp(outcome->sqlstate, SQLSTATE_POP_GROUP_FILTERED) == 0)
        filter_wait_run(&held->wait, &call->pg);
    else
        admin_call_fail(call, outcome);
}

void filter_wait_start_call(struct admin_call *call, struct slice *queue, struct slice group)
{
    struct held_call *held = arena_alloc(request_arena(call->r), sizeof *held);
    *held = (struct held_call){
        .wait = {.w = call->w, .r = call->r, .queue = *queue, .group = group, .done = held_call_go},
        .call = call,
        .queue = queue};
    if (!queue_list_has_group(call->w->filtered_groups, *queue, group)) {
        call->fail = held_call_failed;
        call->fail_state = held;
        admin_call_start(call);
    } else if (request_input_accept(call->r)) {
        filter_wait_run(&held->wait, &call->pg);
    }
}
