/* Calls log_pop_ready_v1, and enters its answers in the board. */
#include "worker/pop/claim/pop_refresh.h"

#include "base/clock.h"
#include "base/logger.h"
#include "worker/pop/claim/pop_line.h"
#include "worker/pop/wait/pop_wake.h"
#include "worker/wait/wake.h"

#include <stdlib.h>

enum {
    REFRESH_KEYS_MAX = 32,         /* pairs of queue and group in one statement */
    REFRESH_PARTITIONS_MAX = 2000, /* that it reads for each of them */
};

PG_STATEMENT(refresh_statement, "ready_look",
             "select ready, next_ms, reached from queen.log_pop_ready_v1($1, $2, $3, $4)"
             " order by ordinal",
             PG_TEXT_ARRAY, PG_TEXT_ARRAY, PG_INT4, PG_TIMESTAMPTZ_ARRAY);

struct refresh_request {
    TAILQ_ENTRY(refresh_request) link;
    struct table_node node; /* in unsent_by_key, until it is sent */
    struct board_key key;
    int64_t from;
    struct slice queue, group; /* in text */
    char text[];
};
TAILQ_HEAD(refresh_requests, refresh_request);

/* One statement. */
struct refresh_job {
    struct pg_job job;
    struct pop_engine *engine;
    uint64_t asked_us;
    struct refresh_requests requests; /* in the order of the statement's arrays */
};

struct pop_refresh {
    struct refresh_requests unsent;
    struct table unsent_by_key;
    uint64_t requested, answered; /* count requests, which are answered in order */
    bool running;
};

static void refresh_build(struct pg_job *job, struct pg_params *params)
{
    struct refresh_job *sent = TABLE_OWNER(job, struct refresh_job, job);
    const struct refresh_request *request;
    pg_array_begin(params, PG_TEXT);
    TAILQ_FOREACH(request, &sent->requests, link)
    {
        pg_array_bytes(params, request->queue);
    }
    pg_array_end(params);
    pg_array_begin(params, PG_TEXT);
    TAILQ_FOREACH(request, &sent->requests, link)
    {
        pg_array_bytes(params, request->group);
    }
    pg_array_end(params);
    pg_param_int4(params, REFRESH_PARTITIONS_MAX);
    pg_array_begin(params, PG_TIMESTAMPTZ);
    TAILQ_FOREACH(request, &sent->requests, link)
    {
        pg_array_int8(params, request->from); /* BOARD_START is PostgreSQL's -infinity */
    }
    pg_array_end(params);
    sent->asked_us = clock_mono_us();
}

static void refresh_enter_row(const struct refresh_job *sent, const struct refresh_request *request,
                              const PGresult *r, int row)
{
    enum { READY, NEXT_MS, REACHED };
    struct board_key key = request->key;
    struct worker *w = sent->engine->w;
    struct uuid partitions[REFRESH_PARTITIONS_MAX];
    struct board_look answer = {
        .asked_us = sent->asked_us,
        .closed = pg_is_null(r, row, READY),
        .partitions = partitions,
        .from = request->from,
        .reached = pg_is_null(r, row, REACHED) ? BOARD_END : pg_get_int8(r, row, REACHED),
        .next_ms = pg_is_null(r, row, NEXT_MS) ? -1 : pg_get_int4(r, row, NEXT_MS)};
    bool registered = !answer.closed || answer.next_ms != 0;
    if (!registered) {
        board_forget(w->shm, key, sent->asked_us);
    } else {
        if (!answer.closed)
            answer.count = pg_array_length(r, row, READY);
        for (size_t i = 0; i < answer.count; i++)
            partitions[i] = pg_array_get_uuid(r, row, READY, i);
        if (board_looked(w->shm, key, &answer))
            wake_ready(w, key);
    }
    pop_wake_refreshed(w->pop, key, registered);
}

static void refresh_close(struct worker *w, struct board_key key, uint64_t asked_us, int64_t from)
{
    struct board_look answer = {
        .asked_us = asked_us, .closed = true, .from = from, .reached = BOARD_END, .next_ms = -1};
    if (board_looked(w->shm, key, &answer))
        wake_ready(w, key);
}

void pop_refresh_close(struct worker *w, struct board_key key, uint64_t asked_us)
{
    refresh_close(w, key, asked_us, BOARD_START);
}

