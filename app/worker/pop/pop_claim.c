/* Claims that SQL searches for: the waiting calls travel to PostgreSQL together, as many as there
 * are when a connection comes free (pop fusion). SQL decides who gets what. */
#include "worker/pop/pop_claim.h"

#include "base/clock.h"
#include "base/logger.h"
#include "log/spread.h"
#include "worker/core/queue_list.h"
#include "worker/pop/pop_answer.h"
#include "worker/pop/pop_encrypted.h"
#include "worker/pop/pop_gather.h"
#include "worker/pop/pop_park.h"
#include "worker/pop/pop_ready.h"
#include "worker/pop/pop_refresh.h"
#include "worker/pop/pop_size.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

enum { CLAIM_MAX = 64 }; /* calls in one statement */

#define CLAIM_COLUMNS    POP_COLUMNS("$3[claim]")
#define DISCOVER_COLUMNS POP_COLUMNS("$3")

PG_STATEMENT(claim_statement, "claim",
             "select " CLAIM_COLUMNS
             " from queen.log_pop_multi_v1($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12, $13,"
             " $14, $15, $16, $17, $18)",
             PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_INT4_ARRAY, PG_INT4_ARRAY,
             PG_INT4_ARRAY, PG_TEXT_ARRAY, PG_BOOL_ARRAY, PG_TEXT_ARRAY, PG_TEXT_ARRAY,
             PG_BOOL_ARRAY, PG_INT4_ARRAY, PG_INT4_ARRAY, PG_INT4, PG_INT4, PG_TEXT_ARRAY, PG_BOOL,
             PG_INT4_ARRAY);

PG_STATEMENT(discover_statement, "discover",
             "select " DISCOVER_COLUMNS
             " from queen.log_pop_discover_v1($1, $2, $3, $4, $5, $6, $7, $8, $9, $10, $11, $12,"
             " $13, $14, $15[1], $16)",
             PG_TEXT, PG_TEXT, PG_TEXT, PG_INT4, PG_INT4, PG_INT4, PG_TEXT, PG_BOOL, PG_TEXT,
             PG_TEXT, PG_BOOL, PG_INT4, PG_INT4, PG_INT4, PG_TEXT_ARRAY, PG_INT4);

struct pop_claim {
    struct pg_job job;
    struct worker *w;
    struct pop_line *line;
    uint64_t asked_us;
    size_t count;
    struct pop_call *calls[CLAIM_MAX];
};

enum { FROM_SIZE = 32, FROM_ROUNDING_MS = 20 };

/* Where a group that wants only what is new begins on a queue that it meets now. For a call that
 * has waited, "new" is what came since it began to wait. */
static struct slice pop_call_from(const struct pop_call *call, char text[FROM_SIZE])
{
    uint64_t waited = loop_now_ms(call->w->loop) - call->started_ms;
    if (!call->wait ||
        !(slice_is(call->from, "now") || (call->from.n == 0 && slice_is(call->mode, "new"))) ||
        waited <= FROM_ROUNDING_MS)
        return call->from;
    int n = snprintf(text, FROM_SIZE, "now-%llu", (unsigned long long)(waited - FROM_ROUNDING_MS));
    return (struct slice){text, (size_t)n};
}

static void pop_claim_bind_sizes(const struct pop_claim *claim, struct pg_params *params)
{
    if (claim->line == &claim->w->pop->large) {
        pg_param_null(params);
        pg_param_int4(params, pop_size_cut(claim->w->pop));
    } else {
        pg_param_int4(params, pop_size_most(claim->w, claim->count));
        pg_param_null(params);
    }
    pop_bind_chosen(params, claim->calls, claim->count);
}

/* Whether the calls are what job_pop_one_v2 serves. An old list of job queues only costs time. */
static bool pop_claim_is_one_job(const struct pop_claim *claim)
{
    const struct pop_call *first = claim->calls[0];
    if (claim->line != &claim->w->pop->searched ||
        queue_list_spread(claim->w->spread_queues, first->queue) != SPREAD_JOBS)
        return false;
    if (claim->count == 1 && first->has_jobs_turn && !first->jobs_backlog)
        return !first->auto_ack;
    for (size_t i = 0; i < claim->count; i++) {
        const struct pop_call *call = claim->calls[i];
        if ((call->batch < call->partitions ? call->batch : call->partitions) != 1 ||
            call->default_batch || call->auto_ack || call->pinned ||
            !slice_equal(call->queue, first->queue) || !slice_equal(call->group, first->group))
            return false;
    }
    return true;
}

