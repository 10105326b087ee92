/* Pops served from the ready board: claims of the partitions that it names, and the questions to
 * PostgreSQL that keep it filled. Which calls qualify: no rule that only SQL knows, and one
 * partition or a board with plenty of them (the others go to log_pop_multi_v1, pop_claim.c). */
#include "worker/pop/pop_ready.h"

#include "base/clock.h"
#include "base/logger.h"
#include "shm/board.h"
#include "worker/pop/pop_answer.h"
#include "worker/pop/pop_encrypted.h"
#include "worker/pop/pop_gather.h"
#include "worker/pop/pop_park.h"
#include "worker/pop/pop_return.h"
#include "worker/pop/pop_size.h"

#include <stdlib.h>

enum {
    READY_CLAIM_MAX = 64,    /* calls in one statement */
    READY_NAMES_MAX = 1000,  /* partitions in one statement */
    READY_TAKE_MAX = 250,    /* partitions that a call takes ... */
    READY_PLENTY = 4,        /* ... when so many times its number are ready */
    READY_MISSES_MAX = 3,    /* named partitions that had nothing; then SQL searches */
    READY_LOOK_MAX = 16,     /* (queue, group) pairs of one question */
    READY_LOOK_LIMIT = 2000, /* partitions that an answer looks at, and names at most */
};

PG_STATEMENT(ready_statement, "ready_serve",
             "select claim, " POP_SERVED_COLUMNS ", rank"
             " from queen.log_pop_serve_v1($1, $2, $3, $4, $5, $6, $7, $8, $9, p_chosen => $10)"
             " order by claim, rank, base_offset",
             PG_INT4_ARRAY, PG_UUID_ARRAY, PG_TEXT_ARRAY, PG_INT4_ARRAY, PG_INT4_ARRAY,
             PG_TEXT_ARRAY, PG_BOOL_ARRAY, PG_TEXT_ARRAY, PG_INT4, PG_TEXT_ARRAY);
#define SIMPLE_STATEMENT(variable, name, function)                                                 \
    PG_STATEMENT(variable, name,                                                                   \
                 "select claim, " POP_SERVED_COLUMNS ", rank"                                      \
                 " from queen." function "($1, $2, $3, $4, $5, $6, $7, $8, $9)"                    \
                 " order by claim, rank, base_offset",                                             \
                 PG_INT4_ARRAY, PG_UUID_ARRAY, PG_TEXT_ARRAY, PG_INT4_ARRAY, PG_INT4_ARRAY,        \
                 PG_TEXT_ARRAY, PG_BOOL_ARRAY, PG_TEXT_ARRAY, PG_INT4)
SIMPLE_STATEMENT(one_statement, "ready_one", "log_pop_one_v1");
SIMPLE_STATEMENT(batch_statement, "ready", "log_pop_batch_v1");
enum { READY_RANK = POP_MORE + 1 };

PG_STATEMENT(look_statement, "ready_look",
             "select ready, next_ms, reached from queen.log_pop_ready_v1($1, $2, $3, $4)"
             " order by ordinal",
             PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_INT4, PG_TIMESTAMPTZ_ARRAY);

struct ready_claim {
    struct pg_job job;
    struct pop_engine *engine;
    size_t count;
    struct pop_call *calls[READY_CLAIM_MAX];
    size_t ends[READY_CLAIM_MAX]; /* of each call's partitions */
    size_t names;
    struct uuid partitions[READY_NAMES_MAX];
};

/* A pair that the board wants to know more about. */
struct ready_question {
    TAILQ_ENTRY(ready_question) link;
    struct board_key key;
    int64_t from;
    struct slice queue, group; /* in text */
    char text[];
};
TAILQ_HEAD(ready_questions, ready_question);

struct ready_look {
    struct pg_job job;
    struct pop_engine *engine;
    uint64_t asked_us;
    struct ready_questions questions; /* in the order of the statement's arrays */
};

struct pop_ready {
    struct pop_line held;             /* calls that the next answer may serve */
    struct ready_questions questions; /* not asked yet */
    bool looking;                     /* some are on their way */
};

/* --- questions --- */

static void look_build(struct pg_job *job, struct pg_params *params)
{
    struct ready_look *look = TABLE_OWNER(job, struct ready_look, job);
    const struct ready_question *q;
    pg_array_begin(params, PG_TEXT);
    TAILQ_FOREACH(q, &look->questions, link)
    {
        pg_array_bytes(params, q->queue);
    }
    pg_array_end(params);
    pg_array_begin(params, PG_TEXT);
    TAILQ_FOREACH(q, &look->questions, link)
    {
        pg_array_bytes(params, q->group);
    }
    pg_array_end(params);
    pg_param_int4(params, READY_LOOK_LIMIT);
    pg_array_begin(params, PG_TIMESTAMPTZ);
    TAILQ_FOREACH(q, &look->questions, link)
    {
        pg_array_int8(params, q->from); /* BOARD_START is PostgreSQL's -infinity */
    }
    pg_array_end(params);
    look->asked_us = clock_mono_us();
}

