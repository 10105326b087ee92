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
#include "worker/pop/pop_size.h"

#include <stdlib.h>

enum { HANDOVER_CALLS_MAX = 64, HANDOVER_CALL = POP_MORE + 1 };

struct pop_handover {
    struct worker *w;
    uint64_t asked_us;
    struct uuid partitions[POP_HANDOVER_MAX]; /* by segment */
    size_t count;
    struct pop_call *calls[HANDOVER_CALLS_MAX];
    uint8_t segments[HANDOVER_CALLS_MAX];
    struct pop_return *backs[HANDOVER_CALLS_MAX]; /* see pop_handover_lost() */
};

/* The most calls that can share it. */
static size_t segment_demand(const struct pop_handover_segment *segment)
{
    return job_id_is(&segment->partition) ? segment->messages : 1;
}

/* Adds the call, and others of its set while jobs are left. Returns the demand that they meet. */
static size_t handover_fill(struct pop_handover *h, size_t segment, size_t demand,
                            struct pop_call *call)
{
    for (size_t met = 0;;) {
        h->segments[h->count] = (uint8_t)segment;
        h->calls[h->count++] = call;
        met += (size_t)pop_call_width(call);
        if (met >= demand)
            return demand;
        if (h->count == HANDOVER_CALLS_MAX || (call = pop_park_offer_next(call)) == NULL)
            return met;
    }
}

struct pop_handover *pop_handover_offer(struct worker *w,
                                        const struct pop_handover_segment *segments, size_t count)
{
    struct pop_handover *h = NULL;
    size_t demand = 0;
    for (size_t i = 0; i < count; i++)
        demand += segment_demand(&segments[i]);
    for (size_t i = 0; i < count && (h == NULL || h->count < HANDOVER_CALLS_MAX); i++) {
        const struct pop_handover_segment *s = &segments[i];
        struct pop_call *call =
            pop_park_offer(w->pop, s->queue, &s->partition, count == 1 ? 1 : demand);
        if (call == NULL)
            continue;
        if (h == NULL) {
            h = mem_zalloc(sizeof *h);
            h->w = w;
            h->asked_us = clock_mono_us();
        }
        h->partitions[i] = s->partition;
        demand -= handover_fill(h, i, segment_demand(s), call);
    }
    return h;
}

void pop_handover_bind(const struct pop_handover *handover, struct pg_params *params)
{
    struct pop_call *const *calls = handover->calls;
    size_t count = handover->count;
    PG_ARRAY(params, PG_TEXT, count, calls[i]->at.group);
    PG_ARRAY(params, PG_INT4, count, pop_call_ordered_budget(calls[i]));
    PG_ARRAY(params, PG_INT4, count, calls[i]->at.lease_seconds);
    PG_ARRAY(params, PG_TEXT, count, pop_call_lease(calls[i]));
    pop_bind_chosen(params, calls, count);
    PG_ARRAY(params, PG_INT4, count, pop_call_width(calls[i]));
    PG_ARRAY(params, PG_TEXT, count, calls[i]->at.queue);
    pop_bind_labels(params, calls, count);
    PG_ARRAY(params, PG_INT4, count, handover->segments[i] + 1);
    PG_ARRAY(params, PG_INT4, count, (int32_t)calls[i]->set->parked.length);
    pg_param_int4(params, pop_size_most(handover->w, count));
}

/* The index of the call that the row is for; -1 = none. r may be NULL. */
static int row_call(const PGresult *r, int row)
{
    return row >= PQntuples(r) || pg_is_null(r, row, HANDOVER_CALL)
               ? -1
               : pg_get_int4(r, row, HANDOVER_CALL) - 1;
}

/* The last lease of each segment tells the ready board what is left. */
static void handover_note(const struct pop_handover *h, const PGresult *r)
{
    for (int row = 0; row < PQntuples(r); row++) {
        int i = row_call(r, row), next = row_call(r, row + 1);
        if (i < 0 || (next >= 0 && h->segments[next] == h->segments[i]))
            continue;
        if (pop_row_is_job(r, row))
            pop_ready_jobs(h->calls[i], r, row, h->asked_us);
        else
            pop_ready_leased(h->calls[i], r, row, pg_get_bool(r, row, POP_MORE));
    }
}

void pop_handover_end(struct pop_handover *handover, const PGresult *r)
{
    struct pop_call **calls = handover->calls;
    handover_note(handover, r);
    for (int first = 0, last = 1; first < PQntuples(r); first = last++) {
        int i = row_call(r, first);
        if (i < 0)
            continue;
        while (row_call(r, last) == i)
            last++;
        WORKER_COUNT(handover->w, pop_handovers, 1);
        pop_ready_deliver(calls[i], r, first, last);
        calls[i] = NULL;
    }
    for (size_t i = handover->count; i-- > 0;) /* each goes to the front of its line */
        if (calls[i] != NULL)
            pop_call_again(calls[i], pop_call_first_step(calls[i]));
    free(handover);
}

void pop_handover_lost(struct pop_handover *handover)
{
    for (size_t i = 0; i < handover->count; i++) {
        struct pop_call *call = handover->calls[i];
        handover->backs[i] = pop_return_new(call, 1);
        pop_return_add(handover->backs[i], call->at.key.queue,
                       &handover->partitions[handover->segments[i]]);
        pop_call_failed(call); /* goes on with another lease id */
    }
}

void pop_handover_return(struct pop_handover *handover)
{
    for (size_t i = 0; i < handover->count; i++)
        pop_return_send(handover->backs[i]);
    free(handover);
}
