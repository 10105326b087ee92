/* The life of a pop. Every change of a call's state is in this file.
 *
 * A call makes attempts to claim messages. One that does not wait normally makes one. A long poll
 * parks between its attempts, and holds no thread or database connection meanwhile.
 *
 *                     turn                  claimed: leased
 *   IDLE ---> QUEUED ------> CLAIMING -----------------------> answered
 *     |        ^  ^            |  | |
 *     |        |  '------------'  | '--> RELEASING, BACKING_OFF --> QUEUED
 *     |  woken |     try again    |
 *     '---> PARKED <--------------' claimed: empty
 *              '--> CLAIMING, if a push attaches it to its own statement
 *
 * States
 *
 *   IDLE         New, or in no list while an event is being handled.
 *   NAMING       New, and waits until its consumer's name is stored (claim/pop_holders.h).
 *   QUEUED       In a line (claim/pop_line.h), until a database connection is free.
 *   CLAIMING     A statement in PostgreSQL is claiming for it.
 *   PARKED       A long poll that has found nothing, in its wait set (wait/pop_set.h).
 *   BACKING_OFF  A pop without wait that found its rows locked, or found SQL still creating a new
 *                group's cursors. Its timer queues it again after a few milliseconds.
 *   RELEASING    It has leased what it cannot deliver. A statement hands that back, or files it as
 *                a dead letter, before the call is queued again or answered.
 *
 * Events
 *
 *   start      A long poll joins its wait set. It parks at once if the set knows that there is
 *              nothing. Any other call starts an attempt, and is queued. A call whose consumer is
 *              new to this worker is NAMING before it does either.
 *   turn       The call is first in its line, and a connection is free. Most calls now ask the
 *              ready board, a cache in shared memory. If that names a partition, the call claims
 *              it. If it knows of no work, a long poll parks. Otherwise the call queues for a
 *              search by SQL. A claim reaches PostgreSQL only here, or through `attached`.
 *   attached   A push of this worker tries to lease to a parked call in its own statement. An ack
 *              does the same for the idle call of its `next`.
 *   claimed    The statement has ended. Messages go to the client (deliver/pop_deliver.h). With
 *              none, a long poll parks, and another pop is answered empty. A claim that decided
 *              nothing is repeated from the front of a line.
 *   woken      The wait set has chosen the call for a new attempt (wait/pop_wake.h). The cause is
 *              a push, the end of a lease, a refresh of the board, the set's timer, or another
 *              member's success. A wake-up is only a hint. If it is lost, the keeper or that timer
 *              brings another within QUEEN_FALLBACK_POLL_MS.
 *   deadline   A long poll is answered empty, but first gets one attempt, and waits a little for a
 *              running statement. Any other pop that has got no connection by then fails.
 *   stop       The client's library is stopping (wait/pop_stop.h), so the deadline is now.
 *   interrupt  The worker stops or pop maintenance begins, so a long poll is answered empty. So is
 *              a balancer's while the database is away, and a blocked client's.
 *   left       The client has closed its connection, and the call is freed. But while a statement
 *              runs for it, the call lives on without a client, and hands back the leases that it
 *              gets (deliver/pop_return.h). A lease that was delivered, or whose worker has died,
 *              ends by an ack or by expiring in PostgreSQL. With autoAck there is no lease, so the
 *              claimed messages are lost.
 *
 * The sections below go from the smallest transitions to the events that use them. */
#include "worker/pop/request/pop_call.h"

#include "shm/maintenance.h"
#include "worker/admission/admission.h"
#include "worker/admission/answer_room.h"
#include "worker/core/group_activity.h"
#include "worker/pop/claim/pop_attempt.h"
#include "worker/pop/claim/pop_board.h"
#include "worker/pop/claim/pop_holders.h"
#include "worker/pop/claim/pop_line.h"
#include "worker/pop/claim/pop_plan.h"
#include "worker/pop/claim/pop_skips.h"
#include "worker/pop/deliver/pop_cut.h"
#include "worker/pop/deliver/pop_deliver.h"
#include "worker/pop/deliver/pop_encrypted.h"
#include "worker/pop/deliver/pop_exhausted.h"
#include "worker/pop/deliver/pop_return.h"
#include "worker/pop/request/pop_request.h"
#include "worker/pop/request/pop_result.h"
#include "worker/pop/wait/pop_wake.h"

