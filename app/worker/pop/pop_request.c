/* The pop routes: from the parameters to a started call. */
#include "worker/pop/pop_request.h"

#include "base/clock.h"
#include "base/subscription.h"
#include "log/spread.h"
#include "shm/maintenance.h"
#include "wire/input.h"
#include "wire/json_write.h"
#include "wire/timestamp.h"
#include "wire/uri.h"
#include "worker/admission/admission.h"
#include "worker/core/queue_list.h"
#include "worker/pop/pop_answer.h"
#include "worker/pop/pop_gather.h"
#include "worker/pop/pop_park.h"
#include "worker/pop/pop_piggyback.h"
#include "worker/pop/pop_registered.h"

#include <stdlib.h>

enum {
    POP_MAX_BATCH = 10000,
    POP_MAX_PARTITIONS = 1000,
    POP_NO_CONNECTION_MS = 5000, /* how long a pop without wait waits for a database connection */
    POP_MARGIN_MS = 250,         /* no claim so close to the caller's deadline */
    POP_DEFAULT_BATCH = 200,
    POP_DEFAULT_PARTITIONS = 1,
    POP_MAX_WIDTH = 64, /* partitions of a conflating pop */
};

#define POP_LEFT_OUT INT64_MIN

struct pop_params {
    int64_t batch, partitions, lease_seconds, timeout;
    bool wait, auto_ack, autopilot;
    enum pop_wish conflation;
    struct slice group, mode, from, namespace, task;
    const char *from_error; /* why subscriptionFrom cannot register a group, or NULL */
};

/* Three values on the wire: absent is not false. */
static bool pop_read_wish(struct slice query, const char *name, struct arena *arena,
                          enum pop_wish *wish, struct err *err)
{
    struct slice text;
    bool found, yes = false;
    if (!uri_param(query, name, arena, &text, &found, err) ||
        !uri_param_bool(query, name, &yes, err))
        return false;
    *wish = !found ? POP_UNSAID : yes ? POP_YES : POP_NO;
    return true;
}

static int32_t pop_clamp(int64_t v, int64_t min, int64_t max)
{
    return (int32_t)(v < min ? min : v > max ? max : v);
}

/* "now-" and up to nine digits: milliseconds before the database's present time. */
static bool pop_is_relative_time(const char *text)
{
    if (strncmp(text, "now-", 4) != 0)
        return false;
    size_t digits = strspn(text + 4, "0123456789");
    return digits >= 1 && digits <= 9 && text[4 + digits] == '\0';
}

/* Brings subscriptionMode and subscriptionFrom into the forms that log_subscription_v1 reads. */
static bool pop_normalize_subscription(struct pop_params *p, struct arena *arena, struct err *err)
{
    struct slice mode = slice_trim(p->mode), from = slice_trim(p->from);
    bool only_new = subscription_is_new(mode);
    if (!only_new && mode.n > 0 && from.n == 0 && !subscription_is_all(mode))
        input_warn("subscriptionMode \"%.*s\" is not all or new, and counts as all",
                   INPUT_QUOTE(mode));
    p->mode = only_new ? SLICE_LITERAL("new") : SLICE_LITERAL("all");
    p->from = from;
    if (from.n == 0)
        return true;
    if (slice_is(p->group, QUEUE_MODE_GROUP)) {
        input_warn("subscriptionFrom has no effect without consumerGroup");
        p->from = SLICE_LITERAL("");
        return true;
    }
    if (slice_is_any_case(from, "now")) {
        p->from = SLICE_LITERAL("now");
        return true;
    }
    if (subscription_is_all(from)) {
        p->from = SLICE_LITERAL("");
        p->mode = SLICE_LITERAL("all");
        return true;
    }
    if (slice_is_any_case(from, "infinity")) /* the group would never get a message */
        return err_set(err, "subscriptionFrom cannot be infinity; use now or ISO 8601");
    return (memchr(from.p, 0, from.n) == NULL && pop_is_relative_time(arena_cstr(arena, from))) ||
           timestamp_normalize("subscriptionFrom", arena, &p->from, err);
}

/* commitOnDelivery is the newer name of autoAck. */
static bool pop_read_auto_ack(struct slice query, bool *auto_ack, struct err *err)
{
    bool commits = false;
    if (!uri_param_bool(query, "commitOnDelivery", &commits, err))
        input_warn("commitOnDelivery was ignored: it must be true or false");
    bool ok = uri_param_bool(query, "autoAck", auto_ack, err);
    *auto_ack |= commits;
    return ok;
}

static bool pop_is_unfiltered(struct slice query, struct arena *arena, struct err *err)
{
    struct slice where = {0};
    return uri_param_text(query, "where", arena, &where, err) &&
           (where.n == 0 || err_set(err, "where (filtered groups) is not supported"));
}

