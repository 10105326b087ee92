/* Turns a claim's result, or a deadline, into an answer or another attempt. */
#include "worker/pop/pop_answer.h"

#include "shm/maintenance.h"
#include "worker/admission/answer_room.h"
#include "worker/pop/pop_deliver.h"
#include "worker/pop/pop_encrypted.h"
#include "worker/pop/pop_exhausted.h"
#include "worker/pop/pop_gather.h"
#include "worker/pop/pop_return.h"
#include "worker/pop/pop_skips.h"
#include "worker/pop/pop_stop.h"

enum {
    POP_SOON_MS = 20,
    POP_LATE_MS = 2000, /* a claim may come so late: clients wait five seconds longer */
    /* How long a pop without wait looks again ... */
    POP_MAKING_MS = 2000, /* ... while cursor rows are being made */
    POP_LOCKED_MS = 250,  /* ... for what others had locked or emptied just then */
    POP_MISSES_MAX = 3,
};

void pop_call_again(struct pop_call *call, enum pop_step step)
{
    bool late =
        loop_now_ms(call->w->loop) >= call->deadline_ms; /* its timer may have fired in vain */
    if (late && !call->wait && call->r != NULL) {
        pop_call_failed(call);
        return;
    }
    pop_call_queue(call, step, true);
    if (call->r == NULL)
        pop_call_free(call);
    else if (late)
        pop_call_answer_empty(call);
}

void pop_call_free(struct pop_call *call)
{
    struct worker *w = call->w;
    loop_timer_cancel(w->loop, &call->deadline_timer);
    pop_call_return_turn(call);
    bool was_queued = call->state == POP_QUEUED;
    pop_call_move(call, POP_IDLE, NULL, false);
    if (was_queued && call->set != NULL)
        pop_park_unprobed(call->set); /* the set goes on looking with another call */
    if (call->wait) {
        pop_park_leave(call);
        pop_stop_unwatch(call);
        w->pop->waiting--;
        atomic_fetch_sub(&w->slot.counters->pop_parked, 1);
    }
    pop_labelled_drop(call->labelled);
    free(call->picks);
    free(call);
}

/* A pop by labels is told the policy only if it has a wish. An empty list has none of its own. */
static struct pop_result pop_result_of(const struct pop_call *call, enum pop_outcome outcome)
{
    struct pop_result result = {.outcome = outcome};
    enum pop_policy asked = call->conflation == POP_YES ? POP_CONFLATES : POP_PLAIN;
    enum pop_policy policy = call->policy;
    if (call->kind == POP_OF_LABELS && call->conflation == POP_UNSAID)
        return result;
    if (policy == POP_POLICY_UNKNOWN && call->set != NULL)
        policy = call->set->policy;
    if (policy == POP_POLICY_UNKNOWN || (call->kind == POP_OF_LIST && outcome == POP_EMPTY))
        policy = asked;
    result.conflates = policy == POP_CONFLATES;
    result.conflation_differs = call->conflation != POP_UNSAID && policy != asked;
    return result;
}

/* The call lives on without its client. */
static void pop_tell(struct pop_call *call, const struct pop_result *result)
{
    bool told = call->r == NULL;
    call->r = NULL;
    if (!told)
        call->caller->done(call->caller, result);
}

static void pop_tell_empty(struct pop_call *call)
{
    struct pop_result result = pop_result_of(call, POP_EMPTY);
    WORKER_COUNT(call->w, pop_empty, call->r != NULL);
    pop_tell(call, &result);
}

void pop_call_answer_empty(struct pop_call *call)
{
    pop_tell_empty(call);
    pop_call_free(call);
}

/* An outage must not end consumers, so it refuses no poll: that is held until its deadline. */
static void pop_call_refuse(struct pop_call *call, enum pop_outcome outcome)
{
    pop_tell(call, &(struct pop_result){.outcome = outcome});
    pop_call_free(call);
}

void pop_deadline(struct loop_timer *timer)
{
    struct pop_call *call = TABLE_OWNER(timer, struct pop_call, deadline_timer);
    if (!call->wait && call->state == POP_IDLE) { /* pop_looks_again() */
        loop_timer_set(call->w->loop, timer, call->deadline_ms);
        pop_call_again(call, POP_SEARCH_ALL);
        return;
    }
    /* While the database is away there is nothing to wait for. */
    uint64_t last_ms = call->deadline_ms + (pg_lane_connected(call->w->pop_lane) ? POP_LATE_MS : 0);
    if (call->wait && call->state == POP_QUEUED && !call->looked &&
        loop_now_ms(call->w->loop) < last_ms) {
        /* Every poll looks once, with timeout=0 too. */
        loop_timer_set(call->w->loop, timer, last_ms);
        return;
    }
    if (call->state == POP_CLAIMING) {
        /* Answered with what the claim brings. If that takes too long, it is handed back: not so
         * with autoAck, where it would be lost. */
        if (!call->wait || call->auto_ack)
            return;
        if (loop_now_ms(call->w->loop) < last_ms)
            loop_timer_set(call->w->loop, timer, last_ms);
        else
            pop_tell_empty(call);
        return;
    }
    if (call->wait)
        pop_call_answer_empty(call);
    else if (call->bytes > 0 && pg_lane_connected(call->w->pop_lane))
        pop_call_refuse(call, POP_OVERLOADED);
    else
        pop_call_refuse(call, POP_UNAVAILABLE);
}

