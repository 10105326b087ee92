/* Waiting calls that a push serves. SQL decides whether it may: whoever gets nothing claims as if
 * this had not been. */
#include "worker/pop/pop_handover.h"

#include "base/clock.h"
#include "log/job_id.h"
#include "worker/pop/pop_answer.h"
#include "worker/pop/pop_gather.h"
#include "worker/pop/pop_park.h"
#include "worker/pop/pop_ready.h"
#include "worker/pop/pop_return.h"

#include <stdlib.h>

void pop_handover_offer(struct pop_handover **handover, struct worker *w, size_t i, size_t count,
                        struct slice queue, const struct uuid *partition)
{
    struct pop_call *call = pop_park_offer(w->pop, queue, partition, count);
    if (call == NULL)
        return;
    if (*handover == NULL) {
        *handover = mem_zalloc(sizeof **handover + count * sizeof(*handover)->segments[0]);
        (*handover)->w = w;
        (*handover)->count = count;
        (*handover)->asked_us = clock_mono_us();
    }
    (*handover)->segments[i].call = call;
    (*handover)->segments[i].partition = *partition;
}

void pop_handover_bind(const struct pop_handover *handover, struct pg_params *params)
{
    struct pop_call *calls[POP_HANDOVER_MAX];
    size_t count = handover->count;
    for (size_t i = 0; i < count; i++)
        calls[i] = handover->segments[i].call;
    PG_ARRAY_IF(params, PG_TEXT, count, calls[i], calls[i]->at.group);
    PG_ARRAY_IF(params, PG_INT4, count, calls[i],
                job_id_is(&handover->segments[i].partition) ? pop_call_budget(calls[i])
                                                            : pop_call_ordered_budget(calls[i]));
    PG_ARRAY_IF(params, PG_INT4, count, calls[i], calls[i]->at.lease_seconds);
    PG_ARRAY_IF(params, PG_TEXT, count, calls[i], pop_call_lease(calls[i]));
    pop_bind_chosen(params, calls, count);
    PG_ARRAY_IF(params, PG_INT4, count, calls[i], pop_call_width(calls[i]));
    PG_ARRAY_IF(params, PG_TEXT, count, calls[i], calls[i]->at.queue);
    pop_bind_labels(params, calls, count);
}

void pop_handover_end(struct pop_handover *handover, const PGresult *r)
{
    for (int row = 0; r != NULL && row < PQntuples(r); row++) {
        struct pop_call **call = &handover->segments[pg_get_int4(r, row, POP_CLAIM) - 1].call;
        if (pg_is_null(r, row, POP_BATCH_END))
            continue;
        WORKER_COUNT(handover->w, pop_handovers, 1);
        if (pop_row_is_job(r, row))
            pop_ready_jobs(*call, r, row, handover->asked_us);
        else
            pop_ready_leased(*call, r, row, pg_get_bool(r, row, POP_MORE));
        pop_ready_deliver(*call, r, row, row + 1);
        *call = NULL;
    }
    for (size_t i = 0; i < handover->count; i++)
        if (handover->segments[i].call != NULL)
            pop_call_again(handover->segments[i].call,
                           pop_call_first_step(handover->segments[i].call));
    free(handover);
}

void pop_handover_lost(struct pop_handover *handover)
{
    for (size_t i = 0; i < handover->count; i++) {
        struct pop_call *call = handover->segments[i].call;
        if (call == NULL)
            continue;
        handover->segments[i].back = pop_return_new(call, 1);
        pop_return_add(handover->segments[i].back, call->at.key.queue,
                       &handover->segments[i].partition);
        pop_call_failed(call); /* goes on with another lease id */
    }
}

void pop_handover_return(struct pop_handover *handover)
{
    for (size_t i = 0; i < handover->count; i++)
        if (handover->segments[i].back != NULL)
            pop_return_send(handover->segments[i].back);
    free(handover);
}