static void refresh_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct refresh_job *sent = TABLE_OWNER(job, struct refresh_job, job);
    struct pop_engine *engine = sent->engine;
    struct refresh_request *request, *after = TAILQ_FIRST(&sent->requests);
    engine->refresh->running = false;
    if (outcome->status != PG_DONE && !engine->w->stopping)
        logger_warn("pop", "look for claimable partitions failed: %s", outcome->text);
    for (int row = 0; (request = after) != NULL; row++) {
        if (outcome->status == PG_DONE)
            refresh_enter_row(sent, request, outcome->result, row);
        else if (outcome->status == PG_REFUSED) /* pops search instead of repeating it */
            refresh_close(engine->w, request->key, sent->asked_us, request->from);
        after = TAILQ_NEXT(request, link);
        engine->refresh->answered++;
        free(request);
    }
    free(sent);
    loop_task_queue(engine->w->loop, &pop_line_of(engine, POP_LINE_REFRESH)->fire_task);
    loop_task_queue(engine->w->loop, &pop_line_of(engine, POP_LINE_BOARD)->fire_task);
}

/* Gives a turn to the calls whose refresh has ended. None of them claims from this line. */
static void refresh_line_fire(struct loop_task *task)
{
    const struct pop_line *line = TABLE_OWNER(task, struct pop_line, fire_task);
    const struct pop_engine *engine = line->w->pop;
    struct pop_call *call;
    while ((call = pop_line_next(line)) != NULL &&
           call->attempt.refresh_serial <= engine->refresh->answered)
        (void)engine->events->turn(call);
}

bool pop_refresh_await(struct pop_call *call)
{
    const struct pop_refresh *refresh = call->w->pop->refresh;
    if (refresh->answered == refresh->requested)
        return false;
    call->attempt.refresh_serial = refresh->requested;
    return true;
}

void pop_refresh_request(struct pop_engine *engine, struct slice queue, struct slice group,
                         struct board_key key, int64_t from)
{
    struct pop_refresh *refresh = engine->refresh;
    uint64_t hash = table_hash((struct slice){(const char *)&key, sizeof key}, (struct slice){0});
    if (table_find(&refresh->unsent_by_key, hash, NULL) != NULL)
        return;
    struct refresh_request *request = mem_zalloc(sizeof *request + queue.n + group.n);
    request->key = key;
    request->from = from;
    memcpy(request->text, queue.p, queue.n);
    memcpy(request->text + queue.n, group.p, group.n);
    request->queue = (struct slice){request->text, queue.n};
    request->group = (struct slice){request->text + queue.n, group.n};
    TAILQ_INSERT_TAIL(&refresh->unsent, request, link);
    table_insert(&refresh->unsent_by_key, &request->node, hash);
    refresh->requested++;
}

void pop_refresh_send(struct pop_engine *engine)
{
    struct pop_refresh *refresh = engine->refresh;
    if (TAILQ_EMPTY(&refresh->unsent) || refresh->running || !pg_lane_has_idle(engine->w->pop_lane))
        return;
    struct refresh_job *sent = mem_zalloc(sizeof *sent);
    struct refresh_request *request;
    TAILQ_INIT(&sent->requests);
    for (int i = 0; i < REFRESH_KEYS_MAX && (request = TAILQ_FIRST(&refresh->unsent)) != NULL;
         i++) {
        TAILQ_REMOVE(&refresh->unsent, request, link);
        table_remove(&refresh->unsent_by_key, &request->node);
        TAILQ_INSERT_TAIL(&sent->requests, request, link);
    }
    sent->engine = engine;
    sent->job.statement = &refresh_statement;
    sent->job.build = refresh_build;
    sent->job.done = refresh_done;
    refresh->running = true;
    pg_lane_submit(engine->w->pop_lane, &sent->job);
}

/* The board's line sends the refreshes, before its own claims. */
void pop_refresh_lane_idle(struct pop_engine *engine)
{
    if (!TAILQ_EMPTY(&engine->refresh->unsent))
        loop_task_queue(engine->w->loop, &pop_line_of(engine, POP_LINE_BOARD)->fire_task);
}

void pop_refresh_start(struct pop_engine *engine)
{
    engine->refresh = mem_zalloc(sizeof *engine->refresh);
    TAILQ_INIT(&engine->refresh->unsent);
    pop_line_init(engine, POP_LINE_REFRESH, refresh_line_fire);
}
