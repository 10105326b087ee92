/* ReceiveMessage: one pop, and further ones while the answer has room and more is likely.
 *
 * An ack in an ordered partition completes all before it, and SQS clients delete in any order. So
 * no pop takes more than one ordered message, in whatever kind of queue. */
#include "worker/sqs/receive.h"

#include "log/job_id.h"
#include "wire/json_field.h"
#include "worker/admission/admission.h"
#include "worker/admission/answer_room.h"
#include "worker/pop/deliver/pop_return.h"
#include "worker/pop/request/pop_call.h"
#include "worker/sqs/delivery.h"
#include "worker/sqs/lease.h"
#include "worker/sqs/queue.h"

enum {
    MAX_WAIT_SECONDS = 20,
    MAX_MOVES = 100,         /* to the dead-letter queue */
    MAX_BYTES = 16 << 20,    /* no pop follows once the arena holds so much of payloads */
    PEEK_LEASE_SECONDS = 30, /* with a visibility of 0, until the answer */
    PAUSED_MS = 1000,        /* clients poll again at once, so pop maintenance holds a poll */
};

/* In the request's arena. */
struct receive {
    struct sqs_call *call;
    struct sqs_selection selection;
    size_t most;
    int64_t visibility, wait_seconds; /* of the request; -1 = the queue's */
    int32_t lease_seconds;            /* 0 = the queue's */
    bool peeks;                       /* its visibility is 0 */
    uint64_t wait_until_ms;

    struct pop_caller caller;
    struct pop_receipt receipt;  /* of the last pop */
    struct sqs_received *held;   /* room for `most` */
    size_t count, kept;          /* the first `kept` of them are for the answer */
    size_t kept_before;          /* the last pop */
    struct pop_return **returns; /* of each pop that has added to those */
    size_t return_count;
    uint64_t stale_ms; /* half of the first one's lease is over then */
    size_t moves, bytes;
    uint64_t popped_ms;      /* when the last pop delivered */
    bool held_up;            /* it has waited for something else while it held leases */
    bool more;               /* another pop may bring something */
    enum sqs_move last_move; /* SQS_MOVED until one fails */
    struct loop_timer pause_timer;
};

struct peek {
    struct receive *receive;
    struct sqs_leases leases;
};

static void receive_pop(struct receive *rv);
static void receive_sort(struct receive *rv);

/* The messages become visible again, and this receive does not count. */
static void receive_hand_back(struct receive *rv)
{
    while (rv->return_count > 0)
        pop_return_send(rv->returns[--rv->return_count]);
    rv->count = rv->kept = 0;
}

static void receive_answer(struct receive *rv)
{
    struct sqs_call *call = rv->call;
    struct buf body = {0};
    while (rv->return_count > 0)
        pop_return_free(rv->returns[--rv->return_count]);
    for (size_t i = 0; i < rv->kept; i++) {
        buf_put_slice(&body, slice_of(i == 0 ? "{\"Messages\":[" : ","));
        sqs_delivery_write(call, &rv->held[i], &rv->selection, &body);
    }
    buf_put_slice(&body, slice_of(rv->kept > 0 ? "]}" : "{}"));
    answer_room_spare_disk(call->w, call->r, body.n);
    sqs_answer(call, &body);
}

/* After a failure, the messages return when their lease ends. */
static void peek_done(struct sqs_leases *leases, const struct pg_outcome *)
{
    receive_answer(TABLE_OWNER(leases, struct peek, leases)->receive);
}

static bool receive_is_stale(const struct receive *rv)
{
    return loop_now_ms(rv->call->w->loop) >= rv->stale_ms;
}

/* A move or a look-up may take so long that others have received the messages meanwhile. */
static void receive_finish(struct receive *rv)
{
    struct request *r = rv->call->r;
    if (rv->held_up && (admission_client_left(r) || receive_is_stale(rv)))
        receive_hand_back(rv);
    if (!rv->peeks || rv->kept == 0) {
        receive_answer(rv);
        return;
    }
    struct peek *peek = arena_zarray(request_arena(r), 1, sizeof *peek);
    peek->receive = rv;
    peek->leases.done = peek_done;
    peek->leases.count = rv->kept;
    for (size_t i = 0; i < rv->kept; i++)
        peek->leases.items[i].handle = sqs_delivery_handle(&rv->held[i]);
    sqs_leases_hide(rv->call, &peek->leases);
}