#include <stdlib.h>

enum {
    POP_NO_CONNECTION_MS = 5000, /* the deadline of a pop without wait */
    POP_MARGIN_MS = 250,         /* only a poll's first claim starts so close to the deadline */
    POP_GRACE_MS = 2000,         /* a claim may end so long after it; clients allow five seconds */
    POP_SEEDING_MS = 2000,       /* a pop backs off for so long while SQL creates its cursors */
    POP_LOCKED_MS = 250,         /* and for so long while others have locked its rows */
    POP_TURNS_MS = 2000,         /* with autoAck, where those may be taking turns on a backlog */
    POP_MISSES_MAX = 3,          /* SQL searches after so many empty claims of named partitions */
};

enum place { AT_BACK, AT_FRONT };

static bool call_reached(const struct pop_call *call, uint64_t time_ms)
{
    return loop_now_ms(call->w->loop) >= time_ms;
}

static void call_set_timer(struct pop_call *call, uint64_t time_ms)
{
    loop_timer_set(call->w->loop, &call->wait.timer, time_ms);
}

static bool call_has_statement(const struct pop_call *call)
{
    return call->state == POP_CLAIMING || call->state == POP_RELEASING;
}

/* Transitions */

/* Takes the call out of the list of its old state. */
static void call_move(struct pop_call *call, enum pop_state state)
{
    if (call->state == POP_QUEUED)
        pop_line_remove(call);
    else if (call->state == POP_PARKED || call->state == POP_NAMING)
        fair_remove(&call->entry);
    call->state = state;
    if (call->client != NULL && state != POP_IDLE)
        request_set_waiting(call->client, state == POP_PARKED);
}

static void call_park(struct pop_call *call, enum place place)
{
    call_move(call, POP_PARKED);
    pop_attempt_return_job_partition(call);
    if (place == AT_FRONT)
        fair_prepend(&call->wait.set->parked, &call->entry);
    else
        fair_append(&call->wait.set->parked, &call->entry);
}

static void call_queue_in(struct pop_call *call, enum pop_line_id line, enum place place)
{
    call->attempt.commits_late = pop_encrypted_commits_late(call);
    pop_skips_apply(call);
    call_move(call, POP_QUEUED);
    pop_line_add(line, call, place == AT_FRONT);
}

static void call_queue(struct pop_call *call, enum pop_step step, enum place place)
{
    pop_attempt_set_step(call, step);
    call_queue_in(call, pop_line_for_step(call->attempt.step), place);
}

static void call_begin_attempt(struct pop_call *call)
{
    pop_attempt_reset(call);
    if (call->wait.set != NULL)
        pop_wake_attempt_started(call->wait.set);
}

/* Endings */

void pop_call_free(struct pop_call *call)
{
    bool was_queued = call->state == POP_QUEUED;
    loop_timer_cancel(call->w->loop, &call->wait.timer);
    pop_attempt_free(call);
    call_move(call, POP_IDLE);
    if (call->wait.set != NULL) {
        if (was_queued)
            pop_wake_attempt_cancelled(call->wait.set);
        pop_wake_leave(call);
    }
    if (call->wait.stop_waiter.wake != NULL)
        waiter_remove(call->w, &call->wait.stop_waiter);
    free(call);
}

