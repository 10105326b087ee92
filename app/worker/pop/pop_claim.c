/* Claims that SQL searches for. Calls that search one queue travel to PostgreSQL together, as many
 * as there are when a connection comes free (pop fusion). One that searches several goes alone. */
#include "worker/pop/pop_claim.h"

#include "base/clock.h"
#include "base/logger.h"
#include "fcgi/request_input.h"
#include "worker/pop/pop_answer.h"
#include "worker/pop/pop_encrypted.h"
#include "worker/pop/pop_gather.h"
#include "worker/pop/pop_labels.h"
#include "worker/pop/pop_ready.h"
#include "worker/pop/pop_refresh.h"
#include "worker/pop/pop_search.h"
#include "worker/pop/pop_size.h"

static void claim_free(struct pop_search *claim)
{
    pacer_ended(&claim->line->pacer);
    free(claim);
}

static void claim_policy(struct pop_call *call, const PGresult *r, int row)
{
    pop_call_set_policy(call, pg_is_null(r, row, POP_CONFLATION)    ? POP_MIXED
                              : pg_get_bool(r, row, POP_CONFLATION) ? POP_CONFLATES
                                                                    : POP_PLAIN);
}

/* The search has found nothing in the key's queue. row: what it says of later; -1 = nothing is
 * pending. Key 0 stands for all queues with the call's labels. */
static void claim_note_empty(const struct pop_search *claim, struct pop_call *call,
                             struct board_key key, const PGresult *r, int row)
{
    struct shm *shm = call->w->shm;
    struct board_search search = {claim->asked_us, row < 0 ? -1 : pop_row_retry_ms(r, row),
                                  row >= 0 && pg_get_bool(r, row, POP_BLOCKED)};
    pop_outlook_add(call, key, search.next_ms, search.blocked);
    if (key.queue == 0)
        return;
    if (search.blocked)
        pop_refresh_close(call->w, key, claim->asked_us);
    if (call->has_jobs_turn)
        pop_ready_jobs(call, r, row, claim->asked_us);
    else if (pop_ready_serves(call)) /* stale partitions must not pass for a backlog */
        board_missed_all(shm, key, claim->asked_us);
    if (call->kind != POP_OF_PARTITION && (row < 0 || !pg_get_bool(r, row, POP_HELD)))
        board_searched(shm, key, &search);
}

/* The rows from `first` on have messages, or say that the claim is too large. */
static void claim_deliver(const struct pop_search *claim, struct pop_call *call, const PGresult *r,
                          int first, int last)
{
    claim_policy(call, r, first);
    if (pop_size_declined(r, first)) {
        pop_call_declined(call, r, first);
        return;
    }
    if (pop_row_is_job(r, first))
        pop_ready_jobs(call, r, last - 1, claim->asked_us);
    else
        pop_ready_note(call, r, first, last, claim->asked_us);
    pop_call_deliver(call, r, first, last);
}

static bool row_is_empty(const PGresult *r, int row)
{
    return pg_is_null(r, row, POP_PARTITION_ID) && !pop_size_declined(r, row);
}

/* For a search whose rows are all about one entry, or about all queues with some labels. */
static void claim_settle(const struct pop_search *claim, struct pop_call *call, const PGresult *r,
                         int first, int last)
{
    if (!row_is_empty(r, first)) {
        claim_deliver(claim, call, r, first, last);
        return;
    }
    if (call->step == POP_SEARCH_ONE && pg_is_null(r, first, POP_QUEUE) &&
        call->kind == POP_OF_LABELS) { /* the queue has lost them */
        call->set->labels_doubted = true;
        pop_call_return_turn(call);
        pop_call_missed(call);
        return;
    }
    claim_policy(call, r, first);
    claim_note_empty(claim, call, call->at.key, r, first);
    if (pg_get_bool(r, first, POP_HELD))
        pop_call_empty(call, pop_row_retry_ms(r, first), POP_LACKS_BATCH);
    else
        pop_call_empty_in_part(call);
}

/* For a search of several entries. Each that it has passed over has an empty row, or none if
 * nothing is pending there. The rows of a delivery come last. */
static void claim_settle_list(const struct pop_search *claim, struct pop_call *call,
                              const PGresult *r)
{
    int rows = PQntuples(r), served = 0, row = 0;
    while (served < rows && row_is_empty(r, served))
        served++;
    size_t passed =
        served < rows ? (size_t)pg_get_int4(r, served, POP_CLAIM) - 1 : pop_search_count(call);
    for (size_t i = 0; i < passed; i++) {
        bool has_row = row < served && (size_t)pg_get_int4(r, row, POP_CLAIM) == i + 1;
        claim_note_empty(claim, call, call->entries[pop_search_pick(call, i)].key, r,
                         has_row ? row++ : -1);
    }
    if (served == rows) {
        pop_call_empty_in_part(call);
        return;
    }
    if (call->kind != POP_OF_LABELS)
        pop_call_select(call, pop_search_pick(call, passed));
    claim_deliver(claim, call, r, served, rows);
}

static void claim_settle_all(struct pop_search *claim, const PGresult *r)
{
    struct pop_call *only = claim->calls[0];
    if (only->step == POP_SEARCH_SOME ||
        (only->step == POP_SEARCH_ALL && only->kind != POP_OF_LABELS)) {
        claim_settle_list(claim, only, r);
        return;
    }
    if (PQntuples(r) > 0 && !pg_is_null(r, 0, POP_PARTITION_ID) && pop_row_is_job(r, 0))
        pacer_gather(&claim->line->pacer, PACER_CLAIM, claim->count);
    size_t settled = 0;
    for (int first = 0, last; first < PQntuples(r); first = last, settled++) {
        size_t i = (size_t)pg_get_int4(r, first, POP_CLAIM) - 1;
        if (i >= claim->count || claim->calls[i] == NULL)
            die("log_pop_multi_v1 answered claim %zu of %zu out of order", i + 1, claim->count);
        last = pop_rows_end(r, first, i);
        claim_settle(claim, claim->calls[i], r, first, last);
        claim->calls[i] = NULL;
    }
    if (settled != claim->count)
        die("log_pop_multi_v1 answered %zu of %zu claims", settled, claim->count);
}

