/* Claims of the partitions that the ready board names (pop_choose.c). */
#include "worker/pop/pop_ready.h"

#include "base/logger.h"
#include "log/job_id.h"
#include "shm/board.h"
#include "worker/pop/pop_answer.h"
#include "worker/pop/pop_choose.h"
#include "worker/pop/pop_encrypted.h"
#include "worker/pop/pop_gather.h"
#include "worker/pop/pop_park.h"
#include "worker/pop/pop_refresh.h"
#include "worker/pop/pop_return.h"
#include "worker/pop/pop_size.h"
#include "worker/wait/wake.h"

#include <stdlib.h>

enum {
    READY_CLAIM_MAX = 64,   /* calls in one statement */
    READY_NAMES_MAX = 1000, /* partitions in one statement */
};

#define SERVE_SQL(function, more_arguments)                                                        \
    "select claim, " POP_SERVED_COLUMNS ", rank from queen." function "($1, $2, $3, $4, $5, $6,"   \
    " $7, " POP_IF_LABELLED("$8", "''", "$8", "$10", "$11") ", $9" more_arguments ")"              \
                                                            " order by claim, rank, base_offset"
#define SERVE_TYPES                                                                                \
    PG_INT4_ARRAY, PG_UUID_ARRAY, PG_TEXT_ARRAY, PG_INT4_ARRAY, PG_INT4_ARRAY, PG_TEXT_ARRAY,      \
        PG_BOOL_ARRAY, PG_TEXT_ARRAY, PG_INT4, PG_TEXT_ARRAY, PG_TEXT_ARRAY
PG_STATEMENT(ready_statement, "ready_serve", SERVE_SQL("log_pop_serve_v1", ", p_chosen => $12"),
             SERVE_TYPES, PG_TEXT_ARRAY);
PG_STATEMENT(batch_statement, "ready", SERVE_SQL("log_pop_batch_v1", ", p_chosen => $12"),
             SERVE_TYPES, PG_TEXT_ARRAY);
PG_STATEMENT(one_statement, "ready_one", SERVE_SQL("log_pop_one_v1", ""), SERVE_TYPES);
enum { READY_RANK = POP_MORE + 1 };

struct ready_claim {
    struct pg_job job;
    struct pop_engine *engine;
    size_t count;
    struct pop_call *calls[READY_CLAIM_MAX];
    size_t ends[READY_CLAIM_MAX]; /* of each call's partitions */
    size_t names;
    struct uuid partitions[READY_NAMES_MAX];
};

/* The cheapest one that serves all its calls. */
static const struct pg_statement *claim_statement(const struct ready_claim *claim)
{
    bool simple = claim->names == claim->count, singles = true;
    for (size_t i = 0; i < claim->count; i++) {
        simple &= !claim->calls[i]->auto_ack;
        singles &= pop_call_ordered_budget(claim->calls[i]) == 1;
    }
    return !simple ? &ready_statement : singles ? &one_statement : &batch_statement;
}

static void claim_build(struct pg_job *job, struct pg_params *params)
{
    const struct ready_claim *claim = TABLE_OWNER(job, struct ready_claim, job);
    pg_array_begin(params, PG_INT4);
    for (size_t i = 0, name = 0; name < claim->names; name++) {
        i += name == claim->ends[i];
        pg_array_int4(params, (int32_t)i + 1);
    }
    pg_array_end(params);
    PG_ARRAY(params, PG_UUID, claim->names, &claim->partitions[i]);
    pg_array_begin(params, PG_TEXT);
    for (size_t i = 0, name = 0; name < claim->names; name++) {
        i += name == claim->ends[i];
        pg_array_bytes(params, claim->calls[i]->at.group);
    }
    pg_array_end(params);
    PG_ARRAY(params, PG_INT4, claim->count, pop_call_ordered_budget(claim->calls[i]));
    PG_ARRAY(params, PG_INT4, claim->count, claim->calls[i]->at.lease_seconds);
    PG_ARRAY(params, PG_TEXT, claim->count, pop_call_lease(claim->calls[i]));
    PG_ARRAY(params, PG_BOOL, claim->count, claim->calls[i]->auto_ack);
    PG_ARRAY(params, PG_TEXT, claim->count, claim->calls[i]->at.queue);
    pg_param_int4(params, pop_size_most(claim->engine->w, claim->count));
    pop_bind_labels(params, claim->calls, claim->count);
    if (job->statement != &one_statement)
        pop_bind_chosen(params, claim->calls, claim->count);
}

static struct board_key row_key(const struct pop_call *call, const PGresult *r, int row)
{
    return (struct board_key){pop_row_queue(r, row), call->at.key.group};
}

