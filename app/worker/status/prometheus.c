/* GET /metrics/prometheus (contract 2, section 8): this host's figures from shared memory, then
 * those of all hosts and of queues from PostgreSQL, if it gives them in time. */
#include "worker/status/prometheus.h"

#include "base/logger.h"
#include "base/named_timer.h"
#include "base/version.h"
#include "fcgi/request_input.h"
#include "pg/result.h"
#include "schema_version.h"
#include "shm/maintenance.h"
#include "shm/refusals.h"
#include "shm/registry.h"
#include "shm/upgrade.h"
#include "worker/status/host.h"
#include "worker/status/prometheus_routes.h"

#include <inttypes.h>

struct exposition {
    struct buf *out;
    struct slice family; /* of the last sample */
};

/* HELP and TYPE come once a family, before its first sample. */
static void family_begin(struct exposition *e, const char *name, const char *type, const char *help)
{
    struct slice family = {name, strcspn(name, "{")};
    if (slice_equal(family, e->family))
        return;
    e->family = family;
    buf_printf(e->out, "# HELP %.*s %s\n# TYPE %.*s %s\n", SLICE_ARGS(family), help,
               SLICE_ARGS(family), type);
}

static void sample_put(struct exposition *e, const char *name, const char *type, const char *help,
                       uint64_t value)
{
    family_begin(e, name, type, help);
    buf_printf(e->out, "%s %" PRIu64 "\n", name, value);
}

/* How well requests share statements; without any statement there is no figure. */
static void fusion_put(struct exposition *e, const char *name, uint64_t items, uint64_t batches)
{
    if (batches == 0)
        return;
    family_begin(e, name, "gauge", "Items per batch fired, on average over all.");
    buf_printf(e->out, "%s %.2f\n", name, (double)items / (double)batches);
}

static void storage_put(struct exposition *e, struct worker *w)
{
    const struct space *space = &w->storage.space;
    storage_look(w);
    sample_put(e, "queen_storage_full", "gauge", "Whether pushes are refused for lack of space.",
               space->full || space->database_full);
    sample_put(e, "queen_storage_unreadable", "gauge", "Whether the watched disk cannot be read.",
               space->disk.unreadable);
    if (!space->disk.measured)
        return;
    sample_put(e, "queen_storage_free_bytes", "gauge", "Free space on the database's disk.",
               space->disk.free);
    sample_put(e, "queen_storage_reserve_bytes", "gauge", "Free space that pushes must leave.",
               space->disk.reserve);
    sample_put(e, "queen_storage_reusable_bytes", "gauge",
               "Free space inside the message table; measured only near the reserve.",
               space->reusable);
}

/* A process that is stopped or hung writes no heartbeat and does not count. */
static void processes_put(struct exposition *e, struct shm *shm)
{
    static const char help[] = "Live processes with a heartbeat in the last ten seconds.";
    uint64_t live[SLOT_KEEPER + 1] = {0};
    struct slot_info slot;
    for (uint32_t i = 0; slot_read(shm, i, &slot); i++)
        live[slot.kind] += slot.alive && slot.heartbeat_age_ms < 10 * SLOT_HEARTBEAT_MS;
    sample_put(e, "queen_processes{kind=\"worker\"}", "gauge", help, live[SLOT_WORKER]);
    sample_put(e, "queen_processes{kind=\"flusher\"}", "gauge", help, live[SLOT_FLUSHER]);
    sample_put(e, "queen_processes{kind=\"keeper\"}", "gauge", help, live[SLOT_KEEPER]);
}

/* The revision makes a build that changes only SQL functions differ from the running workers. */
static void upgrade_put(struct buf *out, struct shm *shm, bool schema_outdated)
{
    struct exposition e = {.out = out};
    struct upgrade upgrade = {0};
    struct slot_info slot;
    for (uint32_t i = 0; slot_read(shm, i, &slot); i++)
        if (slot.kind != SLOT_FREE && slot.alive)
            upgrade_note(&upgrade, slot.pid);
    sample_put(&e,
               "queen_build_info{version=\"" QUEEN_VERSION "\",sql_revision=\"" QUEEN_SQL_REVISION
               "\"}",
               "gauge", "The build of the worker that answers.", 1);
    sample_put(&e, "queen_upgrade_unfinished", "gauge",
               "Whether the running programs or the schema lag behind the installed programs.",
               schema_outdated || upgrade_is_unfinished(&upgrade));
}

static void refusals_put(struct exposition *e, const struct shm *shm)
{
    family_begin(e, "queen_refusals_total", "counter", "Requests not served because of the load.");
    for (enum request_class kind = 0; kind < REQUEST_CLASSES; kind++)
        for (enum refusal_reason reason = 0; reason < REFUSAL_REASONS; reason++)
            buf_printf(e->out, "queen_refusals_total{class=\"%s\",reason=\"%s\"} %" PRIu64 "\n",
                       request_class_names[kind], refusal_reason_names[reason],
                       refusals_count(shm, kind, reason));
}

