/* Pushes a schedule's message now, and leaves the schedule as it is. Unlike a tick, the message is
 * deduplicated, so a client that names a transactionId can repeat its request. */
#include "worker/schedules/schedules.h"

#include "base/clock.h"
#include "log/cipher.h"
#include "log/spread.h"
#include "wire/json_field.h"
#include "wire/json_write.h"
#include "worker/access/audit.h"
#include "worker/access/change_guard.h"
#include "worker/access/key_guard.h"
#include "worker/admission/message_rate.h"
#include "worker/append/push_item.h"
#include "worker/core/payload.h"
#include "worker/core/queue_list.h"
#include "worker/schedules/schedule_condition.h"
#include "worker/schedules/schedule_row.h"
#include "worker/wait/wake.h"

/* The push refers to `held`, so that it runs only once the schedule is held. */
PG_STATEMENT(push_statement, "schedule_run",
             "select " STORE_COLUMNS
             " from queen.schedule_hold_v1(($1::queen.segments).queues[1], $6, $7) as held,"
             " queen.log_push_multi_v1(case when held is not null then $1 end, $2, $3, $4, $5)",
             STORE_TYPES, PG_TEXT, PG_TIMESTAMPTZ);

struct run_call {
    struct admin_call admin;
    bool dry_run;
    const struct change_id *ids;
    int64_t updated_us; /* of the schedule as it was read */
    struct uuid request_id;
    struct store_message message;
    struct store_segment segment; /* of that message */
};

static struct run_call *run_of(struct admin_call *call)
{
    return TABLE_OWNER(call, struct run_call, admin);
}

/* Appends the answer's object without its closing brace. */
static void run_write(const struct run_call *run, struct buf *body)
{
    BUF_PUT_LITERAL(body, "{\"queue\":");
    json_write_string(body, scope_plain_name(run->segment.queue));
    BUF_PUT_LITERAL(body, ",\"key\":");
    json_write_string(body, run->admin.text[1]);
    BUF_PUT_LITERAL(body, ",\"transactionId\":");
    json_write_string(body, run->message.transaction_id);
}

static void push_build(struct pg_job *job, struct pg_params *params)
{
    struct run_call *run = TABLE_OWNER(job, struct run_call, admin.pg.job);
    const struct admin_call *call = &run->admin;
    store_bind(push_store(call->w), &run->segment, 1, &run->request_id,
               call->pg.unsettled || call->midway, params);
    pg_param_text(params, call->text[1]);
    pg_param_int8(params, run->updated_us - CLOCK_PG_EPOCH_US);
}

static int look_render(struct admin_call *call, const PGresult *r, struct buf *body);

static int push_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    const struct slice none = {0};
    const struct run_call *run = run_of(call);
    if (PQntuples(r) == 0) {
        call->midway |= call->pg.unsettled; /* that try may have stored the message */
        admin_call_next(call, schedule_look, schedule_bind_write, look_render);
        return 0;
    }
    bool queued = store_row_duplicates(r, 0) == 0;
    (void)store_note_row(push_store(call->w), &run->segment, r, 0);
    if (queued) {
        WORKER_COUNT(call->w, push_messages, 1);
        wake_send(call->w, table_hash(run->segment.queue, none),
                  table_hash(run->segment.partition, none), 0);
    }
    audit_field(call->audit, "transaction_id", run->message.transaction_id);
    audit_done(call->audit, queued);
    run_write(run, body);
    buf_printf(body, ",\"status\":\"%s\"}", queued ? "queued" : "duplicate");
    return 200;
}

/* The key and the time, as in a tick. Ticks have the whole seconds to themselves. */
static struct slice run_default_id(struct arena *arena, struct slice key, int64_t now_us)
{
    char time[CLOCK_ISO_SIZE];
    struct buf id = {0};
    clock_iso_utc(now_us + (now_us % SECOND_US == 0), time);
    buf_put_slice(&id, key);
    buf_printf(&id, "@%s", time);
    struct slice copy = arena_copy(arena, buf_slice(&id));
    buf_free(&id);
    return copy;
}

/* Encrypts as a tick does: an envelope moves to the current key, and a host without a key copies
 * it. False: refused and answered. */
