/* Finds parked polls for the segments of a push. SQL decides whether each gets a lease, and a poll
 * that gets none makes an ordinary claim. */
#include "worker/pop/claim/pop_handover.h"

#include "base/clock.h"
#include "log/job_id.h"
#include "worker/pop/claim/pop_attempt.h"
#include "worker/pop/claim/pop_board.h"
#include "worker/pop/claim/pop_size.h"
#include "worker/pop/deliver/pop_return.h"
#include "worker/pop/wait/pop_wake.h"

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

/* Attaches the set's first parked call, with the queue as its target. NULL: it does not qualify.
 * A claim that commits at once does not, because a lost result would lose the message. */
static struct pop_call *handover_attach(struct pop_set *set, struct slice queue,
                                        struct board_key key)
{
    struct pop_call *call = FAIR_FIRST(&set->parked, struct pop_call);
    if (call == NULL || loop_now_ms(call->w->loop) >= call->wait.claim_until_ms ||
        pop_call_auto_commits(call) || !pop_attempt_uses_board(call))
        return NULL;
    const struct pop_entry *entries =
        set->by_labels ? set->labelled->entries : call->request->entries;
    size_t count = set->by_labels ? set->labelled->count : call->request->count;
    for (size_t i = 0; i < count; i++) {
        if (entries[i].key.queue == key.queue && entries[i].key.group == key.group &&
            slice_equal(entries[i].queue, queue)) {
            set->engine->events->attached(call);
            pop_attempt_select(call, i);
            return call;
        }
    }
    return NULL;
}

/* Whether the set's running claims take all known work, and all are for the watch's queue. */
static bool watch_keeps_up(const struct pop_watch *watch)
{
    const struct pop_set *set = watch->set;
    struct shm *shm = set->engine->w->shm;
    for (size_t i = 0; i < set->watch_count; i++) {
        const struct pop_watch *each = &set->watches[i];
        if (!board_is_idle(shm, each->key) || (each != watch && board_awaits_claim(shm, each->key)))
            return false;
    }
    return true;
}

/* Attaches a call whose next message would be the segment's first. A set of several queues must
 * have `polls` calls parked, because the same push may also store in a queue that goes first. */
static struct pop_call *handover_find(struct worker *w, const struct pop_handover_segment *segment,
                                      size_t polls)
{
    if (w->stopping)
        return NULL;
    const struct pop_watch *watch =
        pop_wake_first_watch(w, table_hash(segment->queue, (struct slice){0}));
    for (; watch != NULL; watch = pop_wake_next_watch(watch)) {
        struct pop_set *set = watch->set;
        if (set->parked.length < (pop_set_is_single(set) ? 1 : polls))
            continue;
        bool is_next = set->attempts == 0
                           ? board_is_drained(w->shm, watch->key, &segment->partition)
                           : job_id_is(&segment->partition) && watch_keeps_up(watch);
        struct pop_call *call = is_next ? handover_attach(set, segment->queue, watch->key) : NULL;
        if (call != NULL)
            return call;
    }
    return NULL;
}

/* The most calls that can share the segment. */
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
        if (h->count == HANDOVER_CALLS_MAX)
            return met;
        call =
            handover_attach(call->wait.set, call->attempt.target.queue, call->attempt.target.key);
        if (call == NULL)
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
        struct pop_call *call = handover_find(w, s, count == 1 ? 1 : demand);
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
    PG_ARRAY(params, PG_TEXT, count, calls[i]->attempt.target.group);
    PG_ARRAY(params, PG_INT4, count, pop_call_ordered_budget(calls[i]));
    PG_ARRAY(params, PG_INT4, count, calls[i]->attempt.target.lease_seconds);
    PG_ARRAY(params, PG_TEXT, count, pop_call_lease(calls[i]));
    pop_bind_chosen(params, calls, count);
    PG_ARRAY(params, PG_INT4, count, pop_call_width(calls[i]));
    PG_ARRAY(params, PG_TEXT, count, calls[i]->attempt.target.queue);
    pop_bind_labels(params, calls, count);
    PG_ARRAY(params, PG_INT4, count, handover->segments[i] + 1);
    PG_ARRAY(params, PG_INT4, count, (int32_t)calls[i]->wait.set->parked.length);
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
            pop_board_note_jobs(h->calls[i], r, row, h->asked_us);
        else
            pop_board_note_batch(h->calls[i], r, row, pg_get_bool(r, row, POP_MORE));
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
        pop_attempt_note_policy(calls[i], POP_PLAIN);
        pop_report(calls[i], pop_rows_leased(r, first, last));
        calls[i] = NULL;
    }
    for (size_t i = handover->count; i-- > 0;) /* each goes to the front of its line */
        if (calls[i] != NULL)
            pop_report(calls[i], (struct pop_claim){.status = CLAIM_UNDECIDED,
                                                    .next_step = pop_attempt_first_step(calls[i])});
    free(handover);
}

void pop_handover_lost(struct pop_handover *handover)
{
    for (size_t i = 0; i < handover->count; i++) {
        struct pop_call *call = handover->calls[i];
        handover->backs[i] = pop_return_new(call, 1);
        pop_return_add(handover->backs[i], call->attempt.target.key.queue,
                       &handover->partitions[handover->segments[i]]);
        pop_report(call, (struct pop_claim){.status = CLAIM_FAILED});
    }
}

void pop_handover_return(struct pop_handover *handover)
{
    for (size_t i = 0; i < handover->count; i++)
        pop_return_send(handover->backs[i]);
    free(handover);
}
