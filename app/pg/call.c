/* Retries of one statement, with growing pauses. */
#include "pg/call.h"

#include "base/table.h"
#include "pg/retry.h"

#include <string.h>

static void call_again(struct loop_timer *timer)
{
    struct pg_call *call = TABLE_OWNER(timer, struct pg_call, timer);
    pg_lane_submit(call->lane, &call->job);
}

static void call_tried(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct pg_call *call = TABLE_OWNER(job, struct pg_call, job);
    bool unknown = outcome->status == PG_UNKNOWN;
    call->unsettled |= unknown && !call->reads;
    call->begun = true;
    job->blocked = pg_outcome_is_blocked(outcome) && !job->impatient;
    bool too_slow = job->brief && strcmp(outcome->sqlstate, "57014") == 0;
    if (call->patient_lane != NULL && pg_outcome_may_pass(outcome) &&
        (job->impatient || too_slow)) {
        call->lane = call->patient_lane;
        job->impatient = job->brief = false;
    }
    bool gives_up =
        (call->once && unknown) || (job->impatient && !call->unsettled) || job->withdrawn;
    gives_up |= pg_outcome_is_disk_full(outcome) && !call->unsettled && !call->frees;
    if (pg_outcome_may_pass(outcome) && !gives_up) {
        uint64_t again_ms =
            loop_now_ms(call->loop) + (job->blocked ? 0 : pg_retry_ms(&call->tries));
        if (again_ms < job->deadline_ms) {
            loop_timer_set(call->loop, &call->timer, again_ms);
            return;
        }
    }
    /* Only the deadline has ended the tries, so the last refusal is no fault of the statement. */
    bool ran_out = outcome->status == PG_REFUSED && pg_outcome_may_pass(outcome) && !gives_up &&
                   !pg_outcome_is_disk_full(outcome);
    const struct pg_outcome unavailable = {
        .status = PG_NOT_SENT,
        .text = job->blocked ? "a row was still locked at the deadline" : outcome->text};
    call->done(job, ran_out || job->blocked ? &unavailable : outcome);
}

void pg_call_init(struct pg_call *call, struct loop *loop, struct pg_lane *lane,
                  uint64_t deadline_ms)
{
    *call = (struct pg_call){
        .job.deadline_ms = deadline_ms, .loop = loop, .lane = lane, .timer.fire = call_again};
}

void pg_call_run(struct pg_call *call, const struct pg_statement *statement,
                 void (*build)(struct pg_job *, struct pg_params *),
                 void (*done)(struct pg_job *, const struct pg_outcome *))
{
    call->job = (struct pg_job){.statement = statement,
                                .build = build,
                                .done = call_tried,
                                .scope = call->job.scope,
                                .line = call->job.line,
                                .gate = call->job.gate,
                                .impatient = call->job.impatient,
                                .brief = call->job.brief,
                                .withdrawn = call->job.withdrawn,
                                .deadline_ms = call->job.deadline_ms};
    call->done = done;
    pg_lane_submit(call->lane, &call->job);
}

void pg_call_withdraw(struct pg_call *call, bool cancel)
{
    for (; call != NULL; call = call->merged)
        if (cancel || (!call->begun && call->job.state != PG_JOB_RUNNING))
            pg_job_withdraw(&call->job);
}