/* Who does not wait is told "nothing" only if that was so: not while cursor rows are being made,
 * nor when the claim has passed over what others had locked or emptied just then. It looks again
 * after pauses that grow: the others may have a slow disk. True: it will. */
static bool pop_looks_again(struct pop_call *call, int64_t retry_after_ms)
{
    uint64_t now = loop_now_ms(call->w->loop);
    uint64_t *first_ms = retry_after_ms == 0 ? &call->making_ms : &call->locked_ms;
    if (*first_ms == 0)
        *first_ms = now;
    uint64_t since = now - *first_ms;
    if (pop_call_trusts_board(call) || call->r == NULL || call->w->stopping || retry_after_ms < 0 ||
        retry_after_ms > POP_SOON_MS ||
        since >= (retry_after_ms == 0 ? POP_MAKING_MS : POP_LOCKED_MS))
        return false;
    pop_call_move(call, POP_IDLE, NULL, false);
    loop_timer_set(call->w->loop, &call->deadline_timer, now + 1 + since);
    return true;
}

void pop_call_empty(struct pop_call *call, int64_t retry_after_ms, enum pop_lack lack)
{
    if (pop_looks_again(call, retry_after_ms))
        return;
    if (retry_after_ms == 0)
        retry_after_ms = POP_SOON_MS;
    int64_t fallback_ms = call->w->settings.fallback_poll_ms;
    if (call->skips_known > 0 && (retry_after_ms < 0 || retry_after_ms > fallback_ms))
        retry_after_ms = fallback_ms; /* no wake-up tells of the end of a skip */
    struct pop_set *set = call->set;
    bool leaves = call->r == NULL || !call->wait || call->w->stopping ||
                  maintenance_is_on(call->w->shm, MAINTENANCE_POP) ||
                  loop_now_ms(call->w->loop) >= call->deadline_ms;
    pop_call_move(call, POP_IDLE, NULL, false);
    if (!leaves)
        pop_call_move(call, POP_PARKED, &set->parked, true);
    if (set != NULL)
        pop_park_probed(set, retry_after_ms, lack); /* may send the call to look again */
    if (leaves)
        pop_call_answer_empty(call);
}

void pop_outlook_add(struct pop_call *call, struct board_key key, int64_t again_ms, bool blocked)
{
    struct pop_outlook *rest = &call->rest;
    rest->blocked |= blocked;
    if (again_ms < 0)
        return;
    if (!blocked && !pop_ack_serves(call))
        board_want(call->w->shm, key);
    if (!blocked && again_ms > call->w->settings.fallback_poll_ms)
        again_ms = call->w->settings.fallback_poll_ms; /* see pop_park_probed() */
    if (rest->again_ms < 0 || again_ms < rest->again_ms)
        rest->again_ms = again_ms;
}

void pop_call_empty_in_part(struct pop_call *call)
{
    if (call->rest.has_work)
        pop_call_missed(call);
    else
        pop_call_empty(call, call->rest.again_ms,
                       call->rest.blocked ? POP_LACKS_ROOM : POP_LACKS_WORK);
}

void pop_call_missed(struct pop_call *call)
{
    bool late = loop_now_ms(call->w->loop) >= call->claim_until_ms;
    if (late && call->wait && call->r != NULL && !call->w->stopping) {
        call->looked = false; /* so a poll with a short timeout still gets its search */
        pop_call_queue(call, POP_SEARCH_ALL, true);
        return;
    }
    pop_call_again(call,
                   ++call->misses < POP_MISSES_MAX ? pop_call_first_step(call) : POP_SEARCH_ALL);
}

void pop_call_failed(struct pop_call *call)
{
    if (call->wait) {
        pop_call_change_lease(call);
        pop_call_empty(call, call->w->settings.fallback_poll_ms, POP_LACKS_WORK);
        return;
    }
    pop_call_move(call, POP_IDLE, NULL, false);
    pop_call_refuse(call, POP_UNAVAILABLE);
}

void pop_call_lacks_queue(struct pop_call *call)
{
    pop_call_move(call, POP_IDLE, NULL, false);
    if (call->set != NULL)
        pop_park_unprobed(call->set);
    pop_call_refuse(call, POP_NO_QUEUE);
}

