/* Starts the pop of an ack, and joins the two answers. */
#include "worker/pop/pop_next.h"

#include "worker/admission/admission.h"
#include "worker/core/observe.h"
#include "worker/pop/pop_answer.h"
#include "worker/pop/pop_gather.h"
#include "worker/pop/pop_return.h"
#include "worker/pop/pop_start.h"

enum next_stage {
    NEXT_UNSTARTED,
    NEXT_EARLY, /* runs beside the acks. They need the request, so it is not parked. */
    NEXT_TRIED, /* the early call has answered */
    NEXT_FINAL, /* refused, or started after the acks */
};

/* In the request's arena. */
struct pop_next {
    struct request_capture capture;
    struct worker *w;
    struct request *r;
    struct pop_params params;
    enum next_stage stage;
    struct pop_call *idle;      /* until pop_next_overlap(), if the pop may start early */
    struct pop_receipt early;   /* what the early call has delivered */
    int pop_status, ack_status; /* 0 = not answered yet */
    struct buf answer;
    struct slice results;
    bool released, left;
};

static void next_write_error(const struct pop_next *next, struct buf *out)
{
    struct json_value answer, error = {0}, code = {0};
    const struct json_field fields[] = {{"error", &error}, {"code", &code}};
    if (!json_validate(buf_slice(&next->answer), &answer, NULL) ||
        !json_pick(answer, fields, sizeof fields / sizeof *fields, NULL) || !json_present(error))
        error = (struct json_value){JSON_STRING, SLICE_LITERAL("\"the pop failed\"")};
    buf_printf(out, "{\"success\":false,\"status\":%d,\"error\":%.*s", next->pop_status,
               SLICE_WHOLE(error.raw));
    if (json_present(code))
        buf_printf(out, ",\"code\":%.*s", SLICE_WHOLE(code.raw));
    BUF_PUT_LITERAL(out, ",\"messages\":[]}");
    observe_failure(next->r, 200, json_prose(error, request_arena(next->r)));
    if (next->pop_status == 429)
        admission_part_refused(next->r, WORK_POP);
}

static void next_write(const struct pop_next *next, struct buf *out)
{
    buf_reserve(out, next->results.n + next->answer.n + sizeof "{\"results\":,\"next\":null}");
    BUF_PUT_LITERAL(out, "{\"results\":");
    buf_put_slice(out, next->results);
    BUF_PUT_LITERAL(out, ",\"next\":");
    if (next->answer.n == 0)
        BUF_PUT_LITERAL(out, "null");
    else if (next->pop_status == 200)
        buf_put_slice(out, buf_slice(&next->answer));
    else
        next_write_error(next, out);
    buf_putc(out, '}');
}

static void next_answer(struct pop_next *next)
{
    struct buf body = {0};
    if (next->ack_status == 200)
        next_write(next, &body);
    else
        buf_put_slice(&body, next->results);
    buf_free(&next->answer);
    if (next->early.leases != NULL)
        pop_return_free(next->early.leases);
    request_capture_answer(next->r, NULL);
    request_answer(next->r, next->ack_status, NULL, (struct slice){0}, &body);
}

static void next_discard(struct pop_next *next)
{
    buf_free(&next->answer);
    if (next->early.leases != NULL)
        pop_return_send(next->early.leases);
    next->early.leases = NULL;
}

static void next_continue(struct pop_next *next)
{
    if (next->ack_status == 0 || next->stage == NEXT_EARLY)
        return;
    bool stale = next->early.leases != NULL && loop_now_ms(next->w->loop) >= next->early.stale_ms;
    if (stale || next->left || next->ack_status != 200) {
        next_discard(next);
    } else if (next->stage == NEXT_UNSTARTED ||
               (next->stage == NEXT_TRIED && next->early.leases == NULL && next->released)) {
        next_discard(next);
        next->stage = NEXT_FINAL;
        request_on_leave(next->r, NULL);
        request_capture_answer(next->r, &next->capture);
        pop_start(next->w, next->r, &next->params);
        return;
    }
    next_answer(next);
}

static void next_answered(struct request_capture *capture, int status, struct buf *body)
{
    struct pop_next *next = TABLE_OWNER(capture, struct pop_next, capture);
    next->stage = next->stage == NEXT_EARLY ? NEXT_TRIED : NEXT_FINAL;
    next->pop_status = status;
    next->answer = *body;
    *body = (struct buf){0};
    /* Slow acks must not make the worker hold any number of answers. */
    if (next->ack_status == 0 && next->early.leases != NULL &&
        !request_reserve(next->r, next->answer.n)) {
        next_discard(next);
        next->stage = NEXT_UNSTARTED;
    }
    next_continue(next);
}

static void next_client_left(struct request *r)
{
    struct pop_next *next = request_state(r);
    WORKER_COUNT(next->w, pop_gone, 1);
    next->left = true;
}

struct pop_next *pop_next_new(struct worker *w, struct request *r, struct json_value object,
                              struct slice group)
{
    struct pop_next *next = arena_alloc(request_arena(r), sizeof *next);
    *next = (struct pop_next){.capture = {next_answered}, .w = w, .r = r};
    WORKER_COUNT(w, pop_requests, 1);
    request_set_state(r, next);
    request_on_leave(r, next_client_left);
    request_capture_answer(r, &next->capture);
    /* What autoAck delivers cannot be handed back. */
    if (admission_charge(r) && pop_params_from_next(w, r, object, group, &next->params) &&
        !next->params.auto_ack && next->params.from_error == NULL) {
        next->idle = pop_call_new(w, r, &next->params);
        next->idle->receipt = &next->early;
    }
    return next;
}

struct pop_call *pop_next_rider(const struct pop_next *next)
{
    return next->idle;
}

/* A pop of several partitions or jobs could come back short. A partition that the acks release
 * would take its turn after those that are ready. */
static bool next_may_overlap(const struct pop_call *call, enum pop_next_acks acks)
{
    if (acks == NEXT_AFTER_NACKS || (call->partitions != 1 && call->batch != 1))
        return false;
    return acks == NEXT_AFTER_JOBS ||
           (pop_ready_serves(call) && board_has_ready(call->w->shm, pop_call_key(call)));
}

void pop_next_overlap(struct pop_next *next, enum pop_next_acks acks)
{
    struct pop_call *call = next->idle;
    next->idle = NULL;
    if (call == NULL)
        return;
    if (call->state == POP_IDLE && next_may_overlap(call, acks))
        pop_call_claim(call);
    if (call->state == POP_IDLE) {
        pop_call_free(call);
        return;
    }
    next->stage = NEXT_EARLY;
    loop_timer_set(next->w->loop, &call->deadline_timer, call->deadline_ms);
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