/* Answers the client, if it is still there. The call lives on without it. */
static void call_answer(struct pop_call *call, struct pop_result result)
{
    if (call->client == NULL)
        return;
    if (result.outcome == POP_EMPTY) {
        const struct pop_entry *entry = &call->request->entries[0];
        WORKER_COUNT(call->w, pop_empty, 1);
        if (call->request->single) /* a list may have thousands of idle queues */
            group_activity_note_pop(call->w, entry->queue, entry->group);
    }
    call->client = NULL;
    call->caller->done(call->caller, &result);
}

static void call_end(struct pop_call *call, struct pop_result result)
{
    call_answer(call, result);
    pop_call_free(call);
}

static void call_end_empty(struct pop_call *call)
{
    call_end(call, pop_result_make(call, POP_EMPTY));
}

/* SQL has refused this call, so its attempt passes to another member of its set. */
static void call_end_refused(struct pop_call *call, enum pop_outcome outcome)
{
    if (call->wait.set != NULL)
        pop_wake_attempt_cancelled(call->wait.set);
    call_end(call, (struct pop_result){.outcome = outcome, .request = call->request});
}

/* An attempt has found nothing */

/* The short deadline of a pop without wait is meant for an outage, which this is not. */
static void call_extend_deadline(struct pop_call *call)
{
    const struct pop_request *request = call->request;
    uint64_t patient_ms = request->started_ms + (uint64_t)call->w->settings.request_timeout_ms;
    if (!request->wait && !request->of_ack && call->wait.deadline_ms < patient_ms)
        call->wait.deadline_ms = patient_ms;
    call_set_timer(call, call->wait.deadline_ms);
}

/* A pop without wait must not answer "empty" only because SQL was still creating a new group's
 * cursors (a retry time of 0), or because rows were locked. It backs off, for pauses that double.
 * Another pop's turn shows that the backlog is moving, so the pauses start over. Returns whether
 * it backs off. */
static bool call_back_off(struct pop_call *call, int64_t retry_after_ms)
{
    uint64_t now = loop_now_ms(call->w->loop);
    bool seeding = retry_after_ms == 0;
    uint64_t *since_ms = seeding ? &call->wait.seeding_since_ms : &call->wait.locked_since_ms;
    bool awaits_turn = call->request->auto_ack && retry_after_ms == POP_TURN_MS;
    if (*since_ms == 0 || awaits_turn)
        *since_ms = now;
    uint64_t spent_ms = now - *since_ms;
    if (call->request->trusts_board || call->client == NULL || call->w->stopping)
        return false;
    uint64_t locked_ms = call->request->auto_ack ? POP_TURNS_MS : POP_LOCKED_MS;
    if (retry_after_ms < 0 || retry_after_ms > POP_SOON_MS ||
        spent_ms >= (seeding ? POP_SEEDING_MS : locked_ms))
        return false;
    if (awaits_turn)
        call_extend_deadline(call);
    call_move(call, POP_BACKING_OFF);
    call_set_timer(call, now + (awaits_turn ? POP_TURN_MS : 1 + spent_ms));
    return true;
}

/* Ends the attempt: the call backs off, parks or is answered. Another may succeed in
 * retry_after_ms, or with -1 after a wake-up. */
static void call_found_nothing(struct pop_call *call, int64_t retry_after_ms,
                               enum pop_empty_reason reason)
{
    struct worker *w = call->w;
    if (call_back_off(call, retry_after_ms))
        return;
    if (retry_after_ms == 0)
        retry_after_ms = POP_SOON_MS;
    int64_t fallback_ms = w->settings.fallback_poll_ms;
    /* No wake-up announces that a queue which could not be decrypted may be tried again. */
    if (call->attempt.skips_serial > 0 && (retry_after_ms < 0 || retry_after_ms > fallback_ms))
        retry_after_ms = fallback_ms;

    bool parks = call->client != NULL && call->request->wait && !w->stopping &&
                 !maintenance_is_on(w->shm, MAINTENANCE_POP) &&
                 !call_reached(call, call->wait.deadline_ms);
    if (parks)
        call_park(call, AT_FRONT);
    else
        call_move(call, POP_IDLE);
    if (call->wait.set != NULL) /* this may wake the call again at once */
        pop_wake_attempt_empty(call->wait.set, retry_after_ms, reason);
    if (!parks)
        call_end_empty(call);
}

