/* Sends searches, and reports their results. Calls that search one queue share a statement, as many
 * as are queued when a connection comes free. A call that searches several queues goes alone. */
#include "worker/pop/claim/pop_search.h"

#include "base/clock.h"
#include "base/logger.h"
#include "fcgi/request_input.h"
#include "pg/sqlstate.h"
#include "worker/batch/gather.h"
#include "worker/pop/claim/pop_attempt.h"
#include "worker/pop/claim/pop_board.h"
#include "worker/pop/claim/pop_labels.h"
#include "worker/pop/claim/pop_refresh.h"
#include "worker/pop/claim/pop_search_bind.h"
#include "worker/pop/claim/pop_size.h"
#include "worker/pop/deliver/pop_encrypted.h"
#include "worker/pop/deliver/pop_rows.h"
#include "worker/pop/wait/pop_wake.h"

#include <stdlib.h>

/* The result for one call */

static void search_note_policy(struct pop_call *call, const PGresult *r, int row)
{
    pop_attempt_note_policy(call, pg_is_null(r, row, POP_CONFLATION)    ? POP_MIXED
                                  : pg_get_bool(r, row, POP_CONFLATION) ? POP_CONFLATES
                                                                        : POP_PLAIN);
}

/* Tells the attempt and the ready board that the key's queue had nothing. `row` says when it may;
 * -1 means that nothing is pending. Queue 0 stands for all queues with the call's labels. */
static void search_note_empty(const struct pop_search *search, struct pop_call *call,
                              struct board_key key, const PGresult *r, int row)
{
    struct shm *shm = call->w->shm;
    struct board_search found = {.asked_us = search->asked_us,
                                 .next_ms = row < 0 ? -1 : pop_row_retry_ms(r, row),
                                 .blocked = row >= 0 && pg_get_bool(r, row, POP_BLOCKED)};
    pop_attempt_note_empty(call, key, found.next_ms, found.blocked);
    if (key.queue == 0)
        return;
    if (found.blocked)
        pop_refresh_close(call->w, key, search->asked_us);
    if (call->attempt.has_job_partition)
        pop_board_note_jobs(call, r, row, search->asked_us);
    else if (pop_attempt_uses_board(call)) /* the board's ready partitions were empty too */
        board_missed_all(shm, key, search->asked_us);
    if (call->request->kind != POP_OF_PARTITION && (row < 0 || !pg_get_bool(r, row, POP_HELD)))
        board_searched(shm, key, &found);
}

/* Rows [first, last) have messages, or say that the claim is too large. */
static struct pop_claim search_found(const struct pop_search *search, struct pop_call *call,
                                     const PGresult *r, int first, int last)
{
    search_note_policy(call, r, first);
    if (pop_size_declined(r, first))
        return pop_size_too_large(r, first);
    if (pop_row_is_job(r, first))
        pop_board_note_jobs(call, r, last - 1, search->asked_us);
    else
        pop_board_note_search(call, r, first, last, search->asked_us);
    return pop_rows_leased(r, first, last);
}

static bool row_is_empty(const PGresult *r, int row)
{
    return pg_is_null(r, row, POP_PARTITION_ID) && !pop_size_declined(r, row);
}

static bool row_has_moved(const PGresult *r, int row)
{
    return !pg_is_null(r, row, POP_QUEUE) && pg_get_bytes(r, row, POP_QUEUE).n == 0;
}

/* For a search whose rows are all about one entry, or about all queues with some labels. */
static struct pop_claim search_result(const struct pop_search *search, struct pop_call *call,
                                      const PGresult *r, int first, int last)
{
    if (!row_is_empty(r, first))
        return search_found(search, call, r, first, last);
    if (call->attempt.step == POP_SEARCH_ONE && call->request->kind == POP_OF_LABELS &&
        (pg_is_null(r, first, POP_QUEUE) || row_has_moved(r, first))) { /* its list is stale */
        call->wait.set->labels_stale = true;
        pop_attempt_return_job_partition(call);
        return (struct pop_claim){.status = CLAIM_MISSED};
    }
    if (row_has_moved(r, first))
        return (struct pop_claim){.status = CLAIM_MOVED};
    search_note_policy(call, r, first);
    search_note_empty(search, call, call->attempt.target.key, r, first);
    if (pg_get_bool(r, first, POP_HELD))
        return (struct pop_claim){.status = CLAIM_TOO_FEW,
                                  .retry_after_ms = pop_row_retry_ms(r, first)};
    return (struct pop_claim){.status = CLAIM_EMPTY};
}

/* For a search of several entries. Each that it has passed over has an empty row, or none if
 * nothing is pending there. The rows of a delivery come last. */
