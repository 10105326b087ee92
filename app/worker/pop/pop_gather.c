/* Queues calls for their claims. */
#include "worker/pop/pop_gather.h"

#include "worker/pop/pop_encrypted.h"
#include "worker/pop/pop_skips.h"
#include "worker/wait/wake.h"

bool pop_ready_serves(const struct pop_call *call)
{
    if (!call->w->settings.ready_board || call->kind == POP_OF_PARTITION ||
        call->conflation == POP_YES)
        return false;
    if (call->kind == POP_OF_LABELS) /* only a search knows the policies of all its queues */
        return call->wait && call->set->labelled != NULL && call->conflation == POP_UNSAID;
    return pop_call_trusts_board(call) ||
           (call->count == 1 && call->at.partitions > 0 && call->at.batch > 0);
}

bool pop_ack_serves(const struct pop_call *call)
{
    return pop_call_is_single(call) && call->at.batch == 1 && !call->auto_ack &&
           pop_ready_serves(call) && !pop_call_is_relaxed(call);
}

void pop_call_return_turn(struct pop_call *call)
{
    if (call->has_jobs_turn && !call->jobs_backlog) {
        board_returned(call->w->shm, call->at.key, &call->job_partition);
        wake_untaken(call->w, call->at.key);
    }
    call->has_jobs_turn = false;
}

void pop_call_select(struct pop_call *call, size_t i)
{
    pop_call_return_turn(call);
    if (call->kind != POP_OF_LABELS)
        call->at = call->entries[i];
    call->at.queue = call->entries[i].queue;
    call->at.key = call->entries[i].key;
}

void pop_call_relist(struct pop_call *call)
{
    struct pop_labelled *now = call->set != NULL ? call->set->labelled : NULL;
    if (call->kind != POP_OF_LABELS || now == NULL || now == call->labelled)
        return;
    pop_call_return_turn(call);
    pop_labelled_drop(call->labelled);
    free(call->picks);
    now->users++;
    call->labelled = now;
    call->entries = now->entries;
    call->count = now->count;
    call->picks = NULL;
    call->at = call->own[0];
}

void pop_call_move(struct pop_call *call, enum pop_state state, struct fair_list *list, bool first)
{
    if (call->state == POP_QUEUED)
        pop_line_remove(call);
    else if (call->state == POP_PARKED || call->state == POP_AWAITING)
        fair_remove(&call->entry);
    call->state = state;
    if (call->r != NULL && state != POP_IDLE)
        request_set_waiting(call->r, state == POP_PARKED);
    if (state == POP_PARKED)
        pop_call_return_turn(call);
    if (list != NULL && first)
        fair_prepend(list, &call->entry);
    else if (list != NULL)
        fair_append(list, &call->entry);
}

void pop_call_line_up(struct pop_call *call, struct pop_line *line, bool first)
{
    pop_encrypted_choose(call);
    pop_skips_apply(call);
    pop_call_move(call, POP_IDLE, NULL, false); /* leaving may free the list that it enters next */
    pop_call_move(call, POP_QUEUED, pop_line_place(line, call), first);
    pacer_arrived(&line->pacer, 1);
    loop_task_queue(call->w->loop, &line->fire_task);
}

void pop_call_queue(struct pop_call *call, enum pop_step step, bool first)
{
    struct pop_engine *engine = call->w->pop;
    if (step == POP_SEARCH_ALL && pop_call_is_single(call))
        step = POP_SEARCH_ONE;
    if (step == POP_SEARCH_ALL) {
        pop_call_return_turn(call);
        call->partial = false;
        call->at = call->own[0];
    }
    call->step = step;
    pop_call_line_up(call,
                     step == POP_ASK_BOARD    ? &engine->named
                     : step == POP_SEARCH_ONE ? &engine->searched
                                              : &engine->lists,
                     first);
}

enum pop_step pop_call_first_step(const struct pop_call *call)
{
    if (call->set != NULL && call->set->labels_doubted)
        return POP_RESOLVE;
    return pop_ready_serves(call) ? POP_ASK_BOARD : POP_SEARCH_ALL;
}

void pop_call_begin(struct pop_call *call)
{
    call->misses = 0;
    call->bytes = 0;
    call->partial = call->awaited = false;
    if (call->set != NULL) {
        call->set->probing++;
        call->set->blocked = false;
    }
}

void pop_call_claim(struct pop_call *call)
{
    pop_call_begin(call);
    pop_call_queue(call, pop_call_first_step(call), false);
}