/* An outage must not end consumers, so a long poll goes on waiting instead of failing. */
static void call_failed(struct pop_call *call)
{
    if (call->request->wait) {
        pop_call_change_lease(call); /* the failed claim may have committed under the old id */
        call_found_nothing(call, call->w->settings.fallback_poll_ms, POP_NO_WORK);
        return;
    }
    call_end(call, (struct pop_result){.outcome = POP_UNAVAILABLE});
}

/* An attempt goes on */

/* Queues the call again, unless its client has left or its time is up. In that case, too, it is
 * first queued, so that pop_call_free() passes the attempt on to another member of its set. */
static void call_retry(struct pop_call *call, enum pop_step step)
{
    bool late = call_reached(call, call->wait.deadline_ms);
    if (late && !call->request->wait) {
        call_failed(call);
        return;
    }
    call_queue(call, step, AT_FRONT);
    if (late || call->client == NULL)
        call_end_empty(call);
}

/* The ready board was wrong. The call asks it again, and in the end lets SQL search. */
static void call_missed(struct pop_call *call)
{
    if (call_reached(call, call->wait.claim_until_ms) && call->request->wait &&
        call->client != NULL && !call->w->stopping) {
        call->wait.has_checked = false; /* or on_turn() would park the poll as too late */
        call_queue(call, POP_SEARCH_ALL, AT_FRONT);
        return;
    }
    bool gives_up_board = ++call->attempt.misses >= POP_MISSES_MAX;
    call_retry(call, gives_up_board ? POP_SEARCH_ALL : pop_attempt_first_step(call));
}

/* The call is next, and has not been kept waiting by a lock or an outage. */
static void call_overtaken(struct pop_call *call)
{
    call->wait.locked_since_ms = 0;
    call_extend_deadline(call);
    call_retry(call, POP_SEARCH_ONE);
}

/* The queues tried so far are empty. The call tries again if others may have work. */
static void call_empty(struct pop_call *call)
{
    const struct pop_recheck *recheck = &call->attempt.recheck;
    if (recheck->work_left)
        call_missed(call);
    else
        call_found_nothing(call, recheck->after_ms, recheck->blocked ? POP_NO_ROOM : POP_NO_WORK);
}

/* The call claims again with fewer others, or alone (claim/pop_size.h). */
static void call_too_large(struct pop_call *call, size_t answer_bytes)
{
    struct worker *w = call->w;
    const struct pop_request *request = call->request;
    call->attempt.answer_bytes = answer_bytes;
    call->wait.has_checked = false; /* or on_turn() could park a poll as too late */
    call_extend_deadline(call);

    if (answer_bytes > (size_t)answer_room_most(w)) {
        call->attempt.step = pop_attempt_search_step(call);
        call_queue_in(call, POP_LINE_LARGE, AT_BACK);
    } else {
        call_queue(call, call->attempt.step, AT_FRONT);
    }
    if (call->client == NULL || (request->wait && w->stopping))
        call_end_empty(call);
}

/* SQL has found the queues of the call's namespace or task. The call claims even if that list is
 * stale again by now, or a stream of new queues would starve it. */
static void call_resolved(struct pop_call *call)
{
    call_queue(call, pop_attempt_uses_board(call) ? POP_ASK_BOARD : POP_SEARCH_ALL, AT_FRONT);
    if (call->client == NULL || call->w->stopping ||
        (call->wait.has_checked && call_reached(call, call->wait.deadline_ms)))
        call_end_empty(call);
}

/* An attempt has leased messages */

/* Ends RELEASING, after the only message of a claim has become a dead letter. */
static void call_dead_letter_filed(struct pop_call *call)
{
    /* It was filed under the old lease id, so a nack with that id would be taken for a repeat. */
    pop_call_change_lease(call);
    call_retry(call, pop_attempt_search_step(call));
}

