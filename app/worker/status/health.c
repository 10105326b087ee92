/* GET /health and /status (contract 1, section 8). */
#include "worker/status/health.h"

#include "worker/core/admin.h"

#include "base/version.h"

enum { HEALTH_DEADLINE_MS = 2000 };

static const struct pg_statement ping_statement = {
    .name = "ping", .sql = "select 1", .param_count = 0};

struct health_check {
    struct pg_job job;
    struct request *r;
};

static void health_build(struct pg_job *job, struct pg_params *params)
{
    (void)job;
    (void)params;
}

static void health_answer(struct request *r, bool connected)
{
    struct buf body = {0};
    buf_printf(&body,
               "{\"status\":\"%s\",\"database\":\"%s\",\"engine\":\"" QUEEN_ENGINE
               "\",\"version\":\"" QUEEN_VERSION "\"}",
               connected ? "healthy" : "unhealthy", connected ? "connected" : "disconnected");
    request_answer(r, connected ? 200 : 503, NULL, (struct slice){0}, &body);
}

static void health_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    health_answer(TABLE_OWNER(job, struct health_check, job)->r, outcome->status == PG_DONE);
}

void health_handle(const struct route_call *c)
{
    struct health_check *check = arena_zarray(request_arena(c->r), 1, sizeof *check);
    check->r = c->r;
    check->job.statement = &ping_statement;
    check->job.build = health_build;
    check->job.done = health_done;
    check->job.deadline_ms = loop_now_ms(c->w->loop) + HEALTH_DEADLINE_MS;
    pg_lane_submit(c->w->admin_lane, &check->job);
}

void status_handle(const struct route_call *c)
{
    struct buf body = {0};
    BUF_PUT_LITERAL(&body, "{\"status\":\"ok\",\"engine\":\"" QUEEN_ENGINE "\"}");
    request_answer(c->r, 200, NULL, (struct slice){0}, &body);
}