static void pop_claim_build(struct pg_job *job, struct pg_params *params)
{
    struct pop_claim *claim = TABLE_OWNER(job, struct pop_claim, job);
    char from[FROM_SIZE];
    PG_ARRAY(params, PG_TEXT, claim->count, claim->calls[i]->queue);
    PG_ARRAY_IF(params, PG_TEXT, claim->count, claim->calls[i]->pinned, claim->calls[i]->partition);
    PG_ARRAY(params, PG_TEXT, claim->count, claim->calls[i]->group);
    PG_ARRAY(params, PG_INT4, claim->count, claim->calls[i]->batch);
    PG_ARRAY(params, PG_INT4, claim->count, claim->calls[i]->partitions);
    PG_ARRAY(params, PG_INT4, claim->count, claim->calls[i]->lease_seconds);
    PG_ARRAY(params, PG_TEXT, claim->count, pop_call_lease(claim->calls[i]));
    PG_ARRAY(params, PG_BOOL, claim->count, claim->calls[i]->auto_ack);
    PG_ARRAY(params, PG_TEXT, claim->count, claim->calls[i]->mode);
    PG_ARRAY(params, PG_TEXT, claim->count, pop_call_from(claim->calls[i], from));
    PG_ARRAY_IF(params, PG_BOOL, claim->count, claim->calls[i]->conflation != POP_UNSAID,
                claim->calls[i]->conflation == POP_YES);
    PG_ARRAY(params, PG_INT4, claim->count, pop_park_hold_ms(claim->calls[i]));
    PG_ARRAY(params, PG_INT4, claim->count, claim->calls[i]->width);
    pop_claim_bind_sizes(claim, params);
    pg_param_bool(params, pop_claim_is_one_job(claim));
    PG_ARRAY(params, PG_INT4, claim->count, claim->calls[i]->retry_width);
}

static void pop_discover_build(struct pg_job *job, struct pg_params *params)
{
    const struct pop_claim *claim = TABLE_OWNER(job, struct pop_claim, job);
    const struct pop_call *call = claim->calls[0];
    char from[FROM_SIZE];
    pg_param_text(params, call->namespace);
    pg_param_text(params, call->task);
    pg_param_text(params, call->group);
    pg_param_int4(params, call->batch);
    pg_param_int4(params, call->partitions);
    pg_param_int4(params, call->lease_seconds);
    pg_param_text(params, pop_call_lease(call));
    pg_param_bool(params, call->auto_ack);
    pg_param_text(params, call->mode);
    pg_param_text(params, pop_call_from(call, from));
    if (call->conflation == POP_UNSAID)
        pg_param_null(params);
    else
        pg_param_bool(params, call->conflation == POP_YES);
    pg_param_int4(params, call->width);
    pop_claim_bind_sizes(claim, params);
    pg_param_int4(params, call->retry_width);
}

static void pop_claim_free(struct pop_claim *claim)
{
    pacer_ended(&claim->line->pacer);
    free(claim);
}

static void pop_claim_retry_alone(struct pop_claim *claim);

static void pop_claim_policy(struct pop_call *call, const PGresult *r, int row)
{
    pop_call_set_policy(call, pg_is_null(r, row, POP_CONFLATION)    ? POP_MIXED
                              : pg_get_bool(r, row, POP_CONFLATION) ? POP_CONFLATES
                                                                    : POP_PLAIN);
}

static void pop_claim_empty(const struct pop_claim *claim, struct pop_call *call, const PGresult *r,
                            int row)
{
    enum pop_lack lack = pg_get_bool(r, row, POP_HELD)      ? POP_LACKS_BATCH
                         : pg_get_bool(r, row, POP_BLOCKED) ? POP_LACKS_ROOM
                                                            : POP_LACKS_WORK;
    if (lack == POP_LACKS_ROOM)
        pop_refresh_close(call, claim->asked_us);
    if (call->has_jobs_turn)
        pop_ready_jobs(call, r, row, claim->asked_us);
    else if (pop_ready_serves(call)) /* stale partitions must not pass for a backlog */
        board_missed_all(call->w->shm, pop_call_key(call), claim->asked_us);
    pop_call_empty(call, pop_row_retry_ms(r, row), lack);
}

static void pop_claim_settle(const struct pop_claim *claim, struct pop_call *call,
                             const PGresult *r, int first, int last)
{
    pop_claim_policy(call, r, first);
    if (pop_size_declined(r, first)) {
        pop_call_declined(call, r, first, claim->line);
    } else if (pg_is_null(r, first, POP_PARTITION_ID)) {
        pop_claim_empty(claim, call, r, first);
    } else {
        if (pop_row_is_job(r, first))
            pop_ready_jobs(call, r, last - 1, claim->asked_us);
        else
            pop_ready_note(call, r, first, last);
        pop_call_deliver(call, r, first, last);
    }
}

