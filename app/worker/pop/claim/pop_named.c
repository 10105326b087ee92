/* Builds one statement from the calls of the board's line, and reports its result to each. */
#include "worker/pop/claim/pop_named.h"

#include "base/logger.h"
#include "worker/batch/gather.h"
#include "worker/pop/claim/pop_attempt.h"
#include "worker/pop/claim/pop_bind.h"
#include "worker/pop/claim/pop_board.h"
#include "worker/pop/claim/pop_line.h"
#include "worker/pop/claim/pop_plan.h"
#include "worker/pop/claim/pop_refresh.h"
#include "worker/pop/claim/pop_size.h"
#include "worker/pop/deliver/pop_encrypted.h"
#include "worker/pop/deliver/pop_return.h"
#include "worker/pop/deliver/pop_rows.h"
#include "worker/pop/wait/pop_set.h"
#include "worker/wait/wake.h"

#include <stdlib.h>

enum {
    NAMED_CALLS_MAX = 64,        /* in one statement */
    NAMED_PARTITIONS_MAX = 1000, /* the same */
};

#define SERVE_SQL(function, more_arguments)                                                        \
    "select claim, " POP_SERVED_COLUMNS ", rank from queen." function "($1, $2, $3, $4, $5, $6,"   \
    " $7, " POP_IF_LABELLED("$8", "''", "$8", "$10", "$11") ", $9" more_arguments ")"              \
                                                            " order by claim, rank, base_offset"
#define SERVE_TYPES                                                                                \
    PG_INT4_ARRAY, PG_UUID_ARRAY, PG_TEXT_ARRAY, PG_INT4_ARRAY, PG_INT4_ARRAY, PG_TEXT_ARRAY,      \
        PG_BOOL_ARRAY, PG_TEXT_ARRAY, PG_INT4, PG_TEXT_ARRAY, PG_TEXT_ARRAY
PG_STATEMENT(serve_statement, "ready_serve", SERVE_SQL("log_pop_serve_v1", ", p_chosen => $12"),
             SERVE_TYPES, PG_TEXT_ARRAY);
PG_STATEMENT(batch_statement, "ready", SERVE_SQL("log_pop_batch_v1", ", p_chosen => $12"),
             SERVE_TYPES, PG_TEXT_ARRAY);
PG_STATEMENT(one_statement, "ready_one", SERVE_SQL("log_pop_one_v1", ""), SERVE_TYPES);

enum { NAMED_RANK = POP_MORE + 1 }; /* the column with a partition's place in the array, from 1 */

struct named_claim {
    struct pg_job job;
    struct pop_engine *engine;
    size_t count;
    struct pop_call *calls[NAMED_CALLS_MAX];
    size_t starts[NAMED_CALLS_MAX + 1]; /* call i has the partitions from starts[i] to the next */
    struct uuid partitions[NAMED_PARTITIONS_MAX];
};

static size_t named_partition_count(const struct named_claim *claim)
{
    return claim->starts[claim->count];
}

/* The result */

/* Tells the board what became of each partition of call i, whose rows are [first, last). */
static void named_note_board(const struct named_claim *claim, size_t i, const PGresult *r,
                             int first, int last)
{
    struct pop_call *call = claim->calls[i];
    struct board_key key = call->attempt.target.key;
    int64_t budget_left = pop_call_ordered_budget(call);
    if (call->attempt.target.default_batch && budget_left > POP_AUTO_BATCH_MIN)
        budget_left = POP_AUTO_BATCH_MIN;    /* SQL may have lowered it so far */
    for (int row = first; row < last; row++) /* a retried message uses up the budget */
        budget_left -=
            pg_is_null(r, row, POP_LAST_ERROR) ? pg_get_int4(r, row, POP_TAKE) : budget_left;
    for (size_t k = claim->starts[i]; k < claim->starts[i + 1]; k++) {
        if (first < last && pg_get_int8(r, first, NAMED_RANK) == (int64_t)k + 1) {
            pop_board_note_batch(call, r, first, pg_get_bool(r, first, POP_MORE));
            /* Without a lease, no ack will tell the other hosts of the rest. */
            if (pop_call_auto_commits(call) && call->attempt.leaves_more)
                wake_untaken(call->w, key);
            while (first < last && pg_get_int8(r, first, NAMED_RANK) == (int64_t)k + 1)
                first++;
            continue;
        }
        /* It gave no rows: it was empty, or the call's budget had run out before it. */
        if (budget_left > 0)
            board_missed(call->w->shm, key, &claim->partitions[k]);
        else
            board_returned(call->w->shm, key, &claim->partitions[k]);
        wake_untaken(call->w, key);
    }
}

