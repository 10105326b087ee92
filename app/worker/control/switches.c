/* The operator's switches of key/value and timers (contract 2, section 9). SQL reads them in every
 * call that they govern, so a change holds on every host at once. */
#include "worker/control/switches.h"

#include "wire/json_field.h"
#include "wire/json_tree.h"
#include "worker/call/admin.h"
#include "worker/access/audit.h"

/* A GET is a POST that touches nothing. */
PG_STATEMENT(set_statement, "switches_set",
             "select kv, timers_schedule, timers_fire from queen.switches_set_v1($1, $2, $3)",
             PG_BOOL, PG_BOOL, PG_BOOL);

enum { SWITCHES = 3 };

struct switches_call {
    struct admin_call admin;
    struct json_value wanted[SWITCHES]; /* JSON_ABSENT or JSON_NULL: untouched */
    bool enabled[SWITCHES];
    int changes; /* switches that the request sets */
};

static void switches_build(struct pg_job *job, struct pg_params *params)
{
    const struct switches_call *call = TABLE_OWNER(job, struct switches_call, admin.pg.job);
    for (size_t i = 0; i < SWITCHES; i++) {
        if (json_present(call->wanted[i]))
            pg_param_bool(params, call->enabled[i]);
        else
            pg_param_null(params);
    }
}

static int switches_render(struct admin_call *admin, const PGresult *r, struct buf *body)
{
    static const char *const keys[SWITCHES] = {"kvEnabled", "timersScheduleEnabled",
                                               "timersFireEnabled"};
    const struct switches_call *call = TABLE_OWNER(admin, struct switches_call, admin);
    struct json_object *answer = json_tree_new();
    for (int i = 0; i < SWITCHES; i++)
        json_tree_add_bool(answer, keys[i], pg_get_bool(r, 0, i));
    if (call->changes > 0) {
        audit_done(admin->audit, call->changes);
        json_tree_add_bool(answer, "mirrored", true);
        json_tree_add_text(answer, "message", "Switches updated.");
    } else {
        json_tree_add_int(answer, "quotaTenants", 0);
        json_tree_add(answer, "quotaAgeMs", NULL);
        json_tree_add_bool(answer, "quotaHot", false);
    }
    json_tree_write(body, answer);
    return 200;
}

static struct slice switches_wanted(const struct switches_call *call, size_t i)
{
    return slice_of(!json_present(call->wanted[i]) ? "" : call->enabled[i] ? "true" : "false");
}

static void switches_start(struct switches_call *call, struct worker *w, struct request *r)
{
    admin_call_init(&call->admin, w, r, &set_statement, switches_build);
    call->admin.render = switches_render;
    if (call->changes > 0)
        call->admin.audit =
            AUDIT_BEGIN(&call->admin, "switches.set", {"kv", switches_wanted(call, 0)},
                        {"timers_schedule", switches_wanted(call, 1)},
                        {"timers_fire", switches_wanted(call, 2)});
    admin_call_start(&call->admin);
}

void switches_handle_get(const struct route_call *c)
{
    switches_start(arena_zarray(request_arena(c->r), 1, sizeof(struct switches_call)), c->w, c->r);
}

static bool switches_read(struct switches_call *call, struct slice text, struct err *err)
{
    const struct json_field fields[SWITCHES] = {{"kv", &call->wanted[0]},
                                                {"timersSchedule", &call->wanted[1]},
                                                {"timersFire", &call->wanted[2]}};
    if (!json_field_body(text, fields, SWITCHES, err))
        return err_prefix(err, "bad body");
    for (size_t i = 0; i < SWITCHES; i++) {
        if (!json_field_bool(call->wanted[i], fields[i].name, &call->enabled[i], NULL))
            return err_set(err, "bad body: %s must be a boolean, true or false", fields[i].name);
        call->changes += json_present(call->wanted[i]);
    }
    return call->changes > 0 ||
           err_set(err, "at least one of kv, timersSchedule, timersFire (boolean) is required");
}

void switches_handle_set(const struct route_call *c)
{
    struct request *r = c->r;
    struct err err;
    struct switches_call *call = arena_zarray(request_arena(r), 1, sizeof *call);
    if (!switches_read(call, request_body(r), &err)) {
        request_answer_error(r, 400, "%s", err.text);
        return;
    }
    switches_start(call, c->w, r);
}
