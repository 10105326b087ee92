/* Looks at the group's place after pauses that grow with the age of the wait. */
#include "worker/wait/filter_wait.h"

#include "base/named_timer.h"
#include "fcgi/request_input.h"
#include "shm/sources.h"
#include "worker/admission/admission.h"
#include "worker/wait/wake.h"

enum { FIRST_PAUSE_MS = 4, LOOK_MS = 5000 };

PG_STATEMENT(look_statement, "filter_look",
             "select look.*, upto"
             " from coalesce(timestamptz 'epoch' + nullif($10, 0) * interval '1 microsecond',"
             " statement_timestamp()) as upto,"
             " queen.filter_look_v1($1, $2, $3, $4, $5, $6, $7, $8, $9,"
             " case when $11 then upto end, nullif($12, '')) as look",
             PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_INT4_ARRAY, PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT,
             PG_TEXT, PG_BOOL, PG_INT8, PG_BOOL, PG_TEXT);
enum {
    LOOK_ENTRY,
    LOOK_SOURCE,
    LOOK_NAME,
    LOOK_IS_NEW,
    LOOK_IS_BEHIND,
    LOOK_IS_STOCKED,
    LOOK_UPTO
};

static void look_build(struct pg_job *job, struct pg_params *params)
{
    static const struct filter_start none;
    const struct filter_wait *wait = TABLE_OWNER(job, struct filter_wait, look.job);
    const struct filter_start *start = wait->start != NULL ? wait->start : &none;
    PG_ARRAY(params, PG_TEXT, wait->count, wait->entries[i].queue);
    PG_ARRAY(params, PG_TEXT, wait->count, wait->entries[i].group);
    PG_ARRAY(params, PG_INT4, wait->count, wait->entries[i].want);
    pg_param_text(params, wait->namespace);
    pg_param_text(params, wait->task);
    if (wait->start != NULL)
        pg_param_text(params, start->condition);
    else
        pg_param_null(params);
    pg_param_text(params, start->mode);
    pg_param_text(params, start->from);
    pg_param_bool(params, start->conflates);
    pg_param_int8(params, wait->upto_us);
    pg_param_bool(params, !wait->only_finds);
    pg_param_text(params, wait->partition);
}

/* From now on, a push to the row's source wakes this host's keeper. */
static void wait_note_filter(struct filter_wait *wait, const PGresult *r, int row)
{
    struct filter_entry *entry = &wait->entries[pg_get_int4(r, row, LOOK_ENTRY) - 1];
    uint64_t source = table_hash(pg_get_bytes(r, row, LOOK_SOURCE), (struct slice){0});
    bool is_behind = pg_get_bool(r, row, LOOK_IS_BEHIND), is_new = pg_get_bool(r, row, LOOK_IS_NEW);
    if (sources_add(wait->w->shm, source) || is_behind || is_new)
        wake_readers(wait->w);
    if (is_new)
        wake_lists(wait->w);
    entry->is_filtered = entry->queue.n > 0;
    if (entry->is_filtered && entry->hidden.n == 0)
        entry->hidden = arena_copy(request_arena(wait->r), pg_get_bytes(r, row, LOOK_NAME));
    wait->is_behind |= is_behind;
    if (is_behind && wait->upto_us == 0) {
        wait->upto_us = pg_get_time_us(r, row, LOOK_UPTO);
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
    bool lacks_messages = false;
    wait->is_behind = false;
    for (size_t i = 0; i < wait->count; i++)
        wait->entries[i].is_filtered = false;
    for (int row = 0; row < PQntuples(r); row++) {
        wait_note_filter(wait, r, row);
        lacks_messages |=
            pg_get_bool(r, row, LOOK_IS_BEHIND) && !pg_get_bool(r, row, LOOK_IS_STOCKED);
    }
    if (!lacks_messages || !filter_wait_resume(wait))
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
    struct filter_entry entry;
    struct admin_call *call;
};

static void held_call_go(struct filter_wait *wait, const struct pg_outcome *failure)
{
    struct held_call *held = TABLE_OWNER(wait, struct held_call, wait);
    held->call->pg.merged = NULL;
    if (failure != NULL) {
        admin_call_fail(held->call, failure);
        return;
    }
    if (wait->is_behind)
        request_warn(wait->r, "the group's condition has yet to judge some messages, so the counts "
                              "are not exact");
    admin_call_start(held->call);
}

void filter_wait_start_call(struct admin_call *call, struct slice queue, struct slice group)
{
    struct held_call *held = arena_alloc(request_arena(call->r), sizeof *held);
    *held = (struct held_call){.wait = {.w = call->w,
                                        .r = call->r,
                                        .entries = &held->entry,
                                        .count = 1,
                                        .done = held_call_go},
                               .entry = {.queue = queue, .group = group},
                               .call = call};
    if (request_input_accept(call->r))
        filter_wait_run(&held->wait, &call->pg);
}
