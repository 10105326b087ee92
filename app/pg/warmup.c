/* When a connection warms up. warm_session_v1 decides what it runs. */
#include "pg/warmup.h"

#include "base/logger.h"
#include "base/named_timer.h"
#include "base/table.h"

enum {
    UNUSED_MS = 100, /* requests that have waited for the database arrive within this time */
    EARLY_MS = 1000, /* a connection that is busy for so long has been warmed by its jobs */
    PAUSE_MS = 60000,
};

PG_STATEMENT(warm_statement, "warm", "select queen.warm_session_v1($1)", PG_TEXT);

static void warmup_build(struct pg_job *job, struct pg_params *params)
{
    pg_param_text(params, slice_of(TABLE_OWNER(job, struct warmup, job)->lane_name));
}

static void warmup_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct warmup *w = TABLE_OWNER(job, struct warmup, job);
    if (outcome->status != PG_DONE)
        logger_debug(w->lane_name, "cannot warm up a database connection: %s", outcome->text);
    if (w->connection->state != CONN_IDLE)
        w->paused_until_ms = loop_now_ms(w->connection->loop) + PAUSE_MS;
}

static void warmup_overdue(struct loop_timer *timer)
{
    struct warmup *w = TABLE_OWNER(timer, struct warmup, job.timer);
    bool sent = connection_abandon(w->connection, true);
    warmup_done(&w->job, &(struct pg_outcome){.status = sent ? PG_UNKNOWN : PG_NOT_SENT,
                                              .text = "the statement passed its deadline"});
}

static void warmup_start(struct warmup *w)
{
    struct connection *c = w->connection;
    if (c->session.pooled || loop_now_ms(c->loop) < w->paused_until_ms)
        return;
    loop_timer_set(c->loop, &w->job.timer, loop_now_ms(c->loop) + w->timeout_ms);
    connection_run(c, &w->job);
}

static void warmup_start_if_unused(struct loop_timer *timer)
{
    struct warmup *w = TABLE_OWNER(timer, struct warmup, unused_timer);
    struct connection *c = w->connection;
    uint64_t now = loop_now_ms(c->loop);
    uint64_t due = (c->state == CONN_IDLE ? c->heard_ms : now) + UNUSED_MS;
    if (due <= now)
        warmup_start(w);
    else if (due <= c->up_since_ms + named_timer_ms("warm-up", EARLY_MS))
        loop_timer_set(c->loop, timer, due);
}

void warmup_init(struct warmup *w, struct connection *c, const char *lane_name, uint64_t timeout_ms)
{
    *w = (struct warmup){.connection = c,
                         .lane_name = lane_name,
                         .timeout_ms = timeout_ms,
                         .unused_timer.fire = warmup_start_if_unused,
                         .job = {.statement = &warm_statement,
                                 .build = warmup_build,
                                 .done = warmup_done,
                                 .brief = true,
                                 .timer.fire = warmup_overdue}};
}

void warmup_offer(struct warmup *w, bool spare)
{
    struct connection *c = w->connection;
    if (c->state != CONN_IDLE || c->up_since_ms == w->offered_ms)
        return;
    w->offered_ms = c->up_since_ms;
    warmup_stop(w);
    if (spare)
        warmup_start(w);
    else
        loop_timer_set(c->loop, &w->unused_timer, c->up_since_ms + UNUSED_MS);
}

void warmup_stop(struct warmup *w)
{
    loop_timer_cancel(w->connection->loop, &w->unused_timer);
}

bool warmup_is(const struct pg_job *job)
{
    return job != NULL && job->statement == &warm_statement;
}