static struct pop_claim named_result(const struct named_claim *claim, size_t i, const PGresult *r,
                                     int first, int last)
{
    struct pop_call *call = claim->calls[i];
    if (first < last && pop_size_declined(r, first)) {
        for (size_t k = claim->starts[i]; k < claim->starts[i + 1]; k++)
            board_returned(call->w->shm, call->attempt.target.key, &claim->partitions[k]);
        return pop_size_too_large(r, first);
    }
    named_note_board(claim, i, r, first, last);
    if (first < last) {
        pop_attempt_note_policy(call, POP_PLAIN);
        return pop_rows_leased(r, first, last);
    }
    if (call->request->kind == POP_OF_LABELS) /* the queue may have lost its labels */
        call->wait.set->labels_stale = true;
    return (struct pop_claim){.status = CLAIM_MISSED};
}

/* Hands back what call i may have leased in a statement whose answer was lost. */
static void named_return_leases(const struct named_claim *claim, size_t i)
{
    const struct pop_call *call = claim->calls[i];
    struct pop_return *back = pop_return_new(call, claim->starts[i + 1] - claim->starts[i]);
    for (size_t k = claim->starts[i]; k < claim->starts[i + 1]; k++)
        pop_return_add(back, call->attempt.target.key.queue, &claim->partitions[k]);
    pop_return_send(back);
}

static struct pop_claim named_failure(const struct named_claim *claim, size_t i,
                                      enum pg_status status)
{
    const struct pop_call *call = claim->calls[i];
    for (size_t k = claim->starts[i]; k < claim->starts[i + 1]; k++)
        board_missed(call->w->shm, call->attempt.target.key, &claim->partitions[k]);
    wake_untaken(call->w, call->attempt.target.key);
    if (status == PG_UNKNOWN)
        named_return_leases(claim, i);
    /* After a refusal, a search either succeeds or shows which call is at fault. */
    if (status == PG_REFUSED)
        return (struct pop_claim){.status = CLAIM_UNDECIDED, .next_step = POP_SEARCH_ONE};
    return (struct pop_claim){.status = CLAIM_FAILED};
}

/* A claim does not wait for locks. So it gets nothing beside another claim of a limited group. */
static bool named_served_all(const struct named_claim *claim, const PGresult *r)
{
    int row = 0;
    for (size_t i = 0; i < claim->count; i++) {
        int first = row;
        row = pop_rows_end(r, first, i);
        if (row == first)
            return false;
    }
    return true;
}

static void named_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct named_claim *claim = TABLE_OWNER(job, struct named_claim, job);
    struct pop_line *line = pop_line_of(claim->engine, POP_LINE_BOARD);
    const PGresult *r = outcome->result;
    int row = 0, rows = r == NULL ? 0 : PQntuples(r);
    worker_gather(line->w, &line->pacer, SHARED_CLAIMS, claim->count);
    if (!named_served_all(claim, r))
        pacer_missed(&line->pacer);
    pacer_ended(&line->pacer);
    /* PostgreSQL works on the next claims while these are answered. */
    line->fire_task.run(&line->fire_task);
    if (outcome->status == PG_DONE)
        WORKER_COUNT(claim->engine->w, pop_commits, 1);
    else if (!pop_encrypted_needs_lease(outcome))
        logger_warn("pop", "claim of %zu partitions failed: %s", claim->count, outcome->text);
    for (size_t i = 0; i < claim->count; i++) {
        int first = row;
        row = pop_rows_end(r, first, i);
        pop_report(claim->calls[i], outcome->status == PG_DONE
                                        ? named_result(claim, i, r, first, row)
                                        : named_failure(claim, i, outcome->status));
    }
    if (row != rows)
        die("log_pop_serve_v1 answered %d rows, %d of them out of order", rows, rows - row);
    free(claim);
}

/* The statement */