/* A later pop must not bring a message again whose lease has ended meanwhile. */
static bool receive_wants_more(const struct receive *rv)
{
    if (rv->last_move == SQS_MOVE_UNKNOWN || rv->moves >= MAX_MOVES || rv->bytes >= MAX_BYTES ||
        rv->call->w->stopping)
        return false;
    return rv->kept == 0 || (rv->more && rv->kept < rv->most && !receive_is_stale(rv));
}

/* Each message of the last pop is kept or has moved. */
static void receive_continue(struct receive *rv)
{
    if (rv->kept == rv->kept_before) {
        pop_return_free(rv->receipt.leases);
    } else {
        if (rv->return_count == 0)
            rv->stale_ms = rv->receipt.stale_ms;
        rv->returns[rv->return_count++] = rv->receipt.leases;
    }
    if (receive_wants_more(rv))
        receive_pop(rv);
    else
        receive_finish(rv);
}

static void receive_moved(void *context, enum sqs_move outcome)
{
    struct receive *rv = context;
    struct sqs_received *next = &rv->held[rv->kept];
    rv->last_move = outcome;
    if (outcome == SQS_NOT_MOVED)
        rv->kept++;
    else
        memmove(next, next + 1, (--rv->count - rv->kept) * sizeof *next);
    receive_sort(rv);
}

static bool receive_must_move(const struct sqs_queue *queue, const struct sqs_received *received)
{
    return queue->dead_letter_queue.n > 0 && received->attempt > queue->max_receive_count;
}

static void receive_sort(struct receive *rv)
{
    while (rv->kept < rv->count && !receive_must_move(rv->call->queue, &rv->held[rv->kept]))
        rv->kept++;
    if (rv->kept == rv->count) {
        receive_continue(rv);
    } else if (admission_client_left(rv->call->r)) {
        rv->returns[rv->return_count++] = rv->receipt.leases;
        receive_hand_back(rv);
        receive_answer(rv);
    } else if (rv->last_move != SQS_MOVED) { /* another try could take as long to fail */
        receive_moved(rv, rv->last_move);
    } else {
        rv->moves++;
        rv->held_up = true;
        sqs_redrive(rv->call, &rv->held[rv->kept], rv, receive_moved);
    }
}

static void pause_over(struct loop_timer *timer)
{
    receive_answer(TABLE_OWNER(timer, struct receive, pause_timer));
}

static void pause_gone(struct request *r)
{
    struct receive *rv = request_state(r);
    loop_timer_cancel(rv->call->w->loop, &rv->pause_timer);
}

static void receive_pause(struct receive *rv)
{
    struct loop *loop = rv->call->w->loop;
    uint64_t end_ms = loop_now_ms(loop) + PAUSED_MS;
    if (!admission_keep(rv->call->r, 0)) {
        receive_answer(rv);
        return;
    }
    request_set_state(rv->call->r, rv);
    request_park(rv->call->r, pause_gone);
    rv->pause_timer.fire = pause_over;
    loop_timer_set(loop, &rv->pause_timer, end_ms < rv->wait_until_ms ? end_ms : rv->wait_until_ms);
}

/* The receive has no message, and the last pop has brought none. */
static void receive_fail(struct receive *rv, const struct pop_result *result)
{
    struct sqs_call *call = rv->call;
    struct sqs_fault fault;
    switch (result->outcome) {
    case POP_PAUSED:
        receive_pause(rv);
        return;
    case POP_DELIVERED:
    case POP_EMPTY:
        receive_answer(rv);
        return;
    case POP_UNAVAILABLE:
        admin_answer_away(call->r);
        return;
    case POP_OVERLOADED:
        admission_refuse(call->r);
        return;
    case POP_MOVED: /* the default group has no condition */
    case POP_DENIED:
    case POP_REFUSED:
    case POP_NO_QUEUE:
        sqs_queue_forget(call->queue->stored);
        sqs_refuse_missing_queue(call);
        return;
    case POP_UNDECRYPTABLE:
        sqs_fail(&fault, SQS_SERVICE_UNAVAILABLE, "%s; nothing was received", result->error);
        sqs_refuse(call, &fault);
        return;
    }
}

