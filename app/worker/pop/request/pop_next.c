/* Starts the pop of an ack, and joins the two answers. */
#include "worker/pop/request/pop_next.h"

#include "fcgi/request_input.h"
#include "shm/maintenance.h"
#include "worker/admission/admission.h"
#include "worker/admission/answer_room.h"
#include "worker/core/observe.h"
#include "worker/core/queue_list.h"
#include "worker/pop/claim/pop_holders.h"
#include "worker/pop/deliver/pop_return.h"
#include "worker/pop/request/pop_call.h"
#include "worker/pop/request/pop_filter.h"
#include "worker/pop/request/pop_render.h"
#include "worker/pop/request/pop_request.h"

enum next_stage {
    NEXT_UNSTARTED,
    NEXT_EARLY, /* runs beside the acks. They need the request, so it is not parked. */
    NEXT_TRIED, /* the early call has ended */
    NEXT_FINAL, /* refused, or started after the acks */
};

/* In the request's arena. */
struct pop_next {
    struct pop_caller caller;
    struct worker *w;
    struct request *r;
    struct pop_params params; /* those of a list lose their entries when its final call starts */
    enum next_stage stage;
    struct pop_call *idle;    /* until pop_next_overlap(), if the pop may start early */
    struct pop_receipt early; /* what the early call has delivered */
    struct pop_rendering rendering;
    struct pop_refusal refusal; /* status 0: none */
    int ack_status;             /* 0 = not answered yet */
    struct slice results;
    bool released, forgone;
};

static void next_write(struct pop_next *next, struct buf *out)
{
    struct slice answer = buf_slice(&next->rendering.body);
    buf_reserve(out, next->results.n + answer.n + sizeof "{\"results\":,\"next\":null}");
    BUF_PUT_LITERAL(out, "{\"results\":");
    buf_put_slice(out, next->results);
    BUF_PUT_LITERAL(out, ",\"next\":");
    if (next->refusal.status == 0) {
        buf_put_slice(out, answer.n > 0 ? answer : SLICE_LITERAL("null"));
        answer_room_spare_disk(next->w, next->r, answer.n);
    } else {
        pop_render_next_refusal(&next->refusal, out);
        observe_failure(next->r, 200, slice_of(next->refusal.err.text));
        if (next->refusal.status == 429)
            admission_part_refused(next->r, WORK_POP);
    }
    buf_putc(out, '}');
}

static void next_answer(struct pop_next *next)
{
    struct buf body = {0};
    if (next->ack_status == 200)
        next_write(next, &body);
    else
        buf_put_slice(&body, next->results);
    buf_free(&next->rendering.body);
    if (next->early.leases != NULL)
        pop_return_free(next->early.leases);
    request_answer(next->r, next->ack_status, NULL, (struct slice){0}, &body);
}

static void next_discard(struct pop_next *next)
{
    buf_free(&next->rendering.body);
    next->refusal.status = 0;
    if (next->early.leases != NULL)
        pop_return_send(next->early.leases);
    next->early.leases = NULL;
}

static void next_start_final(struct pop_next *next)
{
    const struct pop_params params = next->params;
    if (params.kind == POP_OF_LIST)
        next->params = pop_params_for_answer(next->r, &params);
    pop_filter_start(next->w, next->r, &params, &next->caller);
}

static void next_continue(struct pop_next *next)
{
    if (next->ack_status == 0 || next->stage == NEXT_EARLY)
        return;
    bool stale = next->early.leases != NULL && loop_now_ms(next->w->loop) >= next->early.stale_ms;
    if (stale || next->forgone || next->ack_status != 200) {
        next_discard(next);
    } else if (next->stage == NEXT_UNSTARTED ||
               (next->stage == NEXT_TRIED && next->early.leases == NULL && next->released)) {
        next_discard(next);
        next->stage = NEXT_FINAL;
        next->caller.receipt = NULL;
        request_on_leave(next->r, NULL);
        next_start_final(next);
        return;
    }
    next_answer(next);
}

static void next_message(struct pop_caller *caller, const struct pop_message *message)
{
    pop_render_message(&TABLE_OWNER(caller, struct pop_next, caller)->rendering, message);
}