static void host_put(struct worker *w, struct buf *out)
{
    struct exposition e = {.out = out};
    struct slot_counters c;
    struct registry_stats registry;
    slot_counters_sum(w->shm, &c);
    registry_stats(w->shm, &registry);
#define COUNTER(field, name, help) sample_put(&e, name, "counter", help, c.field);
#define GAUGE(field, name, help)   sample_put(&e, name, "gauge", help, c.field);
#include "shm/counters.def"
#undef COUNTER
#undef GAUGE
    fusion_put(&e, "queen_fusion_items_per_batch{op=\"push\"}", c.push_fused, c.push_commits);
    fusion_put(&e, "queen_fusion_items_per_batch{op=\"pop\"}", c.pop_claims, c.pop_commits);
    fusion_put(&e, "queen_fusion_items_per_batch{op=\"ack\"}", c.flusher_requests,
               c.flusher_commits);
    /* The two gauges are read while workers write them. */
    uint64_t size = c.database_connections, idle = c.database_idle;
    sample_put(&e, "queen_db_pool_active", "gauge", "Database connections that run a statement.",
               size > idle ? size - idle : 0);
    sample_put(&e, "queen_uptime_seconds", "gauge", "Age of the instance's oldest process.",
               host_age_ms(w->shm) / 1000);
    sample_put(&e, "queen_maintenance_mode_enabled", "gauge", "Whether push maintenance is on.",
               maintenance_is_on(w->shm, MAINTENANCE_PUSH));
    sample_put(&e, "queen_spool_enabled", "gauge", "Whether pushes may go to the spool.",
               w->settings.spool);
    sample_put(&e, "queen_file_buffer_db_healthy", "gauge", "Whether PostgreSQL is connected.",
               pg_lane_connected(w->admin_lane));
    sample_put(&e, "queen_ack_registry_entries", "gauge", "Batches in the ack registry.",
               registry.entries);
    sample_put(&e, "queen_ack_registry_evictions_total", "counter", "Entries evicted for room.",
               registry.evictions);
    storage_put(&e, w);
    processes_put(&e, w->shm);
    refusals_put(&e, w->shm);
    prometheus_put_routes(w->shm, out);
}

/* Scrapers wait for ten seconds as a rule; the host's figures must not be late for the rest. */
enum { DATABASE_DEADLINE_MS = 2000 };

PG_STATEMENT(database_statement, "metrics_prometheus",
             "select queen.metrics_prometheus_v1(), coalesce(max(number), 0)"
             " from queen.schema_migrations");

struct scrape {
    struct pg_job job;
    struct worker *w;
    struct request *r;
};

static void scrape_build(struct pg_job *, struct pg_params *) {}

static void scrape_done(struct pg_job *job, const struct pg_outcome *outcome)
{
    struct scrape *scrape = TABLE_OWNER(job, struct scrape, job);
    struct buf body = {0};
    host_put(scrape->w, &body);
    upgrade_put(&body, scrape->w->shm,
                outcome->status == PG_DONE &&
                    pg_get_int4(outcome->result, 0, 1) < QUEEN_SCHEMA_VERSION);
    if (outcome->status == PG_DONE)
        buf_put_slice(&body, pg_get_bytes(outcome->result, 0, 0));
    else if (outcome->status == PG_REFUSED)
        logger_warn("metrics", "scrape without the database's part: %s", outcome->text);
    request_answer(scrape->r, 200, "text/plain; version=0.0.4; charset=utf-8",
                   SLICE_LITERAL("Cache-Control: no-cache\r\n"), &body);
}

void metrics_handle_prometheus(const struct route_call *c)
{
    struct worker *w = c->w;
    if (!request_input_accept(c->r))
        return;
    struct scrape *scrape = arena_zarray(request_arena(c->r), 1, sizeof *scrape);
    scrape->w = w;
    scrape->r = c->r;
    scrape->job.statement = &database_statement;
    scrape->job.build = scrape_build;
    scrape->job.done = scrape_done;
    scrape->job.deadline_ms = loop_now_ms(w->loop) + named_timer_ms("scrape", DATABASE_DEADLINE_MS);
    /* A new worker has no connection yet either, but has not failed to get one. */
    struct pg_shortage lanes = pg_lanes_shortage();
    if (!pg_lane_connected(w->admin_lane) && lanes.at_limit + lanes.other > 0)
        scrape_done(&scrape->job, &(struct pg_outcome){.status = PG_NOT_SENT});
    else
        pg_lane_submit(w->admin_lane, &scrape->job);
}