static bool run_seal(struct run_call *run, struct slice stored)
{
    struct worker *w = run->admin.w;
    struct arena *arena = request_arena(run->admin.r);
    struct payload payload;
    struct buf json = {0};
    struct err err;
    bool readable = true;
    payload_open(&(struct frame){.payload = arena_copy(arena, stored)}, &payload);
    if (payload.encrypted && worker_has_key(w) && !cipher_is_current(w->cipher, payload.content)) {
        readable = payload_write_json(w, &payload, &json, &err);
        payload.content = arena_copy(arena, buf_slice(&json));
        buf_free(&json);
    }
    if (!readable) {
        request_answer_error(run->admin.r, 503, "this host cannot run the schedule: %s", err.text);
        return false;
    }
    run->message.payload = payload_copy(w, arena, run->segment.queue, &payload);
    return !key_guard_refuses(w, run->admin.r, run->segment.queue, run->message.payload);
}

static int look_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    struct run_call *run = run_of(call);
    struct arena *arena = request_arena(call->r);
    if (pg_is_null(r, 0, SCHEDULE_KEY))
        return schedule_render_absent(body);
    if (!pg_get_bool(r, 0, SCHEDULE_MEETS_CONDITIONS))
        return schedule_condition_render_failed(call, r, body);
    if (!change_ids_admit_partition(run->ids, pg_get_bytes(r, 0, SCHEDULE_PARTITION), call->r))
        return 0;
    if (run->message.transaction_id.p == NULL)
        run->message.transaction_id =
            run_default_id(arena, call->text[1], pg_get_time_us(r, 0, SCHEDULE_NOW));
    run->message.hash = txn_hash_of(run->message.transaction_id);
    run->updated_us = pg_get_time_us(r, 0, SCHEDULE_UPDATED_AT);
    run->segment = (struct store_segment){
        .queue = call->text[0],
        .partition = spread_partition(
            arena, arena_copy(arena, pg_get_bytes(r, 0, SCHEDULE_PARTITION)),
            queue_list_spread(call->w->spread_queues, call->text[0]), &run->message.hash),
        .list = &run->message,
        .count = 1};
    if (!run_seal(run, pg_get_bytes(r, 0, SCHEDULE_PAYLOAD)) || storage_refuses(call->w, call->r))
        return 0;
    if (run->dry_run) {
        run_write(run, body);
        BUF_PUT_LITERAL(body, ",\"dryRun\":true}");
        return 200;
    }
    if (!message_rate_refuses(call->w, call->r, 1))
        admin_call_next(call, &push_statement, push_build, push_render);
    return 0;
}

static bool run_read_body(struct run_call *run, struct request *r, struct err *err)
{
    struct json_value id, dry;
    const struct json_field fields[] = {{"transactionId", &id}, {"dryRun", &dry}};
    struct slice *text = &run->message.transaction_id;
    if (!json_field_optional_body(request_body(r), JSON_FIELDS(fields), err) ||
        !change_guard_read_dry_run(dry, &run->dry_run, err) ||
        !json_field_string(id, "transactionId", request_arena(r), text, err))
        return false;
    return !json_present(id) || (text->n > 0 && text->n <= TRANSACTION_ID_MAX_BYTES) ||
           err_set(err, "transactionId has %zu bytes; it must have 1 to %d", text->n,
                   TRANSACTION_ID_MAX_BYTES);
}

void schedules_handle_run(const struct route_call *c)
{
    struct err err;
    struct run_call *run = arena_zarray(request_arena(c->r), 1, sizeof *run);
    struct admin_call *call = &run->admin;
    if (!run_read_body(run, c->r, &err)) {
        request_answer_error(c->r, 400, "bad body: %s", err.text);
        return;
    }
    admin_call_init(call, c->w, c->r, schedule_look, schedule_bind_write);
    call->render = look_render;
    run->ids = change_guard_ids();
    if (!schedule_read_path(call, c) || !schedule_condition_read(call))
        return;
    run->request_id = uuid_v7();
    run->message.id = uuid_v7_ordered();
    if (!run->dry_run)
        call->audit =
            AUDIT_BEGIN(call, "schedule.run", {"queue", call->text[0]}, {"key", call->text[1]});
    key_guard_await(call, admin_call_start);
}