/* frames=true only permits a binary answer. Clients read JSON too, so the value does not matter. */
static void pop_skip_frames(struct slice query, struct arena *arena)
{
    struct slice ignored;
    if (!uri_param_text(query, "frames", arena, &ignored, NULL))
        input_warn("frames was ignored: it must be true or false");
}

static bool pop_read_params(struct worker *w, struct request *r, struct pop_params *p,
                            struct err *err)
{
    struct slice path, q;
    struct arena *arena = request_arena(r);
    uri_split(request_head(r)->target, &path, &q);
    *p = (struct pop_params){
        .batch = POP_LEFT_OUT,
        .partitions = POP_LEFT_OUT,
        .timeout = pop_clamp(w->settings.pop_default_timeout_ms, 0, w->settings.pop_max_timeout_ms),
        .group = SLICE_LITERAL(QUEUE_MODE_GROUP),
        .mode = slice_of(w->settings.default_subscription_mode)};
    pop_skip_frames(q, arena);
    return uri_param_int(q, "batch", &p->batch, err) &&
           uri_param_int(q, "partitions", &p->partitions, err) &&
           uri_param_int(q, "leaseSeconds", &p->lease_seconds, err) &&
           uri_param_int(q, "timeout", &p->timeout, err) &&
           uri_param_bool(q, "wait", &p->wait, err) && pop_read_auto_ack(q, &p->auto_ack, err) &&
           pop_is_unfiltered(q, arena, err) && uri_param_bool(q, "autopilot", &p->autopilot, err) &&
           pop_read_wish(q, "conflation", arena, &p->conflation, err) &&
           uri_param_text(q, "consumerGroup", arena, &p->group, err) &&
           uri_param_text(q, "subscriptionMode", arena, &p->mode, err) &&
           uri_param_text(q, "subscriptionFrom", arena, &p->from, err) &&
           uri_param_text(q, "namespace", arena, &p->namespace, err) &&
           uri_param_text(q, "task", arena, &p->task, err);
}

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
    int64_t batch = p->batch == POP_LEFT_OUT ? POP_DEFAULT_BATCH : p->batch;
    int64_t partitions = p->partitions == POP_LEFT_OUT ? POP_DEFAULT_PARTITIONS : p->partitions;
    call->batch = (int32_t)input_clamp("batch", batch, 1, POP_MAX_BATCH);
    call->default_batch = p->autopilot && p->batch == POP_LEFT_OUT;
    call->lacks_partitions = p->batch > 1 && p->partitions == POP_LEFT_OUT;
    call->partitions = partitions <= 0
                           ? POP_MAX_PARTITIONS
                           : (int32_t)input_clamp("partitions", partitions, 1, POP_MAX_PARTITIONS);
    call->width = p->partitions == POP_LEFT_OUT ? pop_clamp(batch, 1, POP_MAX_WIDTH)
                                                : pop_clamp(call->partitions, 1, POP_MAX_WIDTH);
}

static struct pop_call *pop_call_new(struct worker *w, struct request *r,
                                     const struct pop_params *p, struct slice queue,
                                     struct slice partition)
{