/* The search that covers what the last claim has. */
static enum pop_step pop_call_search_step(const struct pop_call *call)
{
    return call->step == POP_ASK_BOARD ? POP_SEARCH_ONE : call->step;
}

void pop_call_declined(struct pop_call *call, const PGresult *r, int row)
{
    struct worker *w = call->w;
    call->bytes = (size_t)-pg_get_int4(r, row, POP_TAKE);
    call->looked = false; /* so a poll with a short timeout still gets its claim */
    /* A pop without wait has a short deadline, which is meant for a database that is away. */
    uint64_t patient_ms = call->started_ms + (uint64_t)w->settings.request_timeout_ms;
    if (!call->wait && !call->of_ack && call->deadline_ms < patient_ms)
        call->deadline_ms = patient_ms;
    loop_timer_set(w->loop, &call->deadline_timer, call->deadline_ms);
    if (call->bytes > (size_t)answer_room_most(w)) {
        call->step = pop_call_search_step(call);
        pop_call_line_up(call, &w->pop->large, false);
    } else {
        pop_call_queue(call, call->step, true);
    }
    if (call->r == NULL || (call->wait && w->stopping))
        pop_call_answer_empty(call);
}

static void pop_call_search_again(struct pop_call *call)
{
    pop_call_change_lease(call); /* or a nack would count as a repeat of the filing */
    pop_call_again(call, pop_call_search_step(call));
}

static struct pop_return *pop_call_leases(const struct pop_call *call, const PGresult *r, int first,
                                          int last)
{
    struct pop_return *back = pop_return_new(call, (size_t)(last - first));
    for (int row = first; row < last; row++) {
        struct uuid id = pg_get_uuid(r, row, POP_PARTITION_ID);
        pop_return_add(back, pop_row_queue(r, row), &id);
    }
    return back;
}

static bool pop_call_is_drained(const struct pop_call *call)
{
    if (!call->wait || call->leaves_more || call->kind == POP_OF_LABELS || !pop_ready_serves(call))
        return false;
    for (size_t i = 0; i < call->count; i++)
        if (!board_is_idle(call->w->shm, call->entries[i].key))
            return false;
    return true;
}

/* What the set's next claim would be told, or 0 if that might get something. */
static int64_t pop_call_next_ms(const struct pop_call *call, const PGresult *r, int first, int last)
{
    int64_t ms = pop_row_is_job(r, first) ? pop_row_retry_ms(r, last - 1) : 0;
    return ms == 0 || !pop_call_is_single(call) || board_has_ready(call->w->shm, call->at.key) ? 0
                                                                                               : ms;
}

static void pop_call_handed_back(struct pop_call *call)
{
    if (call->undecryptable != NULL) {
        pop_tell(call,
                 &(struct pop_result){.outcome = POP_UNDECRYPTABLE, .error = call->undecryptable});
        pop_call_free(call);
        return;
    }
    call->policy = POP_POLICY_UNKNOWN;
    pop_call_change_lease(call);
    pop_call_begin(call);
    pop_call_again(call, POP_SEARCH_ALL);
}

void pop_call_deliver(struct pop_call *call, const PGresult *r, int first, int last)
{
    if (pg_get_int4(r, first, POP_TAKE) == 0) {
        pop_exhausted_file(call, r, first, first + 1 == last ? pop_call_search_again : NULL);
        if (++first == last)
            return;
    }
    pop_call_move(call, POP_IDLE, NULL, false);
    if (call->set != NULL)
        pop_park_served(call->set, pop_call_next_ms(call, r, first, last));
    if (call->r == NULL) {
        pop_return_send(pop_call_leases(call, r, first, last));
        pop_call_free(call);
        return;
    }
    struct pop_result result = pop_result_of(call, POP_DELIVERED);
    struct pop_fault fault;
    ssize_t messages = pop_deliver(call, r, first, last, &result, &fault);
    if (messages < 0) {
        if (!pop_skips_add(call, fault.queue, fault.err.text))
            call->undecryptable = arena_cstr(request_arena(call->r), slice_of(fault.err.text));
        pop_call_move(call, POP_CLAIMING, NULL, false);
        pop_return_await(pop_call_leases(call, r, first, last), call, pop_call_handed_back);
        return;
    }
    if (messages == 0) { /* none can be read: nothing to acknowledge */
        pop_call_answer_empty(call);
        return;
    }
    WORKER_COUNT(call->w, pop_messages, (size_t)messages);
    if (call->caller->receipt != NULL)
        *call->caller->receipt =
            (struct pop_receipt){pop_call_leases(call, r, first, last),
                                 loop_now_ms(call->w->loop) +
                                     (uint64_t)pg_get_int4(r, first, POP_LEASE_SECONDS) * 1000 / 2};
    if (call->commits_late) {
        pop_encrypted_commit(call, r, first, last, &result);
    } else {
        result.drained = pop_call_is_drained(call);
        pop_tell(call, &result);
    }
    pop_call_free(call);
}