static bool receive_would_peek(const struct receive *rv)
{
    return (rv->visibility < 0 ? rv->call->queue->visibility_seconds : rv->visibility) == 0;
}

/* A poll may have begun with an old copy of its queue, but delivers by the current rules. */
static void receive_refreshed(void *context, const struct sqs_queue *queue)
{
    struct receive *rv = context;
    if (queue != NULL)
        rv->call->queue = queue;
    rv->peeks |= receive_would_peek(rv);
    rv->held_up |= loop_now_ms(rv->call->w->loop) > rv->popped_ms;
    receive_sort(rv);
}

static void receive_popped(struct pop_caller *caller, const struct pop_result *result)
{
    struct receive *rv = TABLE_OWNER(caller, struct receive, caller);
    request_unpark(rv->call->r);
    if (result->outcome == POP_DELIVERED) {
        rv->more &= !result->drained;
        rv->popped_ms = loop_now_ms(rv->call->w->loop);
        sqs_queue_refresh(rv->call, rv, receive_refreshed);
        return;
    }
    rv->count = rv->kept;
    if (rv->kept > 0)
        receive_finish(rv);
    else
        receive_fail(rv, result);
}

/* A pop takes either new jobs, or jobs that come back, or one ordered message. */
static void receive_take(struct pop_caller *caller, const struct pop_message *message)
{
    struct receive *rv = TABLE_OWNER(caller, struct receive, caller);
    struct arena *arena = request_arena(rv->call->r);
    const struct pop_delivery *delivery = message->delivery;
    if (rv->count == rv->most)
        die("a pop has delivered more than its batch");
    struct sqs_received *received = &rv->held[rv->count++];
    *received = (struct sqs_received){.transaction_id = arena_copy(arena, message->transaction_id),
                                      .partition = arena_copy(arena, delivery->partition),
                                      .lease = arena_copy(arena, delivery->lease),
                                      .partition_id = message->partition_id,
                                      .offset = message->offset,
                                      .created_us = message->created_us,
                                      .attempt = delivery->attempt};
    sqs_message_open(arena, message->payload, &received->message);
    rv->bytes += message->payload->content.n;
    rv->more |= delivery->attempt > 1 || !job_id_is(&message->partition_id);
}

static void receive_gone(struct pop_caller *caller)
{
    receive_hand_back(TABLE_OWNER(caller, struct receive, caller));
}

/* It waits only while it has nothing to answer. */
static void receive_pop(struct receive *rv)
{
    struct sqs_call *call = rv->call;
    uint64_t now = loop_now_ms(call->w->loop);
    size_t room = call->queue->ordered ? 1 : rv->most - rv->kept;
    if (room > MAX_MOVES - rv->moves)
        room = MAX_MOVES - rv->moves;
    struct pop_queue_params queue = {.queue = call->queue->stored,
                                     .group = SLICE_LITERAL(QUEUE_MODE_GROUP),
                                     .batch = (int64_t)room,
                                     .partitions = (int64_t)room,
                                     .lease_seconds = rv->lease_seconds,
                                     .batch_retries = true,
                                     .one_in_order = room > 1};
    struct pop_params params = {.kind = POP_OF_QUEUE,
                                .queues = &queue,
                                .count = 1,
                                .wait = rv->kept == 0 && now < rv->wait_until_ms,
                                .must_exist = true,
                                .of_sqs = true,
                                .mode = SLICE_LITERAL("all")};
    if (params.wait)
        params.timeout = (int64_t)(rv->wait_until_ms - now);
    rv->kept_before = rv->kept;
    rv->more = false;
    pop_call_start(call->w, call->r, &params, &rv->caller);
}