    struct slice scope = scope_text(scope_of(r));
    size_t bytes =
        scope.n + queue.n + partition.n + p->group.n + p->from.n + p->namespace.n + p->task.n;
    struct pop_call *call = mem_zalloc(sizeof *call + bytes);
    char *at = call->text;
    call->w = w;
    call->r = r;
    call->wait = p->wait;
    call->auto_ack = p->auto_ack;
    call->conflation = p->conflation;
    pop_set_size(call, p);
    call->lease_seconds = (int32_t)input_clamp("leaseSeconds", p->lease_seconds, 0, INT32_MAX);
    call->queue = pop_keep(&at, queue);
    call->partition = pop_keep(&at, partition);
    call->group = pop_keep(&at, p->group);
    call->from = pop_keep(&at, p->from);
    call->namespace = pop_keep(&at, p->namespace);
    call->task = pop_keep(&at, p->task);
    call->scope = pop_keep(&at, scope);
    call->mode = p->mode;
    pop_call_change_lease(call);
    uint64_t now = loop_now_ms(w->loop);
    uint64_t timeout =
        (uint64_t)input_clamp("timeout", p->timeout, 0, w->settings.pop_max_timeout_ms);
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

static void pop_start(struct pop_call *call)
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

static void pop_admit(struct pop_call *call, const struct pop_params *p)
{
    if (p->from_error == NULL)
        pop_start(call);
    else
        pop_registered_require(call, p->from_error, pop_start);
}

static void pop_refuse(struct request *r, int status, const char *text)
{
    struct buf body = {0};
    BUF_PUT_LITERAL(&body, "{\"success\":false,\"error\":");
    json_write_string(&body, slice_of(text));
    BUF_PUT_LITERAL(&body, ",\"messages\":[]}");
    request_answer(r, status, NULL, (struct slice){0}, &body);
}

/* True when the request was answered. */
static bool pop_refused(struct worker *w, struct request *r, bool discovery, struct pop_params *p)
{
    struct err err;
    WORKER_COUNT(w, pop_requests, 1);
    if (!pop_read_params(w, r, p, &err)) {
        request_answer_error(r, 400, "%s", err.text);
        return true;
    }
    if (!pop_normalize_subscription(p, request_arena(r), &err)) {
        p->from = SLICE_LITERAL("");
        p->from_error = arena_cstr(request_arena(r), slice_of(err.text));
    }
    if (discovery && p->namespace.n == 0 && p->task.n == 0) {
        pop_refuse(r, 400, "namespace or task is required");
        return true;
    }
    int status = name_check("consumerGroup", p->group, &err);
    if (status != 0) {
        request_answer_error(r, status, "%s", err.text);
        return true;
    }
    if (p->conflation == POP_YES && slice_is(p->group, QUEUE_MODE_GROUP)) {
        pop_refuse(r, 400,
                   "conflation requires consumerGroup: queue mode is a shared cursor with no group "
                   "identity to hang a delivery policy on");
        return true;
    }
    if (p->conflation == POP_YES && p->auto_ack) {
        pop_refuse(r, 400,
                   "conflation cannot be combined with autoAck: auto-ack commits at delivery with "
                   "no lease, so a failed handler loses the tail and the at-least-once guarantee "
                   "conflation exists to provide degrades to at-most-once");
        return true;
    }
    if (maintenance_is_on(w->shm, MAINTENANCE_POP)) {
        /* An answer without the key would tell a conflating client that the server is too old. */
        struct buf body = {0};
        if (p->conflation == POP_YES)
            BUF_PUT_LITERAL(&body, "{\"messages\":[],\"paused\":true,\"conflation\":true}");
        WORKER_COUNT(w, pop_empty, 1);
        request_answer(r, body.n > 0 ? 200 : 204, NULL, (struct slice){0}, &body);
        return true;
    }
    return p->wait && !admission_poll(r);
}

void pop_handle_queue(const struct route_call *c)
{
    struct request *r = c->r;
    struct slice queue = c->names[0];
    struct pop_params p;
    struct err err;
    int status = scope_queue(scope_of(r), "queue", &queue, &err);
    if (status != 0) {
        request_answer_error(r, status, "%s", err.text);
        return;
    }
    if (pop_refused(c->w, r, false, &p))
        return;
    struct pop_call *call = pop_call_new(c->w, r, &p, queue, (struct slice){0});
    if (p.autopilot && !slice_is(p.group, QUEUE_MODE_GROUP)) {
        if (p.batch == POP_LEFT_OUT)
            call->batch = 0;
        if (p.partitions == POP_LEFT_OUT) {
            call->lacks_partitions = false;
            call->chose_partitions = call->batch == 1;
            call->partitions = call->chose_partitions ? 1 : 0;
        }
    }
    pop_admit(call, &p);
}

void pop_handle_partition(const struct route_call *c)
{
    struct request *r = c->r;
    struct slice queue = c->names[0];
    struct slice partition = c->names[1];
    struct pop_params p;
    struct err err;
    int status = scope_queue(scope_of(r), "queue", &queue, &err);
    if (status == 0)
        status = name_check("partition", partition, &err);
    if (status != 0) {
        request_answer_error(r, status, "%s", err.text);
        return;
    }
    if (pop_refused(c->w, r, false, &p))
        return;
    struct pop_call *call = pop_call_new(c->w, r, &p, queue, partition);
    call->pinned = true;
    bool jobs = slice_is(partition, DEFAULT_PARTITION) &&
                queue_list_spread(c->w->spread_queues, queue) == SPREAD_JOBS;
    if (p.partitions > 1 && !jobs)
        input_warn("partitions has no effect on a pop of one partition");
    pop_admit(call, &p);
}

void pop_handle_discovery(const struct route_call *c)
{
    struct request *r = c->r;
    struct pop_params p;
    if (pop_refused(c->w, r, true, &p))
        return;
    struct err err;
    int status = p.namespace.n == 0 ? 0 : name_check("namespace", p.namespace, &err);
    if (status == 0 && p.task.n > 0)
        status = name_check("task", p.task, &err);
    if (status != 0) {
        request_answer_error(r, status, "%s", err.text);
        return;
    }
    struct pop_call *call = pop_call_new(c->w, r, &p, (struct slice){0}, (struct slice){0});
    call->discovery = true;
    pop_admit(call, &p);
}
