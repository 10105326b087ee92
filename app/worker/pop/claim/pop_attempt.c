/* The attempt's own rules. Nothing here sends a statement or changes the call's state. */
#include "worker/pop/claim/pop_attempt.h"

#include "worker/pop/wait/pop_set.h"
#include "worker/wait/wake.h"

#include <stdlib.h>

void pop_attempt_free(struct pop_call *call)
{
    pop_attempt_return_job_partition(call);
    pop_labelled_drop(call->attempt.labelled);
    free(call->attempt.picks);
}

void pop_attempt_reset(struct pop_call *call)
{
    const struct pop_request *request = call->request;
    pop_attempt_free(call);
    call->attempt = (struct pop_attempt){
        .step = POP_ASK_BOARD,
        .entries = request->entries,
        .count = request->kind == POP_OF_LABELS ? 0 : request->count,
        .target = request->entries[0],
        .recheck.after_ms = -1,
        .commits_late = call->attempt.commits_late, /* once set, it holds for later attempts */
    };
    if (request->uses_board)
        pop_attempt_update_entries(call);
}

bool pop_attempt_uses_board(const struct pop_call *call)
{
    const struct pop_set *set = call->wait.set;
    return call->request->uses_board &&
           (call->request->kind != POP_OF_LABELS || (set != NULL && set->labelled != NULL));
}

enum pop_step pop_attempt_first_step(const struct pop_call *call)
{
    if (call->wait.set != NULL && call->wait.set->labels_stale)
        return POP_RESOLVE;
    return pop_attempt_uses_board(call) ? POP_ASK_BOARD : POP_SEARCH_ALL;
}

enum pop_step pop_attempt_search_step(const struct pop_call *call)
{
    return call->attempt.step == POP_ASK_BOARD ? POP_SEARCH_ONE : call->attempt.step;
}

void pop_attempt_set_step(struct pop_call *call, enum pop_step step)
{
    struct pop_attempt *attempt = &call->attempt;
    attempt->step = step == POP_SEARCH_ALL && call->request->single ? POP_SEARCH_ONE : step;
    if (attempt->step == POP_SEARCH_ALL) {
        pop_attempt_return_job_partition(call);
        attempt->filtered = false;
        attempt->target = call->request->entries[0];
    }
}

void pop_attempt_select(struct pop_call *call, size_t i)
{
    struct pop_attempt *attempt = &call->attempt;
    pop_attempt_return_job_partition(call);
    /* The entries of labelled queues have no sizes, so the target keeps the request's. */
    if (call->request->kind != POP_OF_LABELS)
        attempt->target = attempt->entries[i];
    attempt->target.queue = attempt->entries[i].queue;
    attempt->target.key = attempt->entries[i].key;
}

void pop_attempt_update_entries(struct pop_call *call)
{
    struct pop_attempt *attempt = &call->attempt;
    struct pop_labelled *present = call->wait.set != NULL ? call->wait.set->labelled : NULL;
    if (present == NULL || present == attempt->labelled)
        return;
    pop_attempt_free(call);
    present->users++;
    attempt->labelled = present;
    attempt->entries = present->entries;
    attempt->count = present->count;
    attempt->picks = NULL;
    attempt->target = call->request->entries[0];
}

void pop_attempt_clear_picks(struct pop_attempt *attempt)
{
    if (attempt->picks == NULL) /* one more, because labels may match no queue */
        attempt->picks = mem_alloc((attempt->count + 1) * sizeof *attempt->picks);
    attempt->pick_count = 0;
}

void pop_attempt_return_job_partition(struct pop_call *call)
{
    struct pop_attempt *attempt = &call->attempt;
    if (attempt->has_job_partition && !attempt->job_backlog) {
        board_returned(call->w->shm, attempt->target.key, &attempt->partition);
        wake_untaken(call->w, attempt->target.key);
    }
    attempt->has_job_partition = false;
}

void pop_attempt_note_empty(struct pop_call *call, struct board_key key, int64_t after_ms,
                            bool blocked)
{
    struct pop_recheck *recheck = &call->attempt.recheck;
    int64_t fallback_ms = call->w->settings.fallback_poll_ms;
    recheck->blocked |= blocked;
    if (after_ms < 0)
        return;
    /* Work is pending, probably under a lease. Acks must free its partition for this call. */
    if (!blocked && !pop_call_can_follow_ack(call))
        board_want(call->w->shm, key);
    /* If any queue is blocked, the wait set may sleep for a minute. That must not delay this one.
     */
    if (!blocked && after_ms > fallback_ms)
        after_ms = fallback_ms;
    if (recheck->after_ms < 0 || after_ms < recheck->after_ms)
        recheck->after_ms = after_ms;
}

void pop_attempt_note_policy(struct pop_call *call, enum pop_policy policy)
{
    call->attempt.policy = policy;
    if (call->wait.set != NULL && (call->request->single || call->request->kind == POP_OF_LABELS))
        call->wait.set->policy = policy;
}
