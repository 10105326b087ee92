/* Makes and starts calls. */
#include "worker/pop/pop_call.h"

#include "shm/maintenance.h"
#include "worker/admission/admission.h"
#include "worker/pop/pop_answer.h"
#include "worker/pop/pop_gather.h"
#include "worker/pop/pop_park.h"
#include "worker/pop/pop_piggyback.h"
#include "worker/pop/pop_registered.h"
#include "worker/pop/pop_set.h"
#include "worker/pop/pop_stop.h"

enum {
    POP_NO_CONNECTION_MS = 5000, /* how long a pop without wait waits for a database connection */
    POP_MARGIN_MS = 250,         /* no claim so close to the caller's deadline */
    POP_DEFAULT_BATCH = 200,
    POP_DEFAULT_PARTITIONS = 1,
    POP_MAX_WIDTH = 64, /* partitions of a conflating pop */
};

static struct slice pop_keep(char **at, struct slice s)
{
    struct slice kept = {*at, s.n};
    if (s.n > 0)
        memcpy(*at, s.p, s.n);
    *at += s.n;
    return kept;
}

static void pop_entry_size(struct pop_entry *e, const struct pop_queue_params *q,
                           const struct pop_params *p)
{
    bool no_batch = q->batch == POP_LEFT_OUT, no_partitions = q->partitions == POP_LEFT_OUT;
    e->lease_seconds = (int32_t)q->lease_seconds;
    e->batch = no_batch ? POP_DEFAULT_BATCH : (int32_t)q->batch;
    e->partitions = no_partitions ? POP_DEFAULT_PARTITIONS : (int32_t)q->partitions;
    e->retry_width = !q->batch_retries ? 1 : e->partitions < e->batch ? e->partitions : e->batch;
    e->one_in_order = q->one_in_order;
    e->default_batch = p->autopilot && no_batch;
    e->lacks_partitions = q->batch > 1 && no_partitions;
    int32_t width = no_partitions ? e->batch : e->partitions;
    e->width = width < POP_MAX_WIDTH ? width : POP_MAX_WIDTH;
    if (!p->autopilot || p->kind == POP_OF_PARTITION || p->kind == POP_OF_LABELS ||
        slice_is(q->group, QUEUE_MODE_GROUP))
        return;
    if (no_batch)
        e->batch = 0;
    if (no_partitions) {
        e->lacks_partitions = false;
        e->chose_partitions = e->batch == 1;
        e->partitions = e->chose_partitions ? 1 : 0;
    }
}

static bool pop_group_repeats(const struct pop_params *p, size_t i)
{
    return i > 0 && slice_equal(p->queues[i].group, p->queues[i - 1].group);
}

static size_t pop_call_bytes(const struct request *r, const struct pop_params *p)
{
    size_t bytes = sizeof(struct pop_call) + scope_text(scope_of(r)).n + p->partition.n +
                   p->from.n + p->namespace.n + p->task.n;
    for (size_t i = 0; i < p->count; i++)
        bytes += sizeof(struct pop_entry) + p->queues[i].queue.n +
                 (pop_group_repeats(p, i) ? 0 : p->queues[i].group.n);
    return bytes;
}

static void pop_call_copy_entries(struct pop_call *call, const struct pop_params *p, char **text)
{
    const struct slice none = {0};
    for (size_t i = 0; i < p->count; i++) {
        struct pop_entry *e = &call->own[i];
        e->queue = pop_keep(text, p->queues[i].queue);
        e->group = pop_group_repeats(p, i) ? e[-1].group : pop_keep(text, p->queues[i].group);
        e->key.queue = p->kind == POP_OF_LABELS ? 0 : table_hash(e->queue, none);
        e->key.group = table_hash(e->group, none);
        pop_entry_size(e, &p->queues[i], p);
        call->name += e->key.queue;
    }
    call->at = call->own[0];
    call->entries = call->own;
    call->count = p->kind == POP_OF_LABELS ? 0 : p->count;
    if (p->kind == POP_OF_LABELS)
        call->name = table_hash(p->namespace, none);
}