static void next_done(struct pop_caller *caller, const struct pop_result *result)
{
    struct pop_next *next = TABLE_OWNER(caller, struct pop_next, caller);
    if (result->outcome == POP_MOVED) {
        if (next->stage == NEXT_EARLY) {
            next->stage = NEXT_UNSTARTED;
            next_continue(next);
        } else {
            pop_filter_repeat(next->w, next->r, &next->params, result, caller);
        }
        return;
    }
    next->stage = next->stage == NEXT_EARLY ? NEXT_TRIED : NEXT_FINAL;
    (void)pop_render_result(&next->rendering, next->r, result, &next->refusal);
    if (result->outcome == POP_OVERLOADED)
        admission_set_reason(next->r, REFUSED_BACKLOG);
    /* Slow acks must not make the worker hold any number of answers. */
    if (next->ack_status == 0 && next->early.leases != NULL &&
        !request_reserve(next->r, next->rendering.body.n)) {
        next_discard(next);
        next->stage = NEXT_UNSTARTED;
    }
    next_continue(next);
}

void pop_next_forgo(struct pop_next *next)
{
    next->forgone = true;
}

static void next_client_left(struct request *r)
{
    struct pop_next *next = request_state(r);
    WORKER_COUNT(next->w, pop_gone, 1);
    pop_next_forgo(next);
}

static bool next_is_admitted(struct pop_next *next)
{
    const char *text = admission_charge(next->r);
    if (text == NULL)
        return true;
    next->refusal = (struct pop_refusal){.status = 429, .code = "rate_limited"};
    return err_set(&next->refusal.err, "%s", text);
}

static bool next_may_start_early(const struct pop_next *next)
{
    if (next->params.auto_ack || /* what that delivers cannot be handed back */
        maintenance_is_on(next->w->shm, MAINTENANCE_POP) ||
        pop_filter_applies(next->w, &next->params))
        return false;
    struct holder holder = pop_request_holder(next->r, &next->params);
    return pop_holders_admit(next->w, &holder);
}

struct pop_next *pop_next_new(struct worker *w, struct request *r, struct json_value object,
                              struct slice group, struct slice acked_lease)
{
    struct pop_next *next = arena_alloc(request_arena(r), sizeof *next);
    *next = (struct pop_next){.caller = {.message = next_message, .done = next_done},
                              .w = w,
                              .r = r,
                              .rendering.params = &next->params};
    WORKER_COUNT(w, pop_requests, 1);
    request_set_state(r, next);
    request_on_leave(r, next_client_left);
    bool valid = next_is_admitted(next) &&
                 pop_params_from_next(w, r, object, group, &next->params, &next->refusal);
    next->params.acked_lease = acked_lease;
    if (!request_input_accept(r))
        return NULL;
    if (!valid) {
        next->stage = NEXT_FINAL;
    } else if (next_may_start_early(next)) {
        next->caller.receipt = &next->early;
        next->idle = pop_call_new(w, r, &next->params, &next->caller);
    }
    return next;
}

struct pop_call *pop_next_call(const struct pop_next *next)
{
    return next->idle;
}

/* Whether the acks may free work in a list's entry that an early pop would pass for a later one.
 * The end of a job frees only a place under maxConcurrency. */
static bool next_may_overtake(const struct pop_call *call, enum pop_next_acks acks)
{
    for (size_t i = 0; i + 1 < call->request->count; i++)
        if (acks != NEXT_AFTER_JOBS ||
            queue_list_may_have(call->w->capped_queues, call->request->entries[i].queue))
            return true;
    return false;
}

/* Whether the pop may start before the acks commit. It must not if it takes several partitions or
 * jobs, because it could come back short. It may if another partition is ready, because one that
 * the acks release would come after that anyway. */
static bool next_may_overlap(const struct pop_call *call, enum pop_next_acks acks)
{
    for (size_t i = 0; i < call->request->count; i++)
        if (call->request->entries[i].partitions != 1 && call->request->entries[i].batch != 1)
            return false;
    if (next_may_overtake(call, acks))
        return false;
    return acks == NEXT_AFTER_JOBS ||
           (acks == NEXT_AFTER_MESSAGES && call->request->uses_board &&
            board_has_ready(call->w->shm, call->request->entries[0].key));
}

void pop_next_overlap(struct pop_next *next, enum pop_next_acks acks)
{
    struct pop_call *call = next->idle;
    next->idle = NULL;
    if (call == NULL)
        return;
    if (call->state == POP_IDLE && !next_may_overlap(call, acks)) {
        pop_call_free(call);
        return;
    }
    next->stage = NEXT_EARLY;
    pop_call_run(call);
}

void pop_next_cancel(struct pop_next *next)
{
    if (next->idle != NULL)
        pop_call_free(next->idle);
    next->idle = NULL;
}

void pop_next_finish(struct pop_next *next, int status, struct buf *results, bool released)
{
    next->ack_status = status;
    next->released = released;
    next->results = arena_copy(request_arena(next->r), buf_slice(results));
    buf_free(results);
    admission_rest(next->r); /* a slow pop must not hold up other acks */
    next_continue(next);
}
