/* GET /health and /status (contract 1, section 8). */
#include "worker/status/health.h"

#include "fcgi/request_input.h"
#include "worker/access/gate.h"
#include "worker/call/admin.h"

#include "base/version.h"
#include "pg/result.h"
#include "schema_version.h"
#include "shm/liveness.h"
#include "wire/json_tree.h"

#include <string.h>

enum { HEALTH_DEADLINE_MS = 2000 };

/* The schema's version. The newest migration commits with the functions, or after them. */
PG_STATEMENT(ping_statement, "ping",
             "select coalesce(max(number), 0) from queen.schema_migrations");

struct health_check {
    struct pg_job job;
    struct request *r;
    struct shm *shm;
    const char *storage;
    bool spools, draining;
    const struct gate *gate;
};

static void health_build(struct pg_job *, struct pg_params *) {}

/* NULL when the database gave no answer about it. */
static const char *schema_state(const struct pg_outcome *outcome)
{
    if (outcome->status == PG_DONE)
        return pg_get_int4(outcome->result, 0, 0) >= QUEEN_SCHEMA_VERSION ? "ready" : "outdated";
    if (strcmp(outcome->sqlstate, "42501") == 0) /* insufficient privilege */
        return "forbidden";
    return strncmp(outcome->sqlstate, "42", 2) == 0 ? "missing" : NULL;
}

/* Adds the cause if a lane of any process of this host can get no connection. */
static bool lanes_are_connected(struct shm *shm, struct json_object *answer)
{
    struct slot_shortage shortage = slot_shortage(shm);
    if (shortage.at_limit + shortage.failing == 0)
        return true;
    json_tree_add_text(answer, "connections", shortage.at_limit > 0 ? "exhausted" : "failing");
    return false;
}

/* Push, pop and ack work without the flusher, the keeper and other workers, so they do not decide
 * the status. Nor does a full disk: a balancer that removed the host would stop the consumers that
 * free it. */
static void health_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    const struct health_check *check = TABLE_OWNER(job, struct health_check, job);
    const char *schema = schema_state(outcome);
    bool healthy = schema != NULL && strcmp(schema, "ready") == 0;
    struct json_object *answer = json_tree_new();
    healthy = healthy && !gate_lacks_keys(check->gate) && !check->draining;
    healthy &= lanes_are_connected(check->shm, answer);
    json_tree_add_text(answer, "status", healthy ? "healthy" : "unhealthy");
    json_tree_add_text(answer, "database", schema != NULL ? "connected" : "disconnected");
    json_tree_add_text(answer, "engine", QUEEN_ENGINE);
    json_tree_add_text(answer, "version", QUEEN_VERSION);
    json_tree_add_text(answer, "schema", schema != NULL ? schema : "unknown");
    if (check->gate != NULL)
        json_tree_add_text(answer, "tokenKeys", gate_lacks_keys(check->gate) ? "missing" : "ready");
    json_tree_add_text(answer, "workers", liveness_name(liveness_of(check->shm, SLOT_WORKER)));
    json_tree_add_text(answer, "flusher", liveness_name(liveness_of(check->shm, SLOT_FLUSHER)));
    json_tree_add_text(answer, "keeper", liveness_name(liveness_of(check->shm, SLOT_KEEPER)));
    json_tree_add_text(answer, "storage", check->storage);
    if (check->draining)
        json_tree_add_bool(answer, "draining", true);
    if (!check->spools)
        json_tree_add_text(answer, "spool", "off");
    if (slot_shortage(check->shm).memory > 0)
        json_tree_add_text(answer, "memory", "short");
    request_answer_json(check->r, healthy ? 200 : 503, answer);
}

/* A busy connection says nothing about the database, so any idle one will do. If there is none,
 * pops have the shortest queue, and they wait for no row. */
static struct pg_lane *health_lane(const struct worker *w)
{
    struct pg_lane *lanes[] = {w->admin_lane,       w->report_lane, w->streams_lane, w->kv_lane,
                               w->transaction_lane, w->ack_lane,    w->push_lane};
    for (size_t i = 0; i < sizeof lanes / sizeof *lanes; i++)
        if (pg_lane_idle(lanes[i]) > pg_lane_queued(lanes[i]))
            return lanes[i];
    return w->pop_lane;
}

void health_handle(const struct route_call *c)
{
    if (!request_input_accept(c->r))
        return;
    struct health_check *check = arena_zarray(request_arena(c->r), 1, sizeof *check);
    check->r = c->r;
    check->shm = c->w->shm;
    check->gate = c->w->gate;
    check->spools = c->w->settings.spool;
    check->draining = c->w->drain.is_on;
    storage_look(c->w);
    check->storage = space_name(&c->w->storage.space);
    check->job.statement = &ping_statement;
    check->job.build = health_build;
    check->job.done = health_done;
    check->job.deadline_ms = loop_now_ms(c->w->loop) + HEALTH_DEADLINE_MS;
    pg_lane_submit(health_lane(c->w), &check->job);
}

void status_handle(const struct route_call *c)
{
    struct json_object *answer = json_tree_new();
    json_tree_add_text(answer, "status", "ok");
    json_tree_add_text(answer, "engine", QUEEN_ENGINE);
    request_answer_json(c->r, 200, answer);
}