static void claim_retry_alone(struct pop_search *claim);

static void claim_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct pop_search *claim = TABLE_OWNER(job, struct pop_search, job);
    /* 57P..: the server stops. That is no call's fault, and they must not wait for its return. */
    if (outcome->status == PG_REFUSED && claim->count > 1 &&
        memcmp(outcome->sqlstate, "57P", 3) != 0) {
        claim_retry_alone(claim);
    } else if (pop_encrypted_needs_lease(outcome)) {
        pop_encrypted_remember(claim->calls[0]);
        pop_call_again(claim->calls[0], claim->calls[0]->step);
    } else if (outcome->status == PG_REFUSED && memcmp(outcome->sqlstate, "QP001", 5) == 0) {
        pop_call_lacks_queue(claim->calls[0]);
    } else if (outcome->status != PG_DONE) {
        logger_warn("pop", "claim of %zu pops failed: %s", claim->count, outcome->text);
        for (size_t i = 0; i < claim->count; i++) {
            if (outcome->status == PG_REFUSED && claim->calls[i]->set != NULL)
                pop_park_refused(claim->calls[i]->set);
            pop_call_failed(claim->calls[i]);
        }
    } else {
        WORKER_COUNT(claim->line->pacer.w, pop_commits, 1);
        claim_settle_all(claim, outcome->result);
    }
    claim_free(claim);
}

/* See pop_group_warn_v1. Only calls that search one queue share a statement. */
static void claim_noticed(struct pg_job *job, const PGresult *notice)
{
    const struct pop_search *claim = TABLE_OWNER(job, struct pop_search, job);
    const char *code = PQresultErrorField(notice, PG_DIAG_SQLSTATE);
    const char *queue = PQresultErrorField(notice, PG_DIAG_MESSAGE_DETAIL);
    const char *group = PQresultErrorField(notice, PG_DIAG_MESSAGE_HINT);
    if (code == NULL || strcmp(code, "QP002") != 0 || queue == NULL || group == NULL)
        return;
    for (size_t i = 0; i < claim->count; i++) {
        const struct pop_call *call = claim->calls[i];
        if (call->r != NULL && (claim->count == 1 || (slice_is(call->at.queue, queue) &&
                                                      slice_is(call->at.group, group))))
            request_warn(call->r, "%s", PQresultErrorField(notice, PG_DIAG_MESSAGE_PRIMARY));
    }
}

static struct pop_search *claim_new(struct pop_line *line, const struct pop_call *first)
{
    struct pop_search *claim = mem_zalloc(sizeof *claim);
    claim->line = line;
    claim->asked_us = clock_mono_us();
    claim->job.done = claim_done;
    claim->job.noticed = claim_noticed;
    pop_search_prepare(claim, first);
    pacer_started(&line->pacer);
    return claim;
}

static void claim_add(struct pop_search *claim, struct pop_call *call)
{
    pop_call_move(call, POP_CLAIMING, NULL, false);
    call->looked = true;
    if (!call->partial) {
        call->rest = (struct pop_outlook){.again_ms = -1};
        if (call->set != NULL) /* this look sees every wake-up so far */
            call->set->again = call->set->again_for_room = false;
    }
    claim->job.relaxed = (claim->count == 0 || claim->job.relaxed) && pop_call_is_relaxed(call);
    claim->calls[claim->count++] = call;
}

/* One call that SQL refuses must not fail its neighbours. */
static void claim_retry_alone(struct pop_search *claim)
{
    struct worker *w = claim->line->pacer.w;
    for (size_t i = 0; i < claim->count; i++) {
        struct pop_search *alone = claim_new(claim->line, claim->calls[i]);
        claim_add(alone, claim->calls[i]);
        WORKER_COUNT(w, pop_claims, 1);
        pg_lane_submit(w->pop_lane, &alone->job);
    }
}

static void claim_send(struct pop_line *line, size_t most_calls)
{
    struct worker *w = line->pacer.w;
    struct pop_call *call;
    struct pop_search *claim = NULL;
    size_t count = 0, largest = 0;
    while (count < most_calls && (call = pop_line_next(line)) != NULL &&
           pop_size_fits(call, count, &largest)) {
        if (pop_park_too_late(call))
            continue;
        if (call->step == POP_RESOLVE) {
            pop_labels_resolve(line, call);
            return;
        }
        if (count++ == 0)
            claim = claim_new(line, call);
        claim_add(claim, call);
    }
    WORKER_COUNT(w, pop_claims, count);
    if (claim != NULL)
        pg_lane_submit(w->pop_lane, &claim->job);
}

static void claim_fire(struct loop_task *task)
{
    struct pop_line *line = TABLE_OWNER(task, struct pop_line, fire_task);
    while (pop_line_may_fire(line))
        claim_send(line, line == &line->pacer.w->pop->searched ? POP_SEARCH_MAX : 1);
}

void pop_claim_start(struct pop_engine *engine)
{
    pop_line_init(&engine->searched, engine->w, claim_fire);
    pop_line_init(&engine->lists, engine->w, claim_fire);
    pop_line_init(&engine->large, engine->w, claim_fire);
}