static void look_answered(const struct ready_look *look, const struct ready_question *q,
                          const PGresult *r, int row)
{
    enum { READY, NEXT_MS, REACHED };
    struct board_key key = q->key;
    struct worker *w = look->engine->w;
    struct uuid partitions[READY_LOOK_LIMIT];
    struct board_look answer = {
        .asked_us = look->asked_us,
        .closed = pg_is_null(r, row, READY),
        .partitions = partitions,
        .from = q->from,
        .reached = pg_is_null(r, row, REACHED) ? BOARD_END : pg_get_int8(r, row, REACHED),
        .next_ms = pg_is_null(r, row, NEXT_MS) ? -1 : pg_get_int4(r, row, NEXT_MS)};
    if (answer.closed && answer.next_ms == 0) {
        board_forget(w->shm, key, look->asked_us);
    } else {
        if (!answer.closed)
            answer.count = pg_array_length(r, row, READY);
        for (size_t i = 0; i < answer.count; i++)
            partitions[i] = pg_array_get_uuid(r, row, READY, i);
        board_looked(w->shm, key, &answer);
    }
    pop_park_looked(w->pop, key.queue, key.group);
}

static void look_closed(struct shm *shm, struct board_key key, uint64_t asked_us, int64_t from)
{
    struct board_look look = {
        .asked_us = asked_us, .closed = true, .from = from, .reached = BOARD_END, .next_ms = -1};
    board_looked(shm, key, &look);
}

void pop_ready_close(const struct pop_call *call, uint64_t asked_us)
{
    if (!call->discovery)
        look_closed(call->w->shm, pop_call_key(call), asked_us, BOARD_START);
}

static void look_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct ready_look *look = TABLE_OWNER(job, struct ready_look, job);
    struct pop_engine *engine = look->engine;
    struct ready_question *q;
    engine->ready->looking = false;
    if (outcome->status != PG_DONE && !engine->w->stopping)
        logger_warn("pop", "look for claimable partitions failed: %s", outcome->text);
    for (int row = 0; (q = TAILQ_FIRST(&look->questions)) != NULL; row++) {
        if (outcome->status == PG_DONE)
            look_answered(look, q, outcome->result, row);
        else if (outcome->status == PG_REFUSED) /* back to searches, and not asked at every pop */
            look_closed(engine->w->shm, q->key, look->asked_us, q->from);
        TAILQ_REMOVE(&look->questions, q, link);
        free(q);
    }
    free(look);
    loop_task_queue(engine->w->loop, &engine->ready->held.fire_task);
    loop_task_queue(engine->w->loop, &engine->named.fire_task);
}

static bool ready_is_asking(const struct pop_ready *ready)
{
    return ready->looking || !TAILQ_EMPTY(&ready->questions);
}

/* The answer is there: those who waited for it ask the board again. */
static void held_fire(struct loop_task *task)
{
    struct pop_line *line = TABLE_OWNER(task, struct pop_line, fire_task);
    struct pop_ready *ready = TABLE_OWNER(line, struct pop_ready, held);
    struct pop_call *call;
    while (!ready_is_asking(ready) && (call = pop_line_next(line)) != NULL)
        pop_call_queue(call, &call->w->pop->named, false);
}

static void ready_ask(const struct pop_call *call, struct board_key key, int64_t from)
{
    struct pop_ready *ready = call->w->pop->ready;
    struct ready_question *q;
    TAILQ_FOREACH(q, &ready->questions, link)
    {
        if (q->key.queue == key.queue && q->key.group == key.group)
            return;
    }
    q = mem_zalloc(sizeof *q + call->queue.n + call->group.n);
    q->key = key;
    q->from = from;
    memcpy(q->text, call->queue.p, call->queue.n);
    memcpy(q->text + call->queue.n, call->group.p, call->group.n);
    q->queue = (struct slice){q->text, call->queue.n};
    q->group = (struct slice){q->text + call->queue.n, call->group.n};
    TAILQ_INSERT_TAIL(&ready->questions, q, link);
}

