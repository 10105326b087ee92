/* Queues calls for their claims. */
#include "worker/pop/pop_gather.h"

#include "worker/pop/pop_encrypted.h"
#include "worker/wait/wake.h"

bool pop_ready_serves(const struct pop_call *call)
{
    return !call->pinned && !call->discovery &&
           (call->wait || (call->partitions > 0 && call->batch > 0)) &&
           call->conflation != POP_YES && call->w->settings.ready_board;
}

bool pop_ack_serves(const struct pop_call *call)
{
    return call->batch == 1 && !call->auto_ack && pop_ready_serves(call) &&
           !pop_call_is_relaxed(call);
}

void pop_call_return_turn(struct pop_call *call)
{
    if (call->has_jobs_turn && !call->jobs_backlog) {
        board_returned(call->w->shm, pop_call_key(call), &call->job_partition);
        wake_untaken(call->w, pop_call_key(call));
    }
    call->has_jobs_turn = false;
}

void pop_call_move(struct pop_call *call, enum pop_state state, struct fair_list *list, bool first)
{
    if (call->state == POP_QUEUED)
        pop_line_remove(call);
    else if (call->state == POP_PARKED || call->state == POP_AWAITING)
        fair_remove(&call->entry);
    call->state = state;
    if (state == POP_PARKED)
        pop_call_return_turn(call);
    if (list != NULL && first)
        fair_prepend(list, &call->entry);
    else if (list != NULL)
        fair_append(list, &call->entry);
}

void pop_call_queue(struct pop_call *call, struct pop_line *line, bool first)
{
    pop_encrypted_choose(call);
    if (call->discovery && line == &call->w->pop->searched)
        line = &call->w->pop->discovery;
    pop_call_move(call, POP_IDLE, NULL, false); /* leaving may free the list that it enters next */
    pop_call_move(call, POP_QUEUED, pop_line_place(line, call), first);
    pacer_arrived(&line->pacer, 1);
    loop_task_queue(call->w->loop, &line->fire_task);
}

void pop_call_begin(struct pop_call *call)
{
    call->misses = 0;
    call->bytes = 0;
    if (call->set != NULL) {
        call->set->probing++;
        call->set->blocked = false;
    }
}

void pop_call_claim(struct pop_call *call)
{
    struct pop_engine *engine = call->w->pop;
    pop_call_begin(call);
    pop_call_queue(call, pop_ready_serves(call) ? &engine->named : &engine->searched, false);
}
