/* Asks log_pop_ready_v1, and tells the board its answers. */
#include "worker/pop/pop_refresh.h"

#include "base/clock.h"
#include "base/logger.h"
#include "pg/result.h"
#include "worker/pop/pop_gather.h"
#include "worker/pop/pop_park.h"
#include "worker/wait/wake.h"

#include <stdlib.h>

enum {
    READY_LOOK_MAX = 32,     /* (queue, group) pairs of one question */
    READY_LOOK_LIMIT = 2000, /* partitions that an answer looks at, and names at most */
};

PG_STATEMENT(
    look_statement, "ready_look",
    "select ready, next_ms, reached from queen.log_pop_ready_v1($1, $2, $3, $4, true, true)"
    " order by ordinal",
    PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_INT4, PG_TIMESTAMPTZ_ARRAY);

/* A pair that the board wants to know more about. */
struct ready_question {
    TAILQ_ENTRY(ready_question) link;
    struct table_node node; /* until it is sent */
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

struct pop_refresh {
    struct pop_line held;             /* calls that the next answer may serve */
    struct ready_questions questions; /* not asked yet */
    struct table unasked;             /* the same, by key */
    uint64_t noted, answered;         /* questions so far */
    bool looking;                     /* some are on their way */
};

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
    bool registered = !answer.closed || answer.next_ms != 0;
    if (!registered) {
        board_forget(w->shm, key, look->asked_us);
    } else {
        if (!answer.closed)
            answer.count = pg_array_length(r, row, READY);
        for (size_t i = 0; i < answer.count; i++)
            partitions[i] = pg_array_get_uuid(r, row, READY, i);
        if (board_looked(w->shm, key, &answer))
            wake_ready(w, key);
    }
    pop_park_looked(w->pop, key, registered);
}

static void look_closed(struct worker *w, struct board_key key, uint64_t asked_us, int64_t from)
{
    struct board_look look = {
        .asked_us = asked_us, .closed = true, .from = from, .reached = BOARD_END, .next_ms = -1};
    if (board_looked(w->shm, key, &look))
        wake_ready(w, key);
}

void pop_refresh_close(struct worker *w, struct board_key key, uint64_t asked_us)
{
    look_closed(w, key, asked_us, BOARD_START);
}

static void look_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct ready_look *look = TABLE_OWNER(job, struct ready_look, job);
    struct pop_engine *engine = look->engine;
    struct ready_question *q, *after = TAILQ_FIRST(&look->questions);
    engine->ready->looking = false;
    if (outcome->status != PG_DONE && !engine->w->stopping)
        logger_warn("pop", "look for claimable partitions failed: %s", outcome->text);
    for (int row = 0; (q = after) != NULL; row++) {
        if (outcome->status == PG_DONE)
            look_answered(look, q, outcome->result, row);
        else if (outcome->status == PG_REFUSED) /* back to searches, and not asked at every pop */
            look_closed(engine->w, q->key, look->asked_us, q->from);
        after = TAILQ_NEXT(q, link);
        engine->ready->answered++;
        free(q);
    }
    free(look);
    loop_task_queue(engine->w->loop, &engine->ready->held.fire_task);
    loop_task_queue(engine->w->loop, &engine->named.fire_task);
}

/* The answer is there: those who waited for it ask the board again. */
static void held_fire(struct loop_task *task)
{
    struct pop_line *line = TABLE_OWNER(task, struct pop_line, fire_task);
    struct pop_refresh *ready = TABLE_OWNER(line, struct pop_refresh, held);
    struct pop_call *call;
    while ((call = pop_line_next(line)) != NULL && call->arrival <= ready->answered)
        pop_call_queue(call, POP_ASK_BOARD, false);
}

bool pop_refresh_await(struct pop_call *call)
{
    struct pop_refresh *ready = call->w->pop->ready;
    if (ready->answered == ready->noted)
        return false;
    call->arrival = ready->noted;
    call->awaited = true;
    pop_call_line_up(call, &ready->held, false);
    return true;
}

void pop_refresh_ask(struct pop_engine *engine, struct slice queue, struct slice group,
                     struct board_key key, int64_t from)
{
    struct pop_refresh *ready = engine->ready;
    uint64_t hash = table_hash((struct slice){(const char *)&key, sizeof key}, (struct slice){0});
    if (table_find(&ready->unasked, hash, NULL) != NULL)
        return;
    struct ready_question *q = mem_zalloc(sizeof *q + queue.n + group.n);
    q->key = key;
    q->from = from;
    memcpy(q->text, queue.p, queue.n);
    memcpy(q->text + queue.n, group.p, group.n);
    q->queue = (struct slice){q->text, queue.n};
    q->group = (struct slice){q->text + queue.n, group.n};
    TAILQ_INSERT_TAIL(&ready->questions, q, link);
    ready->noted++;
    table_insert(&ready->unasked, &q->node, hash);
}

static void look_fire(struct pop_engine *engine)
{
    struct pop_refresh *ready = engine->ready;
    struct ready_question *q;
    struct ready_look *look = mem_zalloc(sizeof *look);
    TAILQ_INIT(&look->questions);
    for (int i = 0; i < READY_LOOK_MAX && (q = TAILQ_FIRST(&ready->questions)) != NULL; i++) {
        TAILQ_REMOVE(&ready->questions, q, link);
        table_remove(&ready->unasked, &q->node);
        TAILQ_INSERT_TAIL(&look->questions, q, link);
    }
    look->engine = engine;
    look->job.statement = &look_statement;
    look->job.build = look_build;
    look->job.done = look_done;
    ready->looking = true;
    pg_lane_submit(engine->w->pop_lane, &look->job);
}

void pop_refresh_send(struct pop_engine *engine)
{
    const struct pop_refresh *ready = engine->ready;
    if (!TAILQ_EMPTY(&ready->questions) && !ready->looking && pg_lane_has_idle(engine->w->pop_lane))
        look_fire(engine);
}

void pop_refresh_lane_idle(struct pop_engine *engine)
{
    if (!TAILQ_EMPTY(&engine->ready->questions))
        loop_task_queue(engine->w->loop, &engine->named.fire_task);
}

void pop_refresh_start(struct pop_engine *engine)
{
    engine->ready = mem_zalloc(sizeof *engine->ready);
    TAILQ_INIT(&engine->ready->questions);
    pop_line_init(&engine->ready->held, engine->w, held_fire);
}