static void look_fire(struct pop_engine *engine)
{
    struct pop_ready *ready = engine->ready;
    struct ready_question *q;
    struct ready_look *look = mem_zalloc(sizeof *look);
    TAILQ_INIT(&look->questions);
    for (int i = 0; i < READY_LOOK_MAX && (q = TAILQ_FIRST(&ready->questions)) != NULL; i++) {
        TAILQ_REMOVE(&ready->questions, q, link);
        TAILQ_INSERT_TAIL(&look->questions, q, link);
    }
    look->engine = engine;
    look->job.statement = &look_statement;
    look->job.build = look_build;
    look->job.done = look_done;
    ready->looking = true;
    pg_lane_submit(engine->w->pop_lane, &look->job);
}

/* --- claims --- */

/* The cheapest one that serves all its calls. */
static const struct pg_statement *claim_statement(const struct ready_claim *claim)
{
    bool simple = claim->names == claim->count, singles = true;
    for (size_t i = 0; i < claim->count; i++) {
        simple &= !claim->calls[i]->default_batch && !claim->calls[i]->auto_ack;
        singles &= claim->calls[i]->batch == 1;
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
        pg_array_bytes(params, claim->calls[i]->group);
    }
    pg_array_end(params);
    PG_ARRAY(params, PG_INT4, claim->count, claim->calls[i]->batch);
    PG_ARRAY(params, PG_INT4, claim->count, claim->calls[i]->lease_seconds);
    PG_ARRAY(params, PG_TEXT, claim->count, pop_call_lease(claim->calls[i]));
    PG_ARRAY(params, PG_BOOL, claim->count, claim->calls[i]->auto_ack);
    PG_ARRAY(params, PG_TEXT, claim->count, claim->calls[i]->queue);
    pg_param_int4(params, pop_size_most(claim->engine->w, claim->count));
    if (job->statement == &ready_statement)
        pop_bind_chosen(params, claim->calls, claim->count);
}

void pop_ready_leased(const struct pop_call *call, const PGresult *r, int row, bool more)
{
    struct board_key key = {
        pop_row_queue(r, row),
        table_hash(call->group, (struct slice){0}),
    };
    struct uuid partition = pg_get_uuid(r, row, POP_PARTITION_ID);
    uint64_t lease_ms =
        call->auto_ack ? 0 : (uint64_t)pg_get_int4(r, row, POP_LEASE_SECONDS) * 1000;
    board_served(call->w->shm, key, &partition, lease_ms, pg_get_int8(r, row, POP_BATCH_END), more);
}

