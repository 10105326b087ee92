/* POST /api/v1/push: reads a JSON or binary body, makes the call and renders its outcome. */
#include "worker/push/push.h"

#include "fcgi/request_input.h"
#include "wire/json_field.h"
#include "wire/json_tree.h"
#include "wire/json_write.h"
#include "worker/access/task_guard.h"
#include "worker/admission/message_rate.h"
#include "worker/core/observe.h"
#include "worker/items/flow_params.h"
#include "worker/items/item_params.h"
#include "worker/items/item_render.h"

/* In the request's arena. */
struct push_route {
    struct push_call call;
    bool counts_only;
};

static int push_parse_items(struct push_call *push, struct json_value items, size_t count,
                            struct err *err)
{
    if (count > PUSH_MAX_ITEMS) {
        (void)err_set(err, "bad body: items has more than %d elements", PUSH_MAX_ITEMS);
        return 413;
    }
    push->items = arena_alloc(request_arena(push->r), count * sizeof *push->items);
    for (struct json_iter it = json_iterate(items); push->count < count;) {
        struct push_item *item = &push->items[push->count++];
        *item = (struct push_item){};
        int status = push_item_parse(push->w, push->r, &it, PUSH_ROUTE, NULL, item, err);
        if (status != 0) {
            (void)err_prefix(err, "bad body: items[%zu]", push->count - 1);
            return status;
        }
    }
    return 0;
}

static int push_parse(struct push_call *push, struct err *err)
{
    struct json_document body;
    struct json_value items;
    const struct json_field fields[] = {{"items", &items}};
    if (!json_field_batch(request_body(push->r), JSON_FIELDS(fields), &body, err)) {
        (void)err_prefix(err, "bad body");
        return 400;
    }
    if (items.type != JSON_ARRAY) {
        (void)err_set(err, "bad body: items is required and must be an array, found %s",
                      json_type_name(items.type));
        return 400;
    }
    return push_parse_items(push, items, json_length(&body, items), err);
}

/* False: the request was answered. */
static bool push_read_json(struct push_call *push)
{
    struct err err;
    int status = push_parse(push, &err);
    if (status != 0)
        request_answer_error(push->r, status, "%s", err.text);
    return status == 0;
}

/* False: the request was answered, or waits for its turn. */
static bool push_read_binary(struct push_route *route)
{
    struct push_call *push = &route->call;
    struct push_binary binary;
    struct err err;
    int status = push_binary_read(push->w, push->r, &binary, &err);
    if (status == PUSH_BINARY_WAITS)
        return false;
    if (status == 429) {
        request_answer_overloaded(push->r);
        return false;
    }
    if (status != 0) {
        struct json_object *answer = json_tree_new();
        json_tree_add_text(answer, "error", err.text);
        if (status == 400)
            json_tree_add_text(answer, "code", "bad_body");
        request_answer_json(push->r, status, answer);
        return false;
    }
    route->counts_only = binary.counts_only;
    push->items = binary.items;
    push->count = binary.count;
    return true;
}

static void push_write_item(struct buf *out, const struct push_call *push, size_t index)
{
    static const char *const words[] = {[PUSH_QUEUED] = "queued",
                                        [PUSH_DUPLICATE] = "duplicate",
                                        [PUSH_BUFFERED] = "buffered",
                                        [PUSH_FAILED] = "failed"};
    struct push_result result = push_call_result(push, index);
    BUF_PUT_LITERAL(out, "{\"index\":");
    buf_put_int(out, (int64_t)index);
    BUF_PUT_LITERAL(out, ",\"message_id\":");
    json_write_uuid(out, &result.message->id);
    BUF_PUT_LITERAL(out, ",\"transaction_id\":");
    json_write_string(out, result.message->transaction_id);
    BUF_PUT_LITERAL(out, ",\"queueName\":");
    json_write_string(out, scope_plain_name(push->items[index].queue));
    BUF_PUT_LITERAL(out, ",\"status\":\"");
    buf_put_slice(out, slice_of(words[result.status]));
    buf_putc(out, '"');
    push_write_offset(out, &push->items[index]);
    flow_write_echo(out, &push->items[index]);
    if (result.status == PUSH_FAILED) {
        BUF_PUT_LITERAL(out, ",\"error\":");
        json_write_string(out, slice_of(result.failure));
    }
    buf_putc(out, '}');
}

/* A buffered message is durable too, so it counts as queued. */
static void push_write_counts(struct buf *out, size_t count, const size_t *tally)
{
    buf_printf(out, "{\"count\":%zu,\"queued\":%zu,\"duplicate\":%zu,\"error\":%zu}", count,
               tally[PUSH_QUEUED] + tally[PUSH_BUFFERED], tally[PUSH_DUPLICATE],
               tally[PUSH_FAILED]);
}

static void push_write_items(struct buf *out, const struct push_call *push)
{
    buf_reserve(out, push->count * 208);
    buf_putc(out, '[');
    for (size_t i = 0; i < push->count; i++) {
        if (i > 0)
            buf_putc(out, ',');
        push_write_item(out, push, i);
    }
    buf_putc(out, ']');
}

static void push_answer_results(const struct push_call *push, bool counts_only)
{
    struct buf body = {0};
    if (counts_only)
        push_write_counts(&body, push->count, push->tally);
    else
        push_write_items(&body, push);
    if (push->tally[PUSH_DUPLICATE] > 0)
        flow_warn_duplicates(push->r, push->items, push->count);
    bool failed = push->tally[PUSH_FAILED] > 0;
    int status = push->maintenance && failed ? 500 : 201;
    if (failed)
        observe_failure(push->r, status, slice_of(push->failure));
    request_answer(push->r, status, NULL, (struct slice){0}, &body);
}

/* Clients repeat a request after a 5xx, but not an item. Maintenance has its own status. */
static bool push_has_failed_whole(const struct push_call *push)
{
    return push->failure[0] != '\0' && push->tally[PUSH_FAILED] == push->count &&
           !push->maintenance;
}

static void push_done(struct push_call *push, enum push_outcome outcome)
{
    if (outcome != PUSH_CALL_SETTLED || push->lacks_spool)
        push_call_refuse(push, outcome);
    else if (push_has_failed_whole(push))
        request_answer_unavailable(push->r, "not_stored", push->failure);
    else
        push_answer_results(push, TABLE_OWNER(push, struct push_route, call)->counts_only);
}

static bool push_has_one_queue(const struct push_call *push)
{
    for (size_t i = 1; i < push->count; i++)
        if (!slice_equal(push->items[i].queue, push->items[0].queue))
            return false;
    return true;
}

void push_handle(const struct route_call *c)
{
    struct push_route *route = arena_zarray(request_arena(c->r), 1, sizeof *route);
    if (!push_call_begin(&route->call, c->w, c->r, push_done))
        return;
    bool binary = binary_body_kind(request_body(c->r)) == BINARY_PUSH;
    if (!(binary ? push_read_binary(route) : push_read_json(&route->call)))
        return;
    route->call.may_decline = true;
    route->call.of_task = request_is_of_task(c->r);
    route->call.of_encrypted_task = request_is_of_encrypted_task(c->r);
    if (route->call.of_task && !push_has_one_queue(&route->call))
        task_guard_answer_mixed(c->r);
    else if (request_input_accept(c->r) && !message_rate_refuses(c->w, c->r, route->call.count))
        push_call_start(&route->call);
}
