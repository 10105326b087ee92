/* The two statements take turns: a page of timers, and the cancel of its matches. */
#include "worker/control/block_delayed.h"

#include "auth/client_name.h"
#include "base/named_timer.h"
#include "wire/base64.h"
#include "wire/json_field.h"
#include "wire/utf8.h"
#include "worker/access/audit.h"
#include "worker/core/payload.h"

PG_STATEMENT(page_statement, "block_timers",
             "select queue, timer_key, message_id, blob from queen.block_timers_v1($1, $2)",
             PG_TEXT, PG_TEXT);
enum { ROW_QUEUE, ROW_KEY, ROW_MESSAGE_ID, ROW_BLOB };

PG_STATEMENT(cancel_statement, "block_timers_cancel",
             "select queen.block_timers_cancel_v1($1, $2, $3)", PG_TEXT_ARRAY, PG_TEXT_ARRAY,
             PG_UUID_ARRAY);

struct delayed_message {
    struct slice queue, key;
    struct uuid id;
};

static struct block_delayed *delayed_of(struct admin_call *call)
{
    return TABLE_OWNER(call, struct block_delayed, call);
}

/* A cursor is base64url of a queue's plain name, a NUL and a timer's key. */
static bool cursor_read(struct block_delayed *delayed, struct request *r, struct slice text)
{
    struct buf bytes = {0};
    bool is_decoded = base64url_decode(text, &bytes);
    struct slice cursor = payload_keep(request_arena(r), &bytes);
    const char *end = is_decoded ? memchr(cursor.p, '\0', cursor.n) : NULL;
    if (end == NULL)
        return false;
    struct slice queue = {cursor.p, (size_t)(end - cursor.p)};
    delayed->queue = scope_stored_name(scope_of(r), queue);
    delayed->key = (struct slice){end + 1, cursor.n - queue.n - 1};
    return queue.n <= NAME_MAX_BYTES && utf8_valid(cursor) &&
           memchr(delayed->key.p, '\0', delayed->key.n) == NULL;
}

static void cursor_write(const struct block_delayed *delayed, struct buf *out)
{
    struct buf bytes = {0};
    buf_put_slice(&bytes, scope_plain_name(delayed->queue));
    buf_putc(&bytes, '\0');
    buf_put_slice(&bytes, delayed->key);
    buf_putc(out, '"');
    base64url_encode(buf_slice(&bytes), out);
    buf_putc(out, '"');
    buf_free(&bytes);
}

bool block_delayed_read(struct block_delayed *delayed, struct request *r, struct json_value cancel,
                        struct json_value after, struct err *err)
{
    struct slice text = {0};
    delayed->queue = delayed->key = SLICE_LITERAL("");
    return json_field_bool(cancel, "cancelDelayed", &delayed->cancels, err) &&
           json_field_string(after, "after", request_arena(r), &text, err) &&
           (text.p == NULL || cursor_read(delayed, r, text) ||
            err_set(err, "after must be the nextAfter of an answer"));
}

static void page_build(struct pg_job *job, struct pg_params *params)
{
    const struct block_delayed *delayed = TABLE_OWNER(job, struct block_delayed, call.pg.job);
    pg_param_text(params, delayed->queue);
    pg_param_text(params, delayed->key);
}

static void cancel_build(struct pg_job *job, struct pg_params *params)
{
    const struct block_delayed *delayed = TABLE_OWNER(job, struct block_delayed, call.pg.job);
    PG_ARRAY(params, PG_TEXT, delayed->match_count, delayed->matches[i].queue);
    PG_ARRAY(params, PG_TEXT, delayed->match_count, delayed->matches[i].key);
    PG_ARRAY(params, PG_UUID, delayed->match_count, &delayed->matches[i].id);
}

static int page_render(struct admin_call *call, const PGresult *r, struct buf *body);