static void pop_claim_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct pop_claim *claim = TABLE_OWNER(job, struct pop_claim, job);
    /* 57P..: the server stops. That is no call's fault, and they must not wait for its return. */
    if (outcome->status == PG_REFUSED && claim->count > 1 &&
        memcmp(outcome->sqlstate, "57P", 3) != 0) {
        pop_claim_retry_alone(claim);
        pop_claim_free(claim);
        return;
    }
    if (pop_encrypted_needs_lease(outcome)) {
        pop_encrypted_remember(claim->calls[0]);
        pop_call_again(claim->calls[0], claim->line);
        pop_claim_free(claim);
        return;
    }
    if (outcome->status != PG_DONE) {
        logger_warn("pop", "claim of %zu pops failed: %s", claim->count, outcome->text);
        for (size_t i = 0; i < claim->count; i++) {
            if (outcome->status == PG_REFUSED && claim->calls[i]->set != NULL)
                pop_park_refused(claim->calls[i]->set);
            pop_call_failed(claim->calls[i]);
        }
        pop_claim_free(claim);
        return;
    }
    const PGresult *r = outcome->result;
    WORKER_COUNT(claim->w, pop_commits, 1);
    if (PQntuples(r) > 0 && !pg_is_null(r, 0, POP_PARTITION_ID) && pop_row_is_job(r, 0))
        pacer_gather(&claim->line->pacer, PACER_CLAIM, claim->count);
    size_t settled = 0;
    for (int first = 0, last; first < PQntuples(r); first = last, settled++) {
        size_t i = (size_t)pg_get_int4(r, first, POP_CLAIM) - 1;
        if (i >= claim->count || claim->calls[i] == NULL)
            die("log_pop_multi_v1 answered claim %zu of %zu out of order", i + 1, claim->count);
        last = pop_rows_end(r, first, i);
        pop_claim_settle(claim, claim->calls[i], r, first, last);
        claim->calls[i] = NULL;
    }
    if (settled != claim->count)
        die("log_pop_multi_v1 answered %zu of %zu claims", settled, claim->count);
    pop_claim_free(claim);
}

static struct pop_claim *pop_claim_new(struct pop_line *line, bool discovery)
{
    struct pop_claim *claim = mem_zalloc(sizeof *claim);
    claim->w = line->pacer.w;
    claim->line = line;
    claim->asked_us = clock_mono_us();
    claim->job.statement = discovery ? &discover_statement : &claim_statement;
    claim->job.build = discovery ? pop_discover_build : pop_claim_build;
    claim->job.done = pop_claim_done;
    pacer_started(&line->pacer);
    return claim;
}

static void pop_claim_add(struct pop_claim *claim, struct pop_call *call)
{
    pop_call_move(call, POP_CLAIMING, NULL, false);
    call->looked = true;
    if (call->set != NULL) /* this look sees every wake-up so far */
        call->set->again = call->set->again_for_room = false;
    if (call->discovery)
        claim->job.scope = call->scope; /* it is the statement's only call */
    claim->job.relaxed = (claim->count == 0 || claim->job.relaxed) && pop_call_is_relaxed(call);
    claim->calls[claim->count++] = call;
}

/* One call that SQL refuses must not fail its neighbours. */
static void pop_claim_retry_alone(struct pop_claim *claim)
{
    for (size_t i = 0; i < claim->count; i++) {
        struct pop_claim *alone = pop_claim_new(claim->line, false);
        pop_claim_add(alone, claim->calls[i]);
        WORKER_COUNT(claim->w, pop_claims, 1);
        pg_lane_submit(claim->w->pop_lane, &alone->job);
    }
}

static void pop_claim_send(struct pop_line *line, size_t most_calls)
{
    struct worker *w = line->pacer.w;
    struct pop_call *call;
    struct pop_claim *claim = NULL;
    size_t count = 0, largest = 0;
    while (count < most_calls && (call = pop_line_next(line)) != NULL &&
           pop_size_fits(call, count, &largest)) {
        if (pop_park_too_late(call))
            continue;
        if (count++ == 0)
            claim = pop_claim_new(line, call->discovery);
        pop_claim_add(claim, call);
    }
    WORKER_COUNT(w, pop_claims, count);
    if (claim != NULL)
        pg_lane_submit(w->pop_lane, &claim->job);
}

static void pop_claim_fire(struct loop_task *task)
{
    struct pop_line *line = TABLE_OWNER(task, struct pop_line, fire_task);
    while (pop_line_may_fire(line))
        pop_claim_send(line, line == &line->pacer.w->pop->searched ? CLAIM_MAX : 1);
}

void pop_claim_start(struct pop_engine *engine)
{
    pop_line_init(&engine->searched, engine->w, pop_claim_fire);
    pop_line_init(&engine->discovery, engine->w, pop_claim_fire);
    pop_line_init(&engine->large, engine->w, pop_claim_fire);
}