void pop_ready_leased(struct pop_call *call, const PGresult *r, int row, bool more)
{
    struct board_key key = row_key(call, r, row);
    struct uuid partition = pg_get_uuid(r, row, POP_PARTITION_ID);
    uint64_t lease_ms =
        call->auto_ack ? 0 : (uint64_t)pg_get_int4(r, row, POP_LEASE_SECONDS) * 1000;
    board_served(call->w->shm, key, &partition, lease_ms, pg_get_int8(r, row, POP_BATCH_END), more);
    call->leaves_more |= more;
}

void pop_ready_jobs(struct pop_call *call, const PGresult *r, int row, uint64_t asked_us)
{
    struct board_key key = row_key(call, r, row);
    struct board_jobs_claim claim = {call->job_partition, asked_us, -1, pop_row_retry_ms(r, row),
                                     call->has_jobs_turn};
    if (!pg_is_null(r, row, POP_PARTITION_ID)) {
        struct uuid id = pg_get_uuid(r, row, POP_PARTITION_ID);
        claim.partition = job_id_partition(&id);
        if (pg_is_null(r, row, POP_LAST_ERROR))
            claim.upto = pg_get_int8(r, row, POP_BATCH_END);
        call->leaves_more |= claim.next_ms == 0;
    }
    call->has_jobs_turn &= !uuid_equal(&claim.partition, &call->job_partition);
    if (board_jobs_claimed(call->w->shm, key, &claim))
        wake_ready(call->w, key);
}

/* Tells the board what became of the partitions that were taken for the call. */
static void claim_note(const struct ready_claim *claim, size_t i, const PGresult *r, int first,
                       int last)
{
    struct pop_call *call = claim->calls[i];
    struct board_key key = call->at.key;
    int64_t left = pop_call_ordered_budget(call);
    for (int row = first; row < last; row++)
        left -= pg_is_null(r, row, POP_LAST_ERROR) ? pg_get_int4(r, row, POP_TAKE) : left;
    for (size_t name = i == 0 ? 0 : claim->ends[i - 1]; name < claim->ends[i]; name++) {
        const struct uuid *partition = &claim->partitions[name];
        if (first < last && pg_get_int8(r, first, READY_RANK) == (int64_t)name + 1) {
            pop_ready_leased(call, r, first, pg_get_bool(r, first, POP_MORE));
            if (call->auto_ack && call->leaves_more) /* no ack will tell other hosts */
                wake_untaken(call->w, key);
            while (first < last && pg_get_int8(r, first, READY_RANK) == (int64_t)name + 1)
                first++;
            continue;
        }
        (left > 0 ? board_missed : board_returned)(call->w->shm, key, partition);
        wake_untaken(call->w, key);
    }
}

void pop_ready_deliver(struct pop_call *call, const PGresult *r, int first, int last)
{
    pop_call_set_policy(call, POP_PLAIN);
    pop_call_deliver(call, r, first, last);
}

static void claim_settle(struct ready_claim *claim, size_t i, const PGresult *r, int first,
                         int last)
{
    struct pop_call *call = claim->calls[i];
    if (first < last && pop_size_declined(r, first)) {
        for (size_t name = i == 0 ? 0 : claim->ends[i - 1]; name < claim->ends[i]; name++)
            board_returned(call->w->shm, call->at.key, &claim->partitions[name]);
        pop_call_declined(call, r, first);
        return;
    }
    claim_note(claim, i, r, first, last);
    if (first < last) {
        pop_ready_deliver(call, r, first, last);
        return;
    }
    if (call->kind == POP_OF_LABELS) /* the queue may have lost them */
        call->set->labels_doubted = true;
    pop_call_missed(call);
}

/* Hands back what the call may have leased: the answer was lost. */
static void claim_return(const struct ready_claim *claim, size_t i, size_t first)
{
    struct pop_return *back = pop_return_new(claim->calls[i], claim->ends[i] - first);
    for (size_t name = first; name < claim->ends[i]; name++)
        pop_return_add(back, claim->calls[i]->at.key.queue, &claim->partitions[name]);
    pop_return_send(back);
}

/* Whatever PostgreSQL refuses about named partitions, a search may do, or tell whose fault it is.
 */