static int delayed_continue(struct block_delayed *delayed)
{
    struct admin_call *call = &delayed->call;
    if (!delayed->is_complete && loop_now_ms(call->w->loop) < delayed->until_ms) {
        admin_call_next(call, &page_statement, page_build, page_render);
        return 0;
    }
    struct arena page = delayed->page; /* done() ends the request, which holds `delayed` */
    audit_done(call->audit, 0);
    delayed->done(delayed);
    arena_free(&page);
    return 0;
}

static int cancel_render(struct admin_call *call, const PGresult *r, struct buf *)
{
    delayed_of(call)->cancelled += pg_get_int8(r, 0, 0);
    audit_step(call->audit, pg_get_int8(r, 0, 0));
    return delayed_continue(delayed_of(call));
}

static bool is_of_subject(struct block_delayed *delayed, struct slice segment)
{
    struct frame frame;
    struct payload payload;
    struct err err;
    if (!segment_read_frame(delayed->call.w->unpacker, segment, 0, &frame, &err))
        return false;
    payload_open(&frame, &payload);
    const struct json_value producer = {JSON_STRING, payload.attributes.producer};
    return producer.raw.n > 0 &&
           client_name_is_of(json_prose(producer, &delayed->page), delayed->sub);
}

static int page_render(struct admin_call *call, const PGresult *r, struct buf *)
{
    struct block_delayed *delayed = delayed_of(call);
    struct arena *page = &delayed->page;
    int rows = PQntuples(r);
    delayed->is_complete = rows == 0;
    if (delayed->is_complete)
        return delayed_continue(delayed);
    arena_free(page);
    delayed->queue = arena_copy(page, pg_get_bytes(r, rows - 1, ROW_QUEUE));
    delayed->key = arena_copy(page, pg_get_bytes(r, rows - 1, ROW_KEY));
    delayed->matches = arena_zarray(page, (size_t)rows, sizeof *delayed->matches);
    delayed->match_count = 0;
    for (int row = 0; row < rows; row++)
        if (is_of_subject(delayed, pg_get_bytes(r, row, ROW_BLOB)))
            delayed->matches[delayed->match_count++] =
                (struct delayed_message){arena_copy(page, pg_get_bytes(r, row, ROW_QUEUE)),
                                         arena_copy(page, pg_get_bytes(r, row, ROW_KEY)),
                                         pg_get_uuid(r, row, ROW_MESSAGE_ID)};
    delayed->found += (int64_t)delayed->match_count;
    if (!delayed->cancels || delayed->match_count == 0)
        return delayed_continue(delayed);
    admin_call_next(call, &cancel_statement, cancel_build, cancel_render);
    return 0;
}

static void delayed_fail(struct admin_call *call, const struct pg_outcome *outcome)
{
    arena_free(&delayed_of(call)->page);
    admin_call_fail(call, outcome);
}

void block_delayed_run(struct block_delayed *delayed, struct worker *w, struct request *r,
                       struct slice sub, void (*done)(struct block_delayed *delayed))
{
    struct admin_call *call = &delayed->call;
    uint64_t patience_ms = (uint64_t)w->settings.request_timeout_ms / 2;
    delayed->sub = sub;
    delayed->done = done;
    delayed->until_ms = loop_now_ms(w->loop) + named_timer_ms("block-scan", patience_ms);
    admin_call_init(call, w, r, &page_statement, page_build);
    call->pg.job.deadline_ms = worker_deadline_ms(w);
    call->render = page_render;
    call->fail = delayed_fail;
    call->midway = true; /* the block is stored */
    if (delayed->cancels)
        call->audit = AUDIT_BEGIN(call, "block.cancel_delayed", {"sub", sub});
    admin_call_start(call);
}

void block_delayed_write(const struct block_delayed *delayed, struct buf *out)
{
    /* A match that a cancel did not get has fired or was replaced, so none is left either way. */
    buf_printf(out, ",\"delayed\":%lld,\"cancelled\":%lld,\"nextAfter\":",
               (long long)(delayed->cancels ? 0 : delayed->found), (long long)delayed->cancelled);
    if (delayed->is_complete)
        BUF_PUT_LITERAL(out, "null");
    else
        cursor_write(delayed, out);
}
