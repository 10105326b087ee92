/* GET and POST /api/v1/system/maintenance and .../maintenance/pop (contract 2, section 9). */
#include "worker/control/maintenance.h"

#include "wire/json_field.h"
#include "wire/json_tree.h"
#include "worker/access/audit.h"
#include "worker/call/admin.h"
#include "worker/pop/request/pop_engine.h"
#include "worker/wait/wake.h"

PG_STATEMENT(get_statement, "maintenance_get", "select push, pop from queen.maintenance_get_v1()");

PG_STATEMENT(set_statement, "maintenance_set",
             "select push, pop from queen.maintenance_set_v1($1, $2)", PG_TEXT, PG_BOOL);

/* How long a GET waits for the database before it tells what this host knows. */
enum { GET_DEADLINE_MS = 2000 };

struct maintenance_call {
    struct admin_call admin;
    unsigned which;
    bool enabled;  /* what a POST wants */
    uint64_t seen; /* the switches when a GET began */
};

void maintenance_buffers(struct worker *w, struct maintenance_buffers *out)
{
    struct slot_counters sum;
    slot_counters_sum(w->shm, &sum);
    *out = (struct maintenance_buffers){.pending = atomic_load(&sum.spool_pending),
                                        .pending_bytes = atomic_load(&sum.spool_pending_bytes),
                                        .failed_files = atomic_load(&sum.spool_failed_files),
                                        .failed_bytes = atomic_load(&sum.spool_failed_bytes),
                                        .healthy = atomic_load(&sum.spool_broken) == 0};
}

static void add_buffer_stats(struct worker *w, const struct maintenance_buffers *b,
                             struct json_object *stats)
{
    json_tree_add_count(stats, "pendingCount", b->pending);
    json_tree_add_count(stats, "failedCount", b->failed_files);
    json_tree_add_bool(stats, "dbHealthy", pg_lane_connected(w->admin_lane));
    struct json_object *failed = json_tree_add_object(stats, "failedFiles");
    json_tree_add_count(failed, "count", b->failed_files);
    json_tree_add_count(failed, "totalBytes", b->failed_bytes);
    json_tree_add_decimal(failed, "totalMB", (double)b->failed_bytes / 1048576.0);
    json_tree_add_count(failed, "failoverCount", b->failed_files);
    json_tree_add_count(failed, "qos0Count", 0);
}

static void write_push(struct worker *w, bool push, bool pop, const char *message, struct buf *body)
{
    struct maintenance_buffers buffers;
    maintenance_buffers(w, &buffers);
    struct json_object *answer = json_tree_new();
    json_tree_add_bool(answer, "maintenanceMode", push);
    json_tree_add_bool(answer, "popMaintenanceMode", pop);
    json_tree_add_count(answer, "bufferedMessages", buffers.pending);
    json_tree_add_bool(answer, "bufferHealthy", buffers.healthy);
    add_buffer_stats(w, &buffers, json_tree_add_object(answer, "bufferStats"));
    if (message != NULL)
        json_tree_add_text(answer, "message", message);
    json_tree_write(body, answer);
}

static void write_pop(bool pop, const char *message, struct buf *body)
{
    struct json_object *answer = json_tree_new();
    json_tree_add_bool(answer, "popMaintenanceMode", pop);
    json_tree_add_text(answer, "message", message);
    json_tree_write(body, answer);
}

static void write_state(struct maintenance_call *call, bool push, bool pop, struct buf *body)
{
    if (call->which == MAINTENANCE_PUSH)
        write_push(call->admin.w, push, pop, NULL, body);
    else
        write_pop(pop,
                  pop ? "Pop maintenance mode is ON. All POP operations return empty arrays."
                      : "Pop maintenance mode is OFF. Normal operation.",
                  body);
}

/* Parked pops of this worker are answered by the wake-up, those of others when they get it. */
static void tell_everybody(struct worker *w)
{
    wake_send(w, 0, 0, 0);
    if (maintenance_is_on(w->shm, MAINTENANCE_POP))
        pop_answer_parked(w);
}

static void get_build(struct pg_job *job, struct pg_params *)
{
    struct maintenance_call *call = TABLE_OWNER(job, struct maintenance_call, admin.pg.job);
    call->seen = maintenance_read(call->admin.w->shm);
}