/* Ends RELEASING, after messages that this worker cannot decrypt have been handed back. */
static void call_handed_back(struct pop_call *call)
{
    const char *error = call->attempt.undecryptable;
    if (error != NULL) {
        call_end(call, (struct pop_result){.outcome = POP_UNDECRYPTABLE, .error = error});
        return;
    }
    pop_call_change_lease(call);
    call_begin_attempt(call);
    call_retry(call, POP_SEARCH_ALL);
}

static void call_deliver(struct pop_call *call, const PGresult *r, int first, int last)
{
    struct pop_result result = pop_result_make(call, POP_DELIVERED);
    struct pop_fault fault;
    struct buf cuts = {0};
    ssize_t messages = pop_deliver(call, r, first, last, &result, &cuts, &fault);
    if (messages < 0) {
        /* A message cannot be decrypted. A pop of several queues skips its queue; others fail. */
        if (!pop_skips_add(call, fault.queue, fault.err.text))
            call->attempt.undecryptable =
                arena_cstr(request_arena(call->client), slice_of(fault.err.text));
        call_move(call, POP_RELEASING);
        pop_return_await(pop_return_of_rows(call, r, first, last), call, call_handed_back);
    } else if (messages == 0) { /* all were unreadable */
        call_end_empty(call);
    } else if (call->attempt.commits_late) { /* the commit answers the client */
        pop_encrypted_commit(call, r, first, last, &result);
        pop_call_free(call);
    } else if (cuts.n > 0) { /* so does the statement that shortens the leases */
        const struct pop_cut *cut = (const struct pop_cut *)(const void *)cuts.p;
        for (size_t i = 0; i < cuts.n / sizeof *cut; i++)
            pop_board_note_batch(call, r, cut[i].row, true);
        pop_cut_send(call, buf_slice(&cuts), pop_return_of_rows(call, r, first, last), &result);
        pop_call_free(call);
    } else {
        result.drained = pop_result_is_drained(call);
        call_end(call, result);
    }
    buf_free(&cuts);
}

static void call_leased(struct pop_call *call, const PGresult *r, int first, int last)
{
    if (pop_row_is_exhausted(r, first)) {
        if (first + 1 == last) {
            call_move(call, POP_RELEASING);
            pop_exhausted_file(call, r, first, call_dead_letter_filed);
            return;
        }
        pop_exhausted_file(call, r, first++, NULL);
    }
    call_move(call, POP_IDLE);
    if (call->wait.set != NULL)
        pop_wake_attempt_served(call->wait.set, pop_result_next_claim_ms(call, r, first, last));
    if (call->client != NULL) {
        call_deliver(call, r, first, last);
        return;
    }
    pop_return_send(pop_return_of_rows(call, r, first, last));
    pop_call_free(call);
}

/* Events */

/* Returns whether the ready board has named a partition. If not, the call has moved on. */
static bool call_ask_board(struct pop_call *call)
{
    struct pop_plan plan = pop_plan_make(call);
    if (plan.action == PLAN_STEP) {
        call_queue(call, plan.step, AT_BACK);
    } else if (plan.action == PLAN_EMPTY) {
        call->wait.has_checked = true;
        call_empty(call);
    }
    return plan.action == PLAN_CLAIM;
}

static bool on_turn(struct pop_call *call)
{
    enum pop_step step = call->attempt.step;
    if (step == POP_AWAIT_REFRESH) {
        call_queue(call, POP_ASK_BOARD, AT_BACK);
        return false;
    }
    /* A poll's deadline is too near for another claim, so it parks, and another member tries. */
    if (call->request->wait && call->wait.has_checked &&
        call_reached(call, call->wait.claim_until_ms)) {
        call_park(call, AT_FRONT);
        pop_wake_attempt_cancelled(call->wait.set);
        return false;
    }
    if (step == POP_RESOLVE && !call->wait.set->labels_stale) {
        /* Another member has resolved the labels meanwhile. */
        call_queue(call, pop_attempt_first_step(call), AT_FRONT);
        return false;
    }
    if (step == POP_ASK_BOARD && !call_ask_board(call))
        return false;
    call->wait.has_checked |= step != POP_RESOLVE;
    call_move(call, POP_CLAIMING);
    return true;
}