/* Tells the board what became of the partitions that were taken for the call. */
static void claim_note(const struct ready_claim *claim, size_t i, const PGresult *r, int first,
                       int last)
{
    const struct pop_call *call = claim->calls[i];
    struct board_key key = pop_call_key(call);
    int64_t left = call->batch;
    for (int row = first; row < last; row++)
        left -= pg_is_null(r, row, POP_LAST_ERROR) ? pg_get_int4(r, row, POP_TAKE) : left;
    for (size_t name = i == 0 ? 0 : claim->ends[i - 1]; name < claim->ends[i]; name++) {
        const struct uuid *partition = &claim->partitions[name];
        if (first < last && pg_get_int8(r, first, READY_RANK) == (int64_t)name + 1) {
            pop_ready_leased(call, r, first, pg_get_bool(r, first, POP_MORE));
            while (first < last && pg_get_int8(r, first, READY_RANK) == (int64_t)name + 1)
                first++;
        } else if (left > 0) {
            board_missed(call->w->shm, key, partition);
        } else {
            board_returned(call->w->shm, key, partition);
        }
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
    struct pop_engine *engine = claim->engine;
    if (first < last && pop_size_declined(r, first)) {
        for (size_t name = i == 0 ? 0 : claim->ends[i - 1]; name < claim->ends[i]; name++)
            board_returned(call->w->shm, pop_call_key(call), &claim->partitions[name]);
        pop_call_declined(call, r, first, &engine->named);
        return;
    }
    claim_note(claim, i, r, first, last);
    if (first < last) {
        pop_ready_deliver(call, r, first, last);
        return;
    }
    bool search = ++call->misses >= READY_MISSES_MAX;
    pop_call_again(call, search ? &engine->searched : &engine->named);
}

/* Hands back what the call may have leased: the answer was lost. */
static void claim_return(const struct ready_claim *claim, size_t i, size_t first)
{
    struct pop_return *back = pop_return_new(claim->calls[i], claim->ends[i] - first);
    for (size_t name = first; name < claim->ends[i]; name++)
        pop_return_add(back, pop_call_key(claim->calls[i]).queue, &claim->partitions[name]);
    pop_return_send(back);
}

/* Whatever PostgreSQL refuses about named partitions, a search may do, or tell whose fault it is.
 */
static void claim_failed(struct ready_claim *claim, size_t i, enum pg_status status)
{
    struct pop_call *call = claim->calls[i];
    size_t first = i == 0 ? 0 : claim->ends[i - 1];
    for (size_t name = first; name < claim->ends[i]; name++)
        board_missed(call->w->shm, pop_call_key(call), &claim->partitions[name]);
    if (status == PG_UNKNOWN)
        claim_return(claim, i, first);
    if (status == PG_REFUSED)
        pop_call_again(call, &claim->engine->searched);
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

/* Adds what the board still has for a call that takes several partitions. */
static void ready_more(struct ready_claim *claim, const struct pop_call *call, int32_t want)
{
    const struct worker *w = call->w;
    while (--want > 0 && claim->names < READY_NAMES_MAX) {
        struct board_turn turn =
            board_take(w->shm, pop_call_key(call), (uint32_t)w->settings.fallback_poll_ms, 1);
        if (turn.answer != BOARD_TAKEN)
            return;
        claim->partitions[claim->names++] = turn.partition;
    }
}

/* Asks the board for a call, and moves it out of its line. */
static void ready_turn(struct ready_claim *claim, struct pop_call *call)
{
    struct worker *w = call->w;
    struct board_key key = pop_call_key(call);
    int32_t want = call->partitions < call->batch ? call->partitions : call->batch;
    want = want < READY_TAKE_MAX ? want : READY_TAKE_MAX;
    struct board_turn turn = board_take(w->shm, key, (uint32_t)w->settings.fallback_poll_ms,
                                        want == 1 ? 1 : READY_PLENTY * (uint32_t)want);
    if (turn.ask)
        ready_ask(call, key, turn.from);
    if (turn.answer == BOARD_EMPTY && !call->wait && turn.from != BOARD_START &&
        ready_is_asking(w->pop->ready)) {
        pop_call_queue(call, &w->pop->ready->held, false);
        return;
    }
    if (turn.answer == BOARD_CLOSED ||
        (turn.answer == BOARD_EMPTY &&
         (!call->wait || loop_now_ms(w->loop) >= call->claim_until_ms))) {
        /* Who does not wait is told "nothing" by PostgreSQL only. */
        pop_call_queue(call, &w->pop->searched, false);
        return;
    }
    call->looked = true;
    if (call->set != NULL)
        call->set->again = false; /* this look sees every wake-up so far */
    if (turn.answer == BOARD_EMPTY) {
        pop_call_empty(call, turn.again_ms, POP_LACKS_WORK);
        return;
    }
    pop_call_move(call, POP_CLAIMING, NULL, false);
    claim->partitions[claim->names++] = turn.partition;
    ready_more(claim, call, want);
    claim->ends[claim->count] = claim->names;
    claim->job.relaxed = (claim->count == 0 || claim->job.relaxed) && pop_call_is_relaxed(call);
    claim->calls[claim->count++] = call;
}

static void look_if_asked(struct pop_engine *engine)
{
    const struct pop_ready *ready = engine->ready;
    if (!TAILQ_EMPTY(&ready->questions) && !ready->looking && pg_lane_has_idle(engine->w->pop_lane))
        look_fire(engine);
}

static void ready_fire(struct loop_task *task)
{
    struct pop_line *line = TABLE_OWNER(task, struct pop_line, fire_task);
    struct worker *w = line->pacer.w;
    struct pop_call *call;
    look_if_asked(w->pop); /* a steady flow of claims would leave it no connection */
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
    look_if_asked(w->pop);
}

void pop_ready_note(const struct pop_call *call, const PGresult *r, int first, int last)
{
    struct uuid before = {{0}};
    for (int row = first; row < last; row++) {
        struct uuid id = pg_get_uuid(r, row, POP_PARTITION_ID);
        if (uuid_equal(&id, &before))
            continue;
        before = id;
        pop_ready_leased(call, r, row, true); /* what is left behind is not told */
    }
}

void pop_ready_lane_idle(struct pop_engine *engine)
{
    if (!TAILQ_EMPTY(&engine->ready->questions))
        loop_task_queue(engine->w->loop, &engine->named.fire_task);
}

void pop_ready_start(struct pop_engine *engine)
{
    engine->ready = mem_zalloc(sizeof *engine->ready);
    TAILQ_INIT(&engine->ready->questions);
    pop_line_init(&engine->ready->held, engine->w, held_fire);
    pop_line_init(&engine->named, engine->w, ready_fire);
}
