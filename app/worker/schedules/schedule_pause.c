/* Pausing and resuming a schedule. A resume skips the ticks that were missed, and only C can find
 * the next time. So the schedule is read first, and written if it has not changed since. */
#include "worker/schedules/schedules.h"

#include "base/clock.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "wire/time_zone.h"
#include "worker/access/audit.h"
#include "worker/access/change_guard.h"
#include "worker/schedules/schedule_condition.h"
#include "worker/schedules/schedule_row.h"

PG_STATEMENT(write_statement, "schedule_pause",
             "select " SCHEDULE_COLUMNS " from queen.schedule_pause_v1($1, $2, $3, $4)", PG_TEXT,
             PG_TEXT, PG_TIMESTAMPTZ, PG_TIMESTAMPTZ);

struct pause_call {
    struct admin_call admin;
    bool paused; /* the state that is asked for */
    bool dry_run;
    const struct change_id *ids;
    int64_t updated_us; /* of the schedule as it was read */
    time_t next;        /* the first tick after a resume */
};

static struct pause_call *pause_of(struct admin_call *call)
{
    return TABLE_OWNER(call, struct pause_call, admin);
}

static int pause_answer(struct pause_call *pause, const PGresult *r, bool changed, struct buf *body)
{
    audit_done(pause->admin.audit, changed);
    schedule_send_etag(&pause->admin, r);
    schedule_write_names(r, 0, body);
    BUF_PUT_LITERAL(body, ",\"paused\":");
    json_write_bool(body, pause->paused);
    BUF_PUT_LITERAL(body, ",\"changed\":");
    json_write_bool(body, changed);
    schedule_write_next(r, 0, pause->paused, body);
    time_zone_release();
    if (pause->dry_run)
        BUF_PUT_LITERAL(body, ",\"dryRun\":true");
    buf_putc(body, '}');
    return 200;
}

static void write_build(struct pg_job *job, struct pg_params *params)
{
    const struct pause_call *pause = TABLE_OWNER(job, struct pause_call, admin.pg.job);
    schedule_bind_path(job, params);
    pg_param_int8(params, pause->updated_us - CLOCK_PG_EPOCH_US);
    if (pause->paused)
        pg_param_null(params);
    else
        pg_param_int8(params, pause->next * SECOND_US - CLOCK_PG_EPOCH_US);
}

static int look_render(struct admin_call *call, const PGresult *r, struct buf *body);

static int write_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    if (PQntuples(r) == 0) {
        call->midway |= call->pg.unsettled; /* that try may have made the change */
        admin_call_next(call, schedule_look, schedule_bind_write, look_render);
        return 0;
    }
    if (!pause_of(call)->paused)
        schedule_tell_keeper(call->w, r);
    return pause_answer(pause_of(call), r, true, body);
}

static int look_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    struct pause_call *pause = pause_of(call);
    struct recurrence recurrence;
    struct err err;
    if (pg_is_null(r, 0, SCHEDULE_KEY))
        return schedule_render_absent(body);
    if (!pg_get_bool(r, 0, SCHEDULE_MEETS_CONDITIONS))
        return schedule_condition_render_failed(call, r, body);
    if (!change_ids_admit_partition(pause->ids, pg_get_bytes(r, 0, SCHEDULE_PARTITION), call->r))
        return 0;
    if (pg_get_bool(r, 0, SCHEDULE_PAUSED) == pause->paused)
        return pause_answer(pause, r, call->midway, body);
    bool possible = pause->paused || schedule_find_next(r, 0, &recurrence, &pause->next, &err);
    time_zone_release();
    if (!possible) {
        request_answer_error(call->r, 503, "this host cannot resume the schedule: %s", err.text);
        return 0;
    }
    if (pause->dry_run)
        return pause_answer(pause, r, true, body);
    pause->updated_us = pg_get_time_us(r, 0, SCHEDULE_UPDATED_AT);
    admin_call_next(call, &write_statement, write_build, write_render);
    return 0;
}

static void pause_start(const struct route_call *c, bool paused)
{
    struct err err;
    struct json_value dry;
    const struct json_field fields[] = {{"dryRun", &dry}};
    struct pause_call *pause = arena_zarray(request_arena(c->r), 1, sizeof *pause);
    struct admin_call *call = &pause->admin;
    if (!json_field_optional_body(request_body(c->r), JSON_FIELDS(fields), &err) ||
        !change_guard_read_dry_run(dry, &pause->dry_run, &err)) {
        request_answer_error(c->r, 400, "bad body: %s", err.text);
        return;
    }
    admin_call_init(call, c->w, c->r, schedule_look, schedule_bind_write);
    call->render = look_render;
    pause->ids = change_guard_ids();
    pause->paused = paused;
    if (!schedule_read_path(call, c) || !schedule_condition_read(call))
        return;
    if (!pause->dry_run)
        call->audit = AUDIT_BEGIN(call, paused ? "schedule.pause" : "schedule.resume",
                                  {"queue", call->text[0]}, {"key", call->text[1]});
    admin_call_start(call);
}

void schedules_handle_pause(const struct route_call *c)
{
    pause_start(c, true);
}

void schedules_handle_resume(const struct route_call *c)
{
    pause_start(c, false);
}