static void on_attached(struct pop_call *call)
{
    call_move(call, POP_CLAIMING);
    call_begin_attempt(call);
}

static void on_claimed(struct pop_call *call, struct pop_claim claim)
{
    switch (claim.status) {
    case CLAIM_LEASED:
        call_leased(call, claim.rows, claim.first, claim.last);
        break;
    case CLAIM_EMPTY:
        call_empty(call);
        break;
    case CLAIM_TOO_FEW:
        call_found_nothing(call, claim.retry_after_ms, POP_TOO_FEW);
        break;
    case CLAIM_MISSED:
        call_missed(call);
        break;
    case CLAIM_OVERTAKEN:
        call_overtaken(call);
        break;
    case CLAIM_TOO_LARGE:
        call_too_large(call, claim.answer_bytes);
        break;
    case CLAIM_UNDECIDED:
        call_retry(call, claim.next_step);
        break;
    case CLAIM_RESOLVED:
        call_resolved(call);
        break;
    case CLAIM_NO_QUEUE:
        call_end_refused(call, POP_NO_QUEUE);
        break;
    case CLAIM_MOVED:
        call_end_refused(call, POP_MOVED);
        break;
    case CLAIM_DENIED:
        call_end_refused(call, POP_DENIED);
        break;
    case CLAIM_FAILED:
        call_failed(call);
        break;
    }
}

static void on_woken(struct pop_call *call)
{
    call_begin_attempt(call);
    call_queue(call, pop_attempt_first_step(call), AT_BACK);
}

const struct pop_events pop_call_events = {
    .turn = on_turn, .attached = on_attached, .claimed = on_claimed, .woken = on_woken};

static void on_poll_deadline(struct pop_call *call)
{
    /* While the database is away, there is no claim to wait for. */
    bool connected = pg_lane_connected(call->w->pop_lane);
    uint64_t grace_ms = call->wait.deadline_ms + (connected ? POP_GRACE_MS : 0);
    bool owed_attempt = call->state == POP_NAMING ||
                        (call->state == POP_QUEUED && !call->wait.has_checked); /* timeout=0 too */
    if (call_has_statement(call) && pop_call_auto_commits(call))
        return; /* its messages could not be handed back, so the client waits for them */
    if ((owed_attempt || call_has_statement(call)) && !call_reached(call, grace_ms))
        call_set_timer(call, grace_ms);
    else if (call_has_statement(call))
        call_answer(call, pop_result_make(call, POP_EMPTY)); /* as if the client had left */
    else
        call_end_empty(call);
}

static void on_timer(struct loop_timer *timer)
{
    struct pop_call *call = TABLE_OWNER(timer, struct pop_call, wait.timer);
    if (call->request->wait) {
        on_poll_deadline(call);
    } else if (call->state == POP_BACKING_OFF) {
        call_set_timer(call, call->wait.deadline_ms);
        call_retry(call, POP_SEARCH_ALL);
    } else if (!call_has_statement(call)) { /* otherwise the statement's result decides */
        bool too_large = call->attempt.answer_bytes > 0 && pg_lane_connected(call->w->pop_lane);
        call_end(call,
                 (struct pop_result){.outcome = too_large ? POP_OVERLOADED : POP_UNAVAILABLE});
    }
}

