/* The pop routes: each parses, calls and renders. */
#include "worker/pop/request/pop_route.h"

#include "fcgi/request_input.h"
#include "worker/access/block_guard.h"
#include "worker/admission/admission.h"
#include "worker/admission/answer_room.h"
#include "worker/pop/request/pop_filter.h"
#include "worker/pop/request/pop_render.h"

/* In the request's arena. */
struct pop_route {
    struct pop_caller caller;
    struct worker *w;
    struct request *r;
    struct pop_params params;
    struct pop_rendering rendering;
};

static void route_refuse(struct request *r, const struct pop_refusal *refusal)
{
    struct buf body = {0};
    if (refusal->status == 429) {
        admission_refuse(r);
        return;
    }
    if (refusal->retry_after != NULL)
        request_add_header(r, "Retry-After", slice_of(refusal->retry_after));
    pop_render_refusal(refusal, &body);
    request_answer(r, refusal->status, NULL, (struct slice){0}, &body);
}

static void route_message(struct pop_caller *caller, const struct pop_message *message)
{
    pop_render_message(&TABLE_OWNER(caller, struct pop_route, caller)->rendering, message);
}

/* A consumer that knows that it has caught up goes back to a long poll, which costs no claim. */
static void route_done(struct pop_caller *caller, const struct pop_result *result)
{
    struct pop_route *route = TABLE_OWNER(caller, struct pop_route, caller);
    struct pop_refusal refusal;
    if (result->outcome == POP_MOVED) {
        pop_filter_repeat(route->w, route->r, &route->params, result, caller);
        return;
    }
    enum block block = block_guard_judge(route->w, route->r, true);
    if (result->outcome == POP_EMPTY && block != BLOCK_NONE) {
        block_guard_answer(route->r, block);
        return;
    }
    int status = pop_render_result(&route->rendering, route->r, result, &refusal);
    if (status == 0) {
        route_refuse(route->r, &refusal);
        return;
    }
    struct buf body = route->rendering.body; /* the answer frees the arena */
    answer_room_spare_disk(route->w, route->r, body.n);
    request_answer(route->r, status, route->rendering.content_type,
                   result->drained ? SLICE_LITERAL("Queen-Drained: true\r\n") : (struct slice){0},
                   &body);
}

static void route_handle(const struct route_call *c, enum pop_kind kind)
{
    struct pop_route *route = arena_alloc(request_arena(c->r), sizeof *route);
    struct pop_params params = {.kind = kind, .partition = c->names[1]};
    struct pop_refusal refusal;
    struct arena scratch = {0};
    *route = (struct pop_route){.caller = {.message = route_message, .done = route_done},
                                .w = c->w,
                                .r = c->r,
                                .rendering.params = &route->params};
    WORKER_COUNT(c->w, pop_requests, 1);
    if (!pop_params_from_route(c->w, c->r, c->names[0], &scratch, &params, &refusal)) {
        route_refuse(c->r, &refusal);
    } else if (request_input_accept(c->r) && (!params.wait || admission_poll(c->r))) {
        route->params = pop_params_for_answer(c->r, &params);
        pop_filter_start(c->w, c->r, &params, &route->caller);
    }
    arena_free(&scratch);
}

void pop_handle_queue(const struct route_call *c)
{
    route_handle(c, POP_OF_QUEUE);
}

void pop_handle_partition(const struct route_call *c)
{
    route_handle(c, POP_OF_PARTITION);
}

void pop_handle_list(const struct route_call *c)
{
    route_handle(c, POP_OF_LIST);
}

void pop_handle_discovery(const struct route_call *c)
{
    route_handle(c, POP_OF_LABELS);
}