static struct pop_claim search_list_result(const struct pop_search *search, struct pop_call *call,
                                           const PGresult *r)
{
    int rows = PQntuples(r), served = 0, row = 0;
    if (rows > 0 && row_has_moved(r, 0))
        return (struct pop_claim){.status = CLAIM_MOVED};
    while (served < rows && row_is_empty(r, served))
        served++;
    size_t passed =
        served < rows ? (size_t)pg_get_int4(r, served, POP_CLAIM) - 1 : pop_search_count(call);
    for (size_t i = 0; i < passed; i++) {
        bool has_row = row < served && (size_t)pg_get_int4(r, row, POP_CLAIM) == i + 1;
        search_note_empty(search, call, call->attempt.entries[pop_search_pick(call, i)].key, r,
                          has_row ? row++ : -1);
    }
    if (served == rows)
        return (struct pop_claim){.status = CLAIM_EMPTY};
    if (call->request->kind != POP_OF_LABELS)
        pop_attempt_select(call, pop_search_pick(call, passed));
    return search_found(search, call, r, served, rows);
}

/* The result of the statement */

/* A statement serves a partition once. Without a lease, it is free again for the next call. */
static bool call_can_follow(const struct pop_call *call, const struct pop_call *served)
{
    const struct board_key *key = &call->attempt.target.key, *other = &served->attempt.target.key;
    return pop_call_auto_commits(call) && pop_call_auto_commits(served) &&
           key->queue == other->queue && key->group == other->group;
}

/* Marks the calls that got nothing, while another with autoAck has left messages for them. If
 * that one still has its lease, the next search of one queue waits for it in SQL. */
static void search_find_followers(const struct pop_search *search, const PGresult *r,
                                  bool follows[static POP_SEARCH_MAX])
{
    const struct pop_call *leaders[POP_SEARCH_MAX];
    size_t count = 0;
    for (int row = 0; row < PQntuples(r); row++) {
        size_t i = (size_t)pg_get_int4(r, row, POP_CLAIM) - 1;
        if (i >= search->count || !search->calls[i]->request->auto_ack)
            continue;
        const struct pop_call *call = search->calls[i];
        int64_t retry_ms = pop_row_retry_ms(r, row);
        if (row_is_empty(r, row)) {
            follows[i] = retry_ms == POP_TURN_MS && call->attempt.step == POP_SEARCH_ONE;
            for (size_t k = 0; k < count && retry_ms > 0 && retry_ms <= POP_SOON_MS; k++)
                follows[i] |= call_can_follow(call, leaders[k]);
        } else if (retry_ms == 0 && !pop_row_is_job(r, row) &&
                   (count == 0 || leaders[count - 1] != call)) {
            leaders[count++] = call;
        }
    }
}

static void search_report_rows(struct pop_search *search, const PGresult *r)
{
    struct pop_call *only = search->calls[0];
    if (only->attempt.step == POP_SEARCH_SOME ||
        (only->attempt.step == POP_SEARCH_ALL && only->request->kind != POP_OF_LABELS)) {
        pop_report(only, search_list_result(search, only, r));
        return;
    }
    if (PQntuples(r) > 0 && !pg_is_null(r, 0, POP_PARTITION_ID) && pop_row_is_job(r, 0))
        worker_gather(only->w, &search->line->pacer, SHARED_CLAIMS, search->count);
    size_t reported = 0;
    bool follows[POP_SEARCH_MAX] = {};
    search_find_followers(search, r, follows);
    for (int first = 0, last; first < PQntuples(r); first = last, reported++) {
        size_t i = (size_t)pg_get_int4(r, first, POP_CLAIM) - 1;
        if (i >= search->count || search->calls[i] == NULL)
            die("log_pop_multi_v1 answered claim %zu of %zu out of order", i + 1, search->count);
        last = pop_rows_end(r, first, i);
        if (follows[i])
            continue;
        pop_report(search->calls[i], search_result(search, search->calls[i], r, first, last));
        search->calls[i] = NULL;
    }
    if (reported != search->count)
        die("log_pop_multi_v1 answered %zu of %zu claims", reported, search->count);
    for (size_t i = search->count; i-- > 0;) /* each goes to the front of its line */
        if (follows[i])
            pop_report(search->calls[i], (struct pop_claim){.status = CLAIM_OVERTAKEN});
}

static void search_report_failure(const struct pop_search *search, const struct pg_outcome *outcome)
{
    logger_warn("pop", "claim of %zu pops failed: %s", search->count, outcome->text);
    for (size_t i = 0; i < search->count; i++) {
        struct pop_call *call = search->calls[i];
        if (outcome->status == PG_REFUSED && call->wait.set != NULL)
            pop_wake_suspend(call->wait.set);
        pop_report(call, (struct pop_claim){.status = CLAIM_FAILED});
    }
}

static void search_repeat_alone(const struct pop_search *search);