static int get_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    struct maintenance_call *call = TABLE_OWNER(admin, struct maintenance_call, admin);
    bool push = pg_get_bool(r, 0, 0), pop = pg_get_bool(r, 0, 1);
    if (maintenance_refresh(admin->w->shm, call->seen, push, pop))
        tell_everybody(admin->w);
    write_state(call, push, pop, body);
    return 200;
}

/* Never an error: what this host knows is what it acts by. */
static void get_fail(struct admin_call *admin, const struct pg_outcome *)
{
    struct maintenance_call *call = TABLE_OWNER(admin, struct maintenance_call, admin);
    struct buf body = {0};
    write_state(call, maintenance_is_on(admin->w->shm, MAINTENANCE_PUSH),
                maintenance_is_on(admin->w->shm, MAINTENANCE_POP), &body);
    request_answer(admin->r, 200, NULL, (struct slice){0}, &body);
}

static void maintenance_get(struct worker *w, struct request *r, unsigned which)
{
    struct maintenance_call *call = arena_zarray(request_arena(r), 1, sizeof *call);
    admin_call_init(&call->admin, w, r, &get_statement, get_build);
    call->admin.pg.job.deadline_ms = loop_now_ms(w->loop) + GET_DEADLINE_MS;
    call->which = which;
    call->admin.render = get_render;
    call->admin.fail = get_fail;
    admin_call_start(&call->admin);
}

static void set_build(struct pg_job *job, struct pg_params *params)
{
    const struct maintenance_call *call = TABLE_OWNER(job, struct maintenance_call, admin.pg.job);
    pg_param_text(params, call->admin.text[0]);
    pg_param_bool(params, call->enabled);
}

static int set_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    struct maintenance_call *call = TABLE_OWNER(admin, struct maintenance_call, admin);
    struct worker *w = admin->w;
    const char *enabled = w->settings.spool
                              ? "Maintenance mode ENABLED. All PUSHes routing to file buffer."
                              : "Maintenance mode ENABLED. The spool is off, so pushes get 503.";
    audit_done(admin->audit, 1);
    maintenance_post(w->shm, call->which, call->enabled);
    tell_everybody(w);
    if (call->which == MAINTENANCE_PUSH)
        write_push(w, pg_get_bool(r, 0, 0), pg_get_bool(r, 0, 1),
                   call->enabled
                       ? enabled
                       : "Maintenance mode DISABLED. Background processor will drain buffer to DB.",
                   body);
    else
        write_pop(pg_get_bool(r, 0, 1),
                  call->enabled
                      ? "Pop maintenance mode ENABLED. All POP operations will return empty arrays."
                      : "Pop maintenance mode DISABLED. Normal operation resumed.",
                  body);
    return 200;
}

static void maintenance_set(struct worker *w, struct request *r, unsigned which)
{
    struct err err;
    struct json_value enabled;
    const struct json_field fields[] = {{"enabled", &enabled}};
    bool on = false;
    bool ok = json_field_body(request_body(r), JSON_FIELDS(fields), &err) &&
              json_field_bool(enabled, "enabled", &on, &err);
    if (ok && !json_present(enabled)) {
        request_answer_error(r, 400, "enabled (boolean) is required");
        return;
    }
    if (!ok) {
        request_answer_error(r, 400, "bad body: %s", err.text);
        return;
    }
    struct maintenance_call *call = arena_zarray(request_arena(r), 1, sizeof *call);
    admin_call_init(&call->admin, w, r, &set_statement, set_build);
    call->admin.text[0] = which == MAINTENANCE_PUSH ? SLICE_LITERAL("maintenance_mode")
                                                    : SLICE_LITERAL("pop_maintenance_mode");
    call->which = which;
    call->enabled = on;
    call->admin.render = set_render;
    call->admin.audit =
        AUDIT_BEGIN(&call->admin, "maintenance.set",
                    {"switch", slice_of(which == MAINTENANCE_PUSH ? "push" : "pop")},
                    {"enabled", slice_of(on ? "true" : "false")});
    admin_call_start(&call->admin);
}

void maintenance_handle_get(const struct route_call *c)
{
    maintenance_get(c->w, c->r, MAINTENANCE_PUSH);
}

void maintenance_handle_set(const struct route_call *c)
{
    maintenance_set(c->w, c->r, MAINTENANCE_PUSH);
}

void maintenance_handle_pop_get(const struct route_call *c)
{
    maintenance_get(c->w, c->r, MAINTENANCE_POP);
}

void maintenance_handle_pop_set(const struct route_call *c)
{
    maintenance_set(c->w, c->r, MAINTENANCE_POP);
}
