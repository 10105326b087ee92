/* POST /api/v1/ack and /ack/batch: parses, calls, renders, and joins the pop of `next`. */
#include "worker/ack/ack_route.h"

#include "fcgi/request_input.h"
#include "log/job_id.h"
#include "worker/access/id_guard.h"
#include "worker/access/key_guard.h"
#include "worker/ack/ack_params.h"
#include "worker/ack/ack_render.h"
#include "worker/pop/request/pop_next.h"

/* In the request's arena. */
struct ack_route {
    struct ack_call call;
    struct ack_params params;
    struct pop_next *pop; /* NULL without the field next */
    bool batch;
    int awaited; /* of the handler's end and the call's end, which come in any order */
};

static enum pop_next_acks ack_route_kind(const struct ack_call *call)
{
    bool jobs = true;
    for (const struct ack_item *item = call->items; item < call->items + call->count; item++) {
        if (item->status != ACK_COMPLETED)
            return NEXT_AFTER_NACKS;
        jobs &= job_id_offset(&item->partition_id) >= 0;
    }
    return jobs ? NEXT_AFTER_JOBS : NEXT_AFTER_MESSAGES;
}

static bool ack_item_met_deadline(const struct ack_item *item)
{
    return item->error == ACK_TIMED_OUT || item->error == ACK_UNKNOWN_AT_DEADLINE;
}

static bool ack_route_is_unfinished(const struct ack_call *call)
{
    for (const struct ack_item *item = call->items; item < call->items + call->count; item++)
        if (ack_item_met_deadline(item))
            return true;
    return false;
}

static bool ack_route_has_finished_item(const struct ack_call *call)
{
    for (const struct ack_item *item = call->items; item < call->items + call->count; item++)
        if (!ack_item_met_deadline(item) && item->error != ACK_DATABASE_AWAY)
            return true;
    return false;
}

/* Many clients repeat an ack only after a 503, so a batch gets one unless it would hide results. */
static bool ack_route_asks_for_repeat(const struct ack_route *route)
{
    const struct ack_call *call = &route->call;
    if (call->outcome == ACK_CALL_UNKNOWN)
        return true;
    if (!route->batch)
        return call->items[0].error == ACK_UNKNOWN_AT_DEADLINE;
    return ack_route_is_unfinished(call) && !ack_route_has_finished_item(call);
}

static void ack_route_answer(const struct ack_route *route)
{
    const struct ack_call *call = &route->call;
    struct buf body = {0};
    int status = 200;
    if (ack_route_asks_for_repeat(route)) {
        status = 503;
        BUF_PUT_LITERAL(&body, "{\"error\":\"outcome_unknown: the ack may or may not have applied; "
                               "send it again\",\"code\":\"outcome_unknown\"}");
    } else if (call->needs_key.p != nullptr) {
        status = 503;
        key_guard_write(call->r, call->needs_key, &body);
    } else if (route->params.counts_only) {
        ack_render_counts(call, &body);
    } else {
        ack_render_items(call, &body);
    }
    if (status == 503)
        request_add_header(call->r, "Retry-After", SLICE_LITERAL("1"));
    /* A new lease would run while the client repeats its acks. */
    if (route->pop != NULL && (ack_route_is_unfinished(call) || call->needs_key.p != nullptr))
        pop_next_forgo(route->pop);
    if (route->pop != NULL)
        pop_next_finish(route->pop, status, &body, call->freed);
    else
        request_answer(call->r, status, NULL, (struct slice){0}, &body);
}

static void ack_route_continue(struct ack_call *call)
{
    struct ack_route *route = TABLE_OWNER(call, struct ack_route, call);
    if (--route->awaited == 0)
        ack_route_answer(route);
}

static void ack_route_start(struct ack_route *route)
{
    ack_call_start(&route->call);
    if (route->pop != NULL)
        pop_next_overlap(route->pop, ack_route_kind(&route->call));
    ack_route_continue(&route->call);
}

static void ack_route_judged(struct id_guard *guard, void *owner, bool allowed)
{
    struct ack_route *route = owner;
    if (allowed) {
        ack_route_start(route);
        return;
    }
    if (route->pop != NULL)
        pop_next_cancel(route->pop);
    id_guard_refuse(guard);
}

static void ack_route_judge(struct ack_route *route)
{
    const struct ack_call *call = &route->call;
    struct id_guard *guard = id_guard_new(call->w, call->r, route, ack_route_judged);
    for (size_t i = 0; i < call->count; i++)
        id_guard_add(guard, &call->items[i].partition_id, grant_name(call->consumer_group));
    id_guard_start(guard);
}

static void ack_handle(const struct route_call *c, bool batch)
{
    struct err err;
    struct ack_route *route = arena_alloc(request_arena(c->r), sizeof *route);
    *route = (struct ack_route){
        .call = {.w = c->w, .r = c->r, .done = ack_route_continue}, .batch = batch, .awaited = 2};
    struct ack_call *call = &route->call;
    int refused = ack_params_read(call, batch, &route->params, &err);
    if (refused != 0) {
        WORKER_COUNT(c->w, ack_requests, 1); /* the call counts the others */
        request_answer_error(c->r, refused, "bad body: %s", err.text);
        return;
    }
    if (json_present(route->params.next)) {
        struct slice lease = call->count > 0 ? call->items[0].lease_id : (struct slice){0};
        struct pop_next *pop =
            pop_next_new(c->w, c->r, route->params.next, call->consumer_group, lease);
        if (pop == NULL) /* the answer has freed the route */
            return;
        route->pop = pop;
        call->next_pop = pop_next_call(pop);
    } else if (!request_input_accept(c->r)) {
        return;
    }
    if (scope_judges_ids(scope_of(c->r)))
        ack_route_judge(route);
    else
        ack_route_start(route);
}

void ack_handle_single(const struct route_call *c)
{
    ack_handle(c, false);
}

void ack_handle_batch(const struct route_call *c)
{
    ack_handle(c, true);
}