static void search_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct pop_search *search = TABLE_OWNER(job, struct pop_search, job);
    struct pop_call *first = search->calls[0];
    bool refused = outcome->status == PG_REFUSED;
    /* Class 57P means that the server is stopping, so repeating each call alone would not help. */
    bool server_stops = refused && memcmp(outcome->sqlstate, "57P", 3) == 0;
    if (outcome->status == PG_DONE) {
        WORKER_COUNT(first->w, pop_commits, 1);
        search_report_rows(search, outcome->result);
    } else if (refused && search->count > 1 && !server_stops) {
        search_repeat_alone(search);
    } else if (pop_encrypted_needs_lease(outcome)) {
        pop_encrypted_remember(first);
        pop_report(first,
                   (struct pop_claim){.status = CLAIM_UNDECIDED, .next_step = first->attempt.step});
    } else if (refused && strcmp(outcome->sqlstate, SQLSTATE_POP_QUEUE_MISSING) == 0) {
        pop_report(first, (struct pop_claim){.status = CLAIM_NO_QUEUE});
    } else if (refused && strcmp(outcome->sqlstate, SQLSTATE_SCOPE_DENIED) == 0) {
        pop_report(first, (struct pop_claim){.status = CLAIM_DENIED});
    } else {
        search_report_failure(search, outcome);
    }
    pacer_ended(&search->line->pacer);
    free(search);
}

/* Passes a warning of pop_group_warn_v1 on to the clients of its queue and group. */
static void search_noticed(struct pg_job *job, const PGresult *notice)
{
    const struct pop_search *search = TABLE_OWNER(job, struct pop_search, job);
    const char *code = PQresultErrorField(notice, PG_DIAG_SQLSTATE);
    const char *queue = PQresultErrorField(notice, PG_DIAG_MESSAGE_DETAIL);
    const char *group = PQresultErrorField(notice, PG_DIAG_MESSAGE_HINT);
    if (code == NULL || strcmp(code, SQLSTATE_POP_GROUP_ADDED) != 0 || queue == NULL ||
        group == NULL)
        return;
    for (size_t i = 0; i < search->count; i++) {
        const struct pop_call *call = search->calls[i];
        const struct pop_entry *target = &call->attempt.target;
        bool concerned = search->count == 1 ||
                         (slice_is(target->queue, queue) && slice_is(target->group, group));
        if (call->client != NULL && concerned)
            request_warn(call->client, "%s", PQresultErrorField(notice, PG_DIAG_MESSAGE_PRIMARY));
    }
}

/* The statement */

static struct pop_search *search_new(struct pop_line *line, const struct pop_call *first)
{
    struct pop_search *search = mem_zalloc(sizeof *search);
    search->line = line;
    search->asked_us = clock_mono_us();
    search->job.done = search_done;
    search->job.noticed = search_noticed;
    pop_search_prepare(search, first);
    pacer_started(&line->pacer);
    return search;
}

static void search_add(struct pop_search *search, struct pop_call *call)
{
    if (!call->attempt.filtered) { /* the search covers all the call's queues afresh */
        call->attempt.recheck = (struct pop_recheck){.after_ms = -1};
        if (call->wait.set != NULL)
            pop_wake_checked(call->wait.set);
    }
    search->job.relaxed = (search->count == 0 || search->job.relaxed) && pop_call_is_relaxed(call);
    search->calls[search->count++] = call;
}

static void search_submit(struct pop_search *search)
{
    struct worker *w = search->line->w;
    WORKER_COUNT(w, pop_claims, search->count);
    pg_lane_submit(w->pop_lane, &search->job);
}

/* One call that SQL refuses must not fail the others of its statement. */
static void search_repeat_alone(const struct pop_search *search)
{
    for (size_t i = 0; i < search->count; i++) {
        struct pop_search *alone = search_new(search->line, search->calls[i]);
        search_add(alone, search->calls[i]);
        search_submit(alone);
    }
}

static void search_send(struct pop_line *line)
{
    struct pop_engine *engine = line->w->pop;
    size_t most = line == pop_line_of(engine, POP_LINE_SEARCH) ? POP_SEARCH_MAX : 1;
    size_t count = 0, largest = 0;
    struct pop_search *search = NULL;
    struct pop_call *call;
    while (count < most && (call = pop_line_next(line)) != NULL &&
           pop_size_fits(call, count, &largest)) {
        if (!engine->events->turn(call))
            continue;
        if (call->attempt.step == POP_RESOLVE) {
            pop_labels_resolve(line, call);
            break;
        }
        if (count++ == 0)
            search = search_new(line, call);
        search_add(search, call);
    }
    if (search != NULL)
        search_submit(search);
}

static void search_fire(struct loop_task *task)
{
    struct pop_line *line = TABLE_OWNER(task, struct pop_line, fire_task);
    while (pop_line_may_fire(line))
        search_send(line);
}

void pop_search_start(struct pop_engine *engine)
{
    pop_line_init(engine, POP_LINE_SEARCH, search_fire);
    pop_line_init(engine, POP_LINE_LISTS, search_fire);
    pop_line_init(engine, POP_LINE_LARGE, search_fire);
}
