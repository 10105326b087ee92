/* Reads, lists and deletes schedules. */
#include "worker/schedules/schedules.h"

#include "wire/hex.h"
#include "wire/input.h"
#include "wire/json_write.h"
#include "wire/time_zone.h"
#include "wire/uri.h"
#include "worker/access/audit.h"
#include "worker/core/listing.h"
#include "worker/schedules/schedule_condition.h"
#include "worker/schedules/schedule_row.h"

enum { DEFAULT_LIMIT = 100 };

PG_STATEMENT(get_statement, "schedule_get",
             "select " SCHEDULE_COLUMNS " from queen.schedule_get_v1($1, $2)", PG_TEXT, PG_TEXT);

PG_STATEMENT(delete_statement, "schedule_delete", "select queen.schedule_delete_v1($1, $2, $3, $4)",
             PG_TEXT, PG_TEXT, PG_TEXT, PG_TEXT);

PG_STATEMENT(list_statement, "schedules_list",
             "select " SCHEDULE_COLUMNS " from queen.schedules_page_v1($1, $2, $3, $4)", PG_TEXT,
             PG_TEXT, PG_TEXT, PG_INT4);
enum { LIST_QUEUE, LIST_AFTER_QUEUE, LIST_AFTER_KEY }; /* in admin_call.text */

static int get_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    if (PQntuples(r) == 0)
        return schedule_render_absent(body);
    schedule_send_etag(call, r);
    schedule_write(call->w, r, 0, body);
    time_zone_release();
    buf_putc(body, '}');
    return 200;
}

void schedules_handle_get(const struct route_call *c)
{
    struct admin_call *call = admin_call_new(c->w, c->r, &get_statement, schedule_bind_path);
    call->render = get_render;
    if (schedule_read_path(call, c))
        admin_call_start(call);
}

static int delete_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    if (pg_is_null(r, 0, 0)) {
        admin_call_next(call, &get_statement, schedule_bind_path, schedule_condition_render_failed);
        return 0;
    }
    /* An unsettled try may have deleted it. */
    bool deleted = pg_get_bool(r, 0, 0) || call->pg.unsettled;
    if (deleted)
        audit_done(call->audit, 1);
    BUF_PUT_LITERAL(body, "{\"deleted\":");
    json_write_bool(body, deleted);
    BUF_PUT_LITERAL(body, ",\"queue\":");
    json_write_string(body, scope_plain_name(call->text[0]));
    BUF_PUT_LITERAL(body, ",\"key\":");
    json_write_string(body, call->text[1]);
    buf_putc(body, '}');
    return 200;
}

void schedules_handle_delete(const struct route_call *c)
{
    struct admin_call *call = admin_call_new(c->w, c->r, &delete_statement, schedule_bind_write);
    call->render = delete_render;
    if (!schedule_read_path(call, c) || !schedule_condition_read(call))
        return;
    call->audit =
        AUDIT_WATCH(call, "schedule.delete", {"queue", call->text[0]}, {"key", call->text[1]});
    admin_call_start(call);
}

/* A page's cursor is the hex of its last queue, a NUL and its last key. */
static void cursor_write(struct slice queue, struct slice key, struct buf *body)
{
    const struct slice parts[] = {scope_plain_name(queue), SLICE_LITERAL("\0"), key};
    buf_putc(body, '"');
    for (size_t part = 0; part < sizeof parts / sizeof *parts; part++)
        hex_encode(parts[part].p, parts[part].n, body);
    buf_putc(body, '"');
}

static bool cursor_read(struct admin_call *call, struct slice hex, struct err *err)
{
    call->text[LIST_AFTER_QUEUE] = call->text[LIST_AFTER_KEY] = SLICE_LITERAL("");
    if (hex.n == 0)
        return true;
    size_t n = hex.n / 2;
    char *bytes = arena_alloc(request_arena(call->r), n + 1);
    size_t cut = hex_decode(hex, (uint8_t *)bytes) ? strnlen(bytes, n) : n;
    struct slice queue = {bytes, cut}, key = {bytes + cut + 1, cut < n ? n - cut - 1 : 0};
    if (name_check("after", queue, err) != 0 || name_check("after", key, err) != 0)
        return err_set(err, "after is not the nextAfter of a page");
    call->text[LIST_AFTER_QUEUE] = scope_stored_name(scope_of(call->r), queue);
    call->text[LIST_AFTER_KEY] = key;
    return true;
}

static void list_build(struct pg_job *job, struct pg_params *params)
{
    const struct admin_call *call = TABLE_OWNER(job, struct admin_call, pg.job);
    for (size_t i = LIST_QUEUE; i <= LIST_AFTER_KEY; i++)
        pg_param_text(params, call->text[i]);
    pg_param_int4(params, (int32_t)call->number[0]);
}

static int list_render(struct admin_call *call, const PGresult *r, struct buf *body)
{
    int row = 0;
    BUF_PUT_LITERAL(body, "{\"schedules\":[");
    for (; row < PQntuples(r) && !pg_is_null(r, row, SCHEDULE_PAYLOAD); row++) {
        if (row > 0)
            buf_putc(body, ',');
        schedule_write(call->w, r, row, body);
        buf_putc(body, '}');
    }
    time_zone_release();
    if (row < PQntuples(r)) {
        BUF_PUT_LITERAL(body, "],\"truncated\":true,\"nextAfter\":");
        cursor_write(pg_get_bytes(r, row - 1, SCHEDULE_QUEUE),
                     pg_get_bytes(r, row - 1, SCHEDULE_KEY), body);
    } else {
        BUF_PUT_LITERAL(body, "],\"truncated\":false,\"nextAfter\":null");
    }
    buf_putc(body, '}');
    return 200;
}

/* queue is a stored name, or empty for all. */
static void list_start(const struct route_call *c, struct slice queue, struct slice query)
{
    struct err err;
    struct slice after = {0};
    int64_t limit = DEFAULT_LIMIT;
    struct admin_call *call = admin_call_new(c->w, c->r, &list_statement, list_build);
    if (!uri_param_int(query, "limit", &limit, &err) ||
        !uri_param_text(query, "after", request_arena(c->r), &after, &err) ||
        !cursor_read(call, after, &err)) {
        request_answer_error(c->r, 400, "%s", err.text);
        return;
    }
    call->text[LIST_QUEUE] = queue;
    call->number[0] = input_cap("limit", limit, 1, LISTING_MAX_LIMIT);
    call->render = list_render;
    admin_call_start(call);
}

void schedules_handle_list(const struct route_call *c)
{
    struct slice path, query, queue;
    uri_split(request_head(c->r)->target, &path, &query);
    if (listing_read_text(c->r, query, "queue", &queue))
        list_start(c, queue, query);
}

void schedules_handle_list_queue(const struct route_call *c)
{
    struct err err;
    struct slice path, query, queue = c->names[0];
    uri_split(request_head(c->r)->target, &path, &query);
    int status = scope_queue(scope_of(c->r), "queue", &queue, &err);
    if (status != 0)
        request_answer_error(c->r, status, "%s", err.text);
    else
        list_start(c, queue, query);
}
