/* POST /api/v1/push: reads a JSON or binary body, makes the call and renders its outcome. */
#include "worker/push/push.h"

#include "fcgi/request_input.h"
#include "wire/json_field.h"
#include "wire/json_tree.h"
#include "worker/access/task_guard.h"
#include "worker/push/push_params.h"
#include "worker/push/push_render.h"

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

static void push_done(struct push_call *push, enum push_outcome outcome)
{
    push_render(push, outcome, TABLE_OWNER(push, struct push_route, call)->counts_only);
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
    else if (request_input_accept(c->r))
        push_call_start(&route->call);
}