struct pop_call *pop_call_new(struct worker *w, struct request *r, const struct pop_params *p,
                              struct pop_caller *caller)
{
    struct slice scope = scope_text(scope_of(r));
    struct pop_call *call = mem_zalloc(pop_call_bytes(r, p));
    char *text = (char *)(call->own + p->count);
    call->w = w;
    call->r = r;
    call->tenant = admission_tenant(r);
    call->caller = caller;
    call->kind = p->kind;
    call->of_ack = p->of_ack;
    call->wait = p->wait;
    call->stop_key = p->stop_key;
    call->auto_ack = p->auto_ack;
    call->must_exist = p->must_exist;
    call->of_sqs = p->of_sqs;
    call->conflation = p->conflation;
    pop_call_copy_entries(call, p, &text);
    call->partition = pop_keep(&text, p->partition);
    call->from = pop_keep(&text, p->from);
    call->namespace = pop_keep(&text, p->namespace);
    call->task = pop_keep(&text, p->task);
    call->scope = pop_keep(&text, scope);
    call->mode = p->mode;
    pop_call_change_lease(call);
    uint64_t now = loop_now_ms(w->loop);
    uint64_t timeout = (uint64_t)p->timeout;
    uint64_t margin = timeout / 4 < POP_MARGIN_MS ? timeout / 4 : POP_MARGIN_MS;
    if (!p->wait)
        timeout = POP_NO_CONNECTION_MS;
    call->started_ms = now;
    call->deadline_ms = now + timeout;
    call->claim_until_ms = call->deadline_ms - margin;
    call->deadline_timer.fire = pop_deadline;
    return call;
}

/* The client left while its call was queued or parked: nothing was claimed for it. While the claim
 * is on its way the call lives on, to hand back what it brings. */
static void pop_gone(struct request *r)
{
    struct pop_call *call = request_state(r);
    WORKER_COUNT(call->w, pop_gone, 1);
    call->r = NULL;
    if (call->caller->gone != NULL)
        call->caller->gone(call->caller);
    if (call->state != POP_CLAIMING)
        pop_call_free(call);
}

static void pop_call_enter(struct pop_call *call)
{
    struct worker *w = call->w;
    request_set_state(call->r, call);
    if (call->wait)
        request_park(call->r, pop_gone);
    else
        request_park_with_body(call->r, pop_gone);
    loop_timer_set(w->loop, &call->deadline_timer, call->deadline_ms);
    if (call->wait) {
        /* Counted before the first claim: whoever commits work after it sees the gauge. */
        w->pop->waiting++;
        atomic_fetch_add(&w->slot.counters->pop_parked, 1);
        pop_park_join(call);
        pop_stop_watch(call);
    }
    if (call->wait && pop_park_known_empty(call))
        pop_call_move(call, POP_PARKED, &call->set->parked, false);
    else if (!pop_piggyback_hold(call))
        pop_call_claim(call);
}

void pop_call_start(struct worker *w, struct request *r, const struct pop_params *p,
                    struct pop_caller *caller)
{
    if (maintenance_is_on(w->shm, MAINTENANCE_POP)) {
        WORKER_COUNT(w, pop_empty, 1);
        caller->done(caller, &(struct pop_result){.outcome = POP_PAUSED,
                                                  .conflates = p->conflation == POP_YES});
        return;
    }
    if (p->wait && !admission_keep(r, pop_call_bytes(r, p) + pop_set_bytes(p))) {
        caller->done(caller, &(struct pop_result){.outcome = POP_OVERLOADED});
        return;
    }
    struct pop_call *call = pop_call_new(w, r, p, caller);
    if (p->from_error == NULL)
        pop_call_enter(call);
    else
        pop_registered_require(call, p->from_error, pop_call_enter);
}
