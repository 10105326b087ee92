/* Makes and starts calls. */
#include "worker/pop/pop_start.h"

#include "worker/pop/pop_answer.h"
#include "worker/pop/pop_gather.h"
#include "worker/pop/pop_park.h"
#include "worker/pop/pop_piggyback.h"
#include "worker/pop/pop_registered.h"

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

static void pop_set_size(struct pop_call *call, const struct pop_params *p)
{
    bool no_batch = p->batch == POP_LEFT_OUT, no_partitions = p->partitions == POP_LEFT_OUT;
    call->batch = no_batch ? POP_DEFAULT_BATCH : (int32_t)p->batch;
    call->partitions = no_partitions ? POP_DEFAULT_PARTITIONS : (int32_t)p->partitions;
    call->retry_width = p->batch_retries ? pop_call_width(call) : 1;
    call->default_batch = p->autopilot && no_batch;
    call->lacks_partitions = p->batch > 1 && no_partitions;
    int32_t width = no_partitions ? call->batch : call->partitions;
    call->width = width < POP_MAX_WIDTH ? width : POP_MAX_WIDTH;
    if (!p->autopilot || p->pinned || p->discovery || slice_is(p->group, QUEUE_MODE_GROUP))
        return;
    if (no_batch)
        call->batch = 0;
    if (no_partitions) {
        call->lacks_partitions = false;
        call->chose_partitions = call->batch == 1;
        call->partitions = call->chose_partitions ? 1 : 0;
    }
}

struct pop_call *pop_call_new(struct worker *w, struct request *r, const struct pop_params *p)
{
    struct slice scope = scope_text(scope_of(r));
    size_t bytes =
        scope.n + p->queue.n + p->partition.n + p->group.n + p->from.n + p->namespace.n + p->task.n;
    struct pop_call *call = mem_zalloc(sizeof *call + bytes);
    char *at = call->text;
    call->w = w;
    call->r = r;
    call->discovery = p->discovery;
    call->pinned = p->pinned;
    call->of_ack = p->of_ack;
    call->wait = p->wait;
    call->auto_ack = p->auto_ack;
    call->conflation = p->conflation;
    pop_set_size(call, p);
    call->lease_seconds = (int32_t)p->lease_seconds;
    call->queue = pop_keep(&at, p->queue);
    call->partition = pop_keep(&at, p->partition);
    call->group = pop_keep(&at, p->group);
    call->from = pop_keep(&at, p->from);
    call->namespace = pop_keep(&at, p->namespace);
    call->task = pop_keep(&at, p->task);
    call->scope = pop_keep(&at, scope);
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
    if (call->state != POP_CLAIMING)
        pop_call_free(call);
}

static void pop_call_start(struct pop_call *call)
{
    struct worker *w = call->w;
    request_set_state(call->r, call);
    request_park(call->r, pop_gone);
    loop_timer_set(w->loop, &call->deadline_timer, call->deadline_ms);
    if (call->wait) {
        /* Counted before the first claim: whoever commits work after it sees the gauge. */
        w->pop->waiting++;
        atomic_fetch_add(&w->slot.counters->pop_parked, 1);
        pop_park_join(call);
    }
    if (call->wait && pop_park_known_empty(call))
        pop_call_move(call, POP_PARKED, &call->set->parked, false);
    else if (!pop_piggyback_hold(call))
        pop_call_claim(call);
}

void pop_start(struct worker *w, struct request *r, const struct pop_params *p)
{
    struct pop_call *call = pop_call_new(w, r, p);
    if (p->from_error == NULL)
        pop_call_start(call);
    else
        pop_registered_require(call, p->from_error, pop_call_start);
}
