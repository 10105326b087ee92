/* POST /api/v1/push: from the body to groups (contract 1, section 1). */
#include "worker/push/push.h"

#include "base/clock.h"
#include "wire/json_field.h"
#include "wire/json_tree.h"
#include "worker/admission/admission.h"
#include "worker/push/push_binary.h"
#include "worker/push/push_delay.h"
#include "worker/push/push_key.h"
#include "worker/push/push_spool.h"
#include "worker/push/push_types.h"
#include "worker/push/push_whole.h"

#include <stdio.h>

/* Items are not counted first: that would be one more walk over the body. */
static void push_grow(struct push_request *push)
{
    push->room = push->count == 0 ? 8 : 2 * push->count;
    struct push_item *items = arena_zarray(request_arena(push->r), push->room, sizeof *items);
    if (push->count > 0)
        memcpy(items, push->items, push->count * sizeof *items);
    push->items = items;
}

static int push_parse_items(struct push_request *push, struct json_value items, struct err *err)
{
    for (struct json_iter it = json_iterate(items); json_more(&it); push->count++) {
        if (push->count == PUSH_MAX_ITEMS) {
            (void)err_set(err, "bad body: items has more than %d elements", PUSH_MAX_ITEMS);
            return 413;
        }
        if (push->count == push->room)
            push_grow(push);
        struct push_item *item = &push->items[push->count];
        item->request = push;
        int status = push_item_parse(push->w, push->r, &it, PUSH_ROUTE, NULL, item, err);
        if (status != 0) {
            (void)err_prefix(err, "bad body: items[%zu]", push->count);
            return status;
        }
    }
    return 0;
}

static int push_parse(struct push_request *push, struct err *err)
{
    struct json_value items;
    const struct json_field fields[] = {{"items", &items}};
    if (!json_field_body(request_body(push->r), JSON_FIELDS(fields), err)) {
        (void)err_prefix(err, "bad body");
        return 400;
    }
    if (items.type != JSON_ARRAY) {
        (void)err_set(err, "bad body: items is required and must be an array, found %s",
                      json_type_name(items.type));
        return 400;
    }
    return push_parse_items(push, items, err);
}

/* False: the request was answered. */
static bool push_read_json(struct push_request *push)
{
    struct err err;
    int status = push_parse(push, &err);
    if (status != 0)
        request_answer_error(push->r, status, "%s", err.text);
    return status == 0;
}

/* False: the request was answered, or waits for its turn. */
static bool push_read_binary(struct push_request *push)
{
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
    push->counts_only = binary.counts_only;
    push->items = binary.items;
    push->count = binary.count;
    for (size_t i = 0; i < push->count; i++)
        push->items[i].request = push;
    return true;
}

/* All items count as unsettled before the first group is handed over, since a group may settle at
 * once, and the last one end the request. */
static void push_submit(struct push_request *push)
{
    struct worker *w = push->w;
    size_t count = push->group_count;
    const struct push_group *groups = push->groups;
    for (size_t i = 0; i < count; i++)
        push->unsettled += groups[i].count;
    if (push->spools) {
        push_spool_pending(push);
        return;
    }
    for (size_t i = 0; i < count; i++)
        push_fusion_add(w, &groups[i]);
}

static void push_arrange(struct push_request *push)
{
    struct arena *arena = request_arena(push->r);
    push_items_spread(push->w, push->r, push->items, push->count);
    push_items_mark_repeats(arena, push->items, push->count);
    push->groups = push_items_group(arena, push->items, push->count, &push->group_count);
}

static void push_store_groups(struct push_request *push)
{
    push->rest = NULL;
    if (push->group_count == 0)
        push_answer(push);
    else
        push_submit(push);
}

static void push_store_delays(struct push_request *push)
{
    push->rest = NULL;
    if (!push_delays_store(push))
        push_answer(push);
}

/* What can be refused goes first, so that a refusal is whole. With maxSize those are the ordinary
 * items, and otherwise the delayed ones, which cannot be spooled. */
static void push_store_items(struct push_request *push)
{
    struct push_demand demand = {.groups = push->groups, .group_count = push->group_count};
    if (push_room_limited(push->w, &demand) != NULL) {
        push->rest = push_store_delays;
        push_whole_add(push);
    } else {
        push->rest = push_store_groups;
        if (!push_delays_store(push))
            push_store_groups(push);
    }
}

/* An item that has turned out to repeat an older message cannot stand for others of its key. */
static bool push_recheck_keys(struct push_request *push)
{
    push->recheck = NULL;
    if (!push_keys_release(push->items, push->count, PUSH_DUPLICATE))
        return false;
    push_arrange(push);
    push_store_items(push);
    return true;
}

static void push_keys_claimed(void *owner)
{
    struct push_request *push = owner;
    push->recheck = push_recheck_keys;
    push_arrange(push);
    push_store_items(push);
}

static void push_gate_done(struct push_gate *gate, enum push_gate_result result)
{
    struct push_request *push = TABLE_OWNER(gate, struct push_request, gate);
    if (gate->unspread)
        push_arrange(push);
    if (push_items_lack_key(push->w, push->r, push->items, push->count))
        return;
    push->maintenance = result == GATE_MAINTENANCE;
    push->spools = result != GATE_OPEN;
    const struct push_keys keys = {.w = push->w,
                                   .r = push->r,
                                   .items = push->items,
                                   .count = push->count,
                                   .deadline_ms = push->deadline_ms,
                                   .done = push_keys_claimed,
                                   .owner = push};
    if (push->spools || !push_keys_claim(&keys))
        push_store_items(push);
}

/* A push waits this long for the drain, and then joins the spool. It must be well above the
 * keeper's polling interval, or steady load would keep the spool from emptying. */
enum { DRAIN_WAIT_MS = 2000 };

static void push_follow_spool(struct push_request *push)
{
    struct worker *w = push->w;
    int64_t wait_ms =
        pg_lane_connected(w->push_lane) ? DRAIN_WAIT_MS : w->settings.push_spool_after_ms;
    uint64_t until_ms = loop_now_ms(w->loop) + (uint64_t)wait_ms;
    if (until_ms > push->deadline_ms)
        until_ms = push->deadline_ms;
    for (size_t i = 0; i < push->group_count; i++)
        push_gate_add(&push->gate, w, push->groups[i].queue, push->groups[i].partition);
    for (size_t i = 0; i < push->count; i++)
        push->gate.needs_database |= push->items[i].timer != NULL;
    push->gate.stores = true; /* delayed items are in no group */
    push_gate_wait(&push->gate, w, push->r, until_ms, push_gate_done);
}

void push_handle(const struct route_call *c)
{
    struct worker *w = c->w;
    struct request *r = c->r;
    struct push_request *push = arena_zarray(request_arena(r), 1, sizeof *push);
    push->w = w;
    push->r = r;
    push->again = push_whole_add;
    push->deadline_ms = admission_deadline_ms(r);
    if (!admission_dispatched_before(r))
        WORKER_COUNT(w, push_requests, 1);
    if (storage_refuses(w, r))
        return;
    bool binary = binary_body_kind(request_body(r)) == BINARY_PUSH;
    if (!(binary ? push_read_binary(push) : push_read_json(push)))
        return;
    if (push->count == 0) {
        push_answer(push);
        return;
    }
    push_arrange(push);
    push_follow_spool(push);
}