static void on_stop(struct waiter *waiter, uint64_t key, uint64_t, uint64_t)
{
    struct pop_call *call = TABLE_OWNER(waiter, struct pop_call, wait.stop_waiter);
    /* A wake-up for every queue also arrives here, with the key 0. */
    if (key != call->request->stop_key || call_reached(call, call->wait.deadline_ms))
        return;
    call->wait.deadline_ms = call->wait.claim_until_ms = loop_now_ms(call->w->loop);
    call_set_timer(call, call->wait.deadline_ms);
}

void pop_call_interrupt(struct pop_call *call)
{
    if (call->request->wait)
        call_end_empty(call);
}

static void on_left(struct request *client)
{
    struct pop_call *call = request_state(client);
    WORKER_COUNT(call->w, pop_gone, 1);
    call->client = NULL;
    if (call->caller->gone != NULL)
        call->caller->gone(call->caller);
    if (!call_has_statement(call))
        pop_call_free(call);
}

/* The start */

struct pop_call *pop_call_new(struct worker *w, struct request *client,
                              const struct pop_params *params, struct pop_caller *caller)
{
    struct pop_call *call = mem_zalloc(sizeof *call + pop_request_bytes(client, params));
    struct pop_request *request = (struct pop_request *)(void *)(call + 1);
    pop_request_copy(request, w, client, params);
    call->w = w;
    call->client = client;
    call->caller = caller;
    call->request = request;
    pop_call_change_lease(call);
    pop_attempt_reset(call);

    uint64_t timeout = (uint64_t)params->timeout;
    uint64_t margin = timeout / 4 < POP_MARGIN_MS ? timeout / 4 : POP_MARGIN_MS;
    call->wait.deadline_ms = request->started_ms + (request->wait ? timeout : POP_NO_CONNECTION_MS);
    call->wait.claim_until_ms = call->wait.deadline_ms - margin;
    call->wait.timer.fire = on_timer;
    return call;
}

void pop_call_run(struct pop_call *call)
{
    call_set_timer(call, call->wait.deadline_ms);
    if (call->state == POP_IDLE)
        on_woken(call);
}

/* Takes a new call, or one that is NAMING, to its first attempt or into its wait set. */
static void call_enter(struct pop_call *call)
{
    if (!pop_holders_admit(call->w, &call->request->holder)) {
        call_move(call, POP_NAMING);
        fair_append(&call->w->pop->naming, &call->entry);
    } else if (call->request->wait && pop_wake_is_known_empty(call->wait.set)) {
        call_park(call, AT_BACK);
    } else {
        call_move(call, POP_IDLE);
    }
    pop_call_run(call);
}

void pop_calls_named(struct worker *w)
{
    struct fair_list *naming = &w->pop->naming;
    for (size_t left = naming->length; left > 0 && naming->length > 0; left--)
        call_enter(FAIR_FIRST(naming, struct pop_call));
}

static void call_begin(struct pop_call *call)
{
    const struct pop_request *request = call->request;
    request_set_state(call->client, call);
    if (request->wait) {
        request_park(call->client, on_left);
        pop_wake_join(call);
        if (request->stop_key != 0) {
            call->wait.stop_waiter.wake = on_stop;
            waiter_add(call->w, &call->wait.stop_waiter, request->stop_key);
        }
    } else {
        request_park_with_body(call->client, on_left);
    }
    call_enter(call);
}

void pop_call_start(struct worker *w, struct request *client, const struct pop_params *params,
                    struct pop_caller *caller)
{
    if (maintenance_is_on(w->shm, MAINTENANCE_POP)) {
        WORKER_COUNT(w, pop_empty, 1);
        caller->done(caller, &(struct pop_result){.outcome = POP_PAUSED,
                                                  .conflates = params->conflation == POP_YES});
        return;
    }
    if (params->wait &&
        !admission_keep(client, sizeof(struct pop_call) + pop_request_bytes(client, params) +
                                    pop_set_bytes(params))) {
        caller->done(caller, &(struct pop_result){.outcome = POP_OVERLOADED});
        return;
    }
    call_begin(pop_call_new(w, client, params, caller));
}