static void claim_failed(struct ready_claim *claim, size_t i, enum pg_status status)
{
    struct pop_call *call = claim->calls[i];
    size_t first = i == 0 ? 0 : claim->ends[i - 1];
    for (size_t name = first; name < claim->ends[i]; name++)
        board_missed(call->w->shm, call->at.key, &claim->partitions[name]);
    wake_untaken(call->w, call->at.key);
    if (status == PG_UNKNOWN)
        claim_return(claim, i, first);
    if (status == PG_REFUSED)
        pop_call_again(call, POP_SEARCH_ONE);
    else
        pop_call_failed(call);
}

static void ready_fire(struct loop_task *task);

static void claim_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct ready_claim *claim = TABLE_OWNER(job, struct ready_claim, job);
    struct pop_line *line = &claim->engine->named;
    const PGresult *r = outcome->result;
    int row = 0, rows = r == NULL ? 0 : PQntuples(r);
    pacer_gather(&line->pacer, PACER_CLAIM, claim->count);
    pacer_ended(&line->pacer);
    ready_fire(&line->fire_task); /* PostgreSQL works on the next claims while these are answered */
    if (outcome->status == PG_DONE)
        WORKER_COUNT(claim->engine->w, pop_commits, 1);
    else if (!pop_encrypted_needs_lease(outcome))
        logger_warn("pop", "claim of %zu partitions failed: %s", claim->count, outcome->text);
    for (size_t i = 0; i < claim->count; i++) {
        int first = row;
        row = pop_rows_end(r, first, i);
        if (outcome->status == PG_DONE)
            claim_settle(claim, i, r, first, row);
        else
            claim_failed(claim, i, outcome->status);
    }
    if (row != rows)
        die("log_pop_serve_v1 answered %d rows, %d of them out of order", rows, rows - row);
    free(claim);
}

/* Moves the call out of its line, and into the claim if the board names its partitions. */
static void ready_turn(struct ready_claim *claim, struct pop_call *call)
{
    if (!pop_choose(call, &claim->partitions[claim->names]))
        return;
    pop_call_move(call, POP_CLAIMING, NULL, false);
    int32_t width = call->at.one_in_order ? 1 : pop_call_width(call);
    size_t end = claim->names++ + (size_t)(width < POP_BOARD_WIDEST ? width : POP_BOARD_WIDEST);
    while (claim->names < end && claim->names < READY_NAMES_MAX &&
           pop_choose_more(call, &claim->partitions[claim->names]))
        claim->names++;
    claim->ends[claim->count] = claim->names;
    claim->job.relaxed = (claim->count == 0 || claim->job.relaxed) && pop_call_is_relaxed(call);
    claim->calls[claim->count++] = call;
}

static void ready_fire(struct loop_task *task)
{
    struct pop_line *line = TABLE_OWNER(task, struct pop_line, fire_task);
    struct worker *w = line->pacer.w;
    struct pop_call *call;
    pop_refresh_send(w->pop); /* a steady flow of claims would leave it no connection */
    while (pop_line_may_fire(line)) {
        struct ready_claim *claim = mem_zalloc(sizeof *claim);
        size_t largest = 0;
        while (claim->count < READY_CLAIM_MAX && claim->names < READY_NAMES_MAX &&
               (call = pop_line_next(line)) != NULL &&
               pop_size_fits(call, claim->count, &largest)) {
            if (!pop_park_too_late(call))
                ready_turn(claim, call);
        }
        if (claim->count == 0) {
            free(claim);
            continue;
        }
        WORKER_COUNT(w, pop_claims, claim->count);
        claim->engine = w->pop;
        claim->job.statement = claim_statement(claim);
        claim->job.build = claim_build;
        claim->job.done = claim_done;
        pacer_started(&line->pacer);
        pg_lane_submit(w->pop_lane, &claim->job);
        pg_lane_dispatch(w->pop_lane);
    }
    pop_refresh_send(w->pop);
}

void pop_ready_note(struct pop_call *call, const PGresult *r, int first, int last,
                    uint64_t asked_us)
{
    struct uuid before = {{0}};
    if (call->has_jobs_turn) { /* that partition gave nothing, so PostgreSQL is asked about it */
        struct board_jobs_claim claim = {call->job_partition, asked_us, -1, 1, true};
        (void)!board_jobs_claimed(call->w->shm, call->at.key, &claim);
        call->has_jobs_turn = false;
    }
    for (int row = first; row < last; row++) {
        struct uuid id = pg_get_uuid(r, row, POP_PARTITION_ID);
        if (uuid_equal(&id, &before))
            continue;
        before = id;
        pop_ready_leased(call, r, row, pop_row_retry_ms(r, row) == 0);
    }
}

void pop_ready_start(struct pop_engine *engine)
{
    pop_refresh_start(engine);
    pop_line_init(&engine->named, engine->w, ready_fire);
}