/* The cheapest one that can serve all the calls. */
static const struct pg_statement *named_statement(const struct named_claim *claim)
{
    bool simple = named_partition_count(claim) == claim->count, singles = true;
    for (size_t i = 0; i < claim->count; i++) {
        simple &= !pop_call_auto_commits(claim->calls[i]);
        singles &= pop_call_ordered_budget(claim->calls[i]) == 1;
    }
    return !simple ? &serve_statement : singles ? &one_statement : &batch_statement;
}

static void named_build(struct pg_job *job, struct pg_params *params)
{
    const struct named_claim *claim = TABLE_OWNER(job, struct named_claim, job);
    struct pop_call *const *calls = claim->calls;

    /* For each partition: its call, its id and the group. */
    pg_array_begin(params, PG_INT4);
    for (size_t i = 0; i < claim->count; i++)
        for (size_t k = claim->starts[i]; k < claim->starts[i + 1]; k++)
            pg_array_int4(params, (int32_t)i + 1);
    pg_array_end(params);
    PG_ARRAY(params, PG_UUID, named_partition_count(claim), &claim->partitions[i]);
    pg_array_begin(params, PG_TEXT);
    for (size_t i = 0; i < claim->count; i++)
        for (size_t k = claim->starts[i]; k < claim->starts[i + 1]; k++)
            pg_array_bytes(params, calls[i]->attempt.target.group);
    pg_array_end(params);

    /* For each call. */
    PG_ARRAY(params, PG_INT4, claim->count, pop_call_ordered_budget(calls[i]));
    PG_ARRAY(params, PG_INT4, claim->count, calls[i]->attempt.target.lease_seconds);
    PG_ARRAY(params, PG_TEXT, claim->count, pop_call_lease(calls[i]));
    PG_ARRAY(params, PG_BOOL, claim->count, pop_call_auto_commits(calls[i]));
    PG_ARRAY(params, PG_TEXT, claim->count, calls[i]->attempt.target.queue);
    pg_param_int4(params, pop_size_most(claim->engine->w, claim->count));
    pop_bind_labels(params, calls, claim->count);
    if (job->statement != &one_statement)
        pop_bind_chosen(params, calls, claim->count);
}

/* Adds the call with the partition of its plan, and with as many more as it wants. */
static void named_add(struct named_claim *claim, struct pop_call *call)
{
    int32_t width = call->attempt.target.one_in_order ? 1 : pop_call_width(call);
    size_t next = named_partition_count(claim);
    size_t end = next + (size_t)(width < POP_BOARD_WIDEST ? width : POP_BOARD_WIDEST);
    claim->partitions[next++] = call->attempt.partition;
    while (next < end && next < NAMED_PARTITIONS_MAX &&
           pop_plan_take_more(call, &claim->partitions[next]))
        next++;
    claim->job.relaxed = (claim->count == 0 || claim->job.relaxed) && pop_call_is_relaxed(call);
    claim->calls[claim->count++] = call;
    claim->starts[claim->count] = next;
}

static void named_send(struct pop_line *line)
{
    struct worker *w = line->w;
    struct named_claim *claim = mem_zalloc(sizeof *claim);
    struct pop_call *call;
    size_t largest = 0;
    while (claim->count < NAMED_CALLS_MAX && named_partition_count(claim) < NAMED_PARTITIONS_MAX &&
           (call = pop_line_next(line)) != NULL && pop_size_fits(call, claim->count, &largest)) {
        if (w->pop->events->turn(call))
            named_add(claim, call);
    }
    if (claim->count == 0) {
        free(claim);
        return;
    }
    WORKER_COUNT(w, pop_claims, claim->count);
    claim->engine = w->pop;
    claim->job.statement = named_statement(claim);
    claim->job.build = named_build;
    claim->job.done = named_done;
    pacer_started(&line->pacer);
    pg_lane_submit(w->pop_lane, &claim->job);
    pg_lane_dispatch(w->pop_lane);
}

static void named_fire(struct loop_task *task)
{
    struct pop_line *line = TABLE_OWNER(task, struct pop_line, fire_task);
    struct pop_engine *engine = line->w->pop;
    pop_refresh_send(engine); /* first, or a steady flow of claims would leave it no connection */
    while (pop_line_may_fire(line))
        named_send(line);
    pop_refresh_send(engine);
}

void pop_named_start(struct pop_engine *engine)
{
    pop_line_init(engine, POP_LINE_BOARD, named_fire);
}
