/* Asks log_pop_ready_v1, and tells the board its answers. */
#include "worker/pop/pop_refresh.h"

#include "base/clock.h"
#include "base/logger.h"
#include "pg/result.h"
#include "worker/pop/pop_gather.h"
#include "worker/pop/pop_park.h"

#include <stdlib.h>

enum {
    READY_LOOK_MAX = 16,     /* (queue, group) pairs of one question */
    READY_LOOK_LIMIT = 2000, /* partitions that an answer looks at, and names at most */
};

PG_STATEMENT(look_statement, "ready_look",
             "select ready, next_ms, reached from queen.log_pop_ready_v1($1, $2, $3, $4, true)"
             " order by ordinal",
             PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_INT4, PG_TIMESTAMPTZ_ARRAY);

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

struct pop_refresh {
    struct pop_line held;             /* calls that the next answer may serve */
    struct ready_questions questions; /* not asked yet */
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

void pop_refresh_close(const struct pop_call *call, uint64_t asked_us)
{
    if (!call->discovery)
        look_closed(call->w->shm, pop_call_key(call), asked_us, BOARD_START);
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
            look_closed(engine->w->shm, q->key, look->asked_us, q->from);
        after = TAILQ_NEXT(q, link);
        free(q);
    }
    free(look);
    loop_task_queue(engine->w->loop, &engine->ready->held.fire_task);
    loop_task_queue(engine->w->loop, &engine->named.fire_task);
}

static bool ready_is_asking(const struct pop_refresh *ready)
{
    return ready->looking || !TAILQ_EMPTY(&ready->questions);
}

/* The answer is there: those who waited for it ask the board again. */
static void held_fire(struct loop_task *task)
{
    struct pop_line *line = TABLE_OWNER(task, struct pop_line, fire_task);
    struct pop_refresh *ready = TABLE_OWNER(line, struct pop_refresh, held);
    struct pop_call *call;
    while (!ready_is_asking(ready) && (call = pop_line_next(line)) != NULL)
        pop_call_queue(call, &call->w->pop->named, false);
}

bool pop_refresh_await(struct pop_call *call)
{
    struct pop_refresh *ready = call->w->pop->ready;
    if (!ready_is_asking(ready))
        return false;
    pop_call_queue(call, &ready->held, false);
    return true;
}

void pop_refresh_ask(const struct pop_call *call, struct board_key key, int64_t from)
{
    struct pop_refresh *ready = call->w->pop->ready;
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
    struct pop_refresh *ready = engine->ready;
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