static bool receive_read(struct receive *rv, struct err *err)
{
    struct sqs_call *call = rv->call;
    struct json_value most, visibility, wait, system, old_system, names, attempt;
    const struct json_field fields[] = {{"QueueUrl", NULL},
                                        {"MaxNumberOfMessages", &most},
                                        {"VisibilityTimeout", &visibility},
                                        {"WaitTimeSeconds", &wait},
                                        {"MessageSystemAttributeNames", &system},
                                        {"AttributeNames", &old_system},
                                        {"MessageAttributeNames", &names},
                                        {"ReceiveRequestAttemptId", &attempt}};
    int64_t count = 1;
    if (!json_field_pick(call->input, JSON_FIELDS(fields), err) ||
        !json_field_range(most, "MaxNumberOfMessages", 1, SQS_MAX_BATCH, &count, err) ||
        !json_field_range(visibility, "VisibilityTimeout", 0, SQS_MAX_VISIBILITY_SECONDS,
                          &rv->visibility, err) ||
        !json_field_range(wait, "WaitTimeSeconds", 0, MAX_WAIT_SECONDS, &rv->wait_seconds, err) ||
        !sqs_select_system(call, &rv->selection, system, "MessageSystemAttributeNames", err) ||
        !sqs_select_system(call, &rv->selection, old_system, "AttributeNames", err) ||
        !sqs_select_message_attributes(&rv->selection, names, err))
        return false;
    if (json_present(attempt))
        sqs_warn(call, "ReceiveRequestAttemptId was ignored: each receive is a new one");
    rv->most = (size_t)count;
    rv->selection.message_attribute_names.raw = request_retain(call->r, names.raw);
    return true;
}

static void receive_begin(void *context, const struct sqs_queue *queue)
{
    struct receive *rv = context;
    struct sqs_call *call = rv->call;
    struct worker *w = call->w;
    struct arena *arena = request_arena(call->r);
    if (queue == NULL) {
        sqs_refuse_missing_queue(call);
        return;
    }
    call->queue = queue;
    rv->peeks = receive_would_peek(rv);
    rv->lease_seconds = rv->peeks            ? PEEK_LEASE_SECONDS
                        : rv->visibility < 0 ? 0
                                             : (int32_t)rv->visibility;
    int64_t wait_ms = (rv->wait_seconds < 0 ? queue->wait_seconds : rv->wait_seconds) * 1000;
    if (wait_ms > w->settings.pop_max_timeout_ms) {
        wait_ms = w->settings.pop_max_timeout_ms;
        sqs_warn(call, "WaitTimeSeconds was lowered to this host's limit of %lld ms",
                 (long long)wait_ms);
    }
    rv->wait_until_ms = loop_now_ms(w->loop) + (uint64_t)wait_ms;
    rv->held = arena_alloc(arena, rv->most * sizeof *rv->held);
    rv->returns = (struct pop_return **)arena_alloc(arena, rv->most * sizeof *rv->returns);
    if (wait_ms > 0)
        sqs_count_as_poll(call);
    if (wait_ms == 0 || admission_poll(call->r))
        receive_pop(rv);
}

/* A long poll that takes nothing from the queue's attributes before its pop does not look the queue
 * up, so an idle one costs what a native one does. */
void sqs_receive_message(struct sqs_call *call)
{
    struct receive *rv = arena_alloc(request_arena(call->r), sizeof *rv);
    struct sqs_fault fault;
    *rv = (struct receive){.call = call,
                           .visibility = -1,
                           .wait_seconds = -1,
                           .last_move = SQS_MOVED,
                           .caller = {receive_take, receive_popped, receive_gone, &rv->receipt}};
    WORKER_COUNT(call->w, pop_requests, 1);
    if (!receive_read(rv, &fault.err)) {
        fault.error = SQS_INVALID_PARAMETER_VALUE;
        sqs_refuse(call, &fault);
    } else if (rv->wait_seconds > 0 && !receive_would_peek(rv)) {
        receive_begin(rv, call->queue);
    } else {
        sqs_queue_find(call, call->queue->stored, rv, receive_begin);
    }
}
