/* Alternates between the wait and a pop, until the pop has messages or the wait is over. */
#include "worker/pop/request/pop_filter.h"

#include "base/logger.h"
#include "pg/sqlstate.h"
#include "worker/admission/admission.h"
#include "worker/core/queue_list.h"
#include "worker/pop/request/pop_call.h"
#include "worker/pop/request/pop_request.h"
#include "worker/wait/filter_wait.h"

enum { MOST_RESTARTS = 3 }; /* after the group was deleted, or became filtered */

/* In the request's arena. */
struct pop_filter {
    struct pop_caller caller;
    struct pop_caller *outer;
    struct pop_params asked;
    struct pop_queue_params entry; /* of `asked` */
    struct filter_start start;
    struct filter_wait wait;
    struct pg_call lane; /* never runs; the wait takes its settings */
    uint64_t started_ms;
    unsigned restarts;
};

bool pop_filter_applies(const struct worker *w, const struct pop_params *params)
{
    if (params->kind != POP_OF_QUEUE && params->kind != POP_OF_PARTITION)
        return false;
    return params->has_where ||
           queue_list_has_group(w->filtered_groups, params->queues->queue, params->queues->group);
}

static void filter_message(struct pop_caller *caller, const struct pop_message *message)
{
    struct pop_caller *outer = TABLE_OWNER(caller, struct pop_filter, caller)->outer;
    outer->message(outer, message);
}

static void filter_look(struct pop_filter *filter)
{
    admission_call_init(filter->wait.r, &filter->lane);
    filter_wait_run(&filter->wait, &filter->lane);
}

static void filter_popped(struct pop_caller *caller, const struct pop_result *popped)
{
    struct pop_filter *filter = TABLE_OWNER(caller, struct pop_filter, caller);
    struct pop_result result = *popped;
    result.filtered = filter->wait.hidden.n > 0;
    request_unpark(filter->wait.r);
    if (result.outcome == (result.filtered ? POP_NO_QUEUE : POP_FILTERED)) {
        if (filter->restarts++ < MOST_RESTARTS) {
            filter_look(filter);
            return;
        }
        result.outcome = POP_UNAVAILABLE;
    }
    if (result.outcome != POP_EMPTY || !filter_wait_resume(&filter->wait))
        filter->outer->done(filter->outer, &result);
}

static void filter_fail(struct pop_filter *filter, const struct pg_outcome *failure)
{
    struct pop_result result = {.outcome = POP_UNAVAILABLE, .error = failure->text};
    if (failure->status == PG_REFUSED && strcmp(failure->sqlstate, SQLSTATE_SCOPE_DENIED) == 0) {
        result.outcome = POP_DENIED;
    } else if (failure->status == PG_REFUSED) {
        result.code = admin_refusal_code(failure->sqlstate);
        if (result.code != NULL)
            result.outcome = POP_REFUSED;
        else
            logger_warn("pop", "cannot open a filtered group: %s", failure->text);
    }
    filter->outer->done(filter->outer, &result);
}

static void filter_waited(struct filter_wait *wait, const struct pg_outcome *failure)
{
    struct pop_filter *filter = TABLE_OWNER(wait, struct pop_filter, wait);
    if (failure != NULL) {
        filter_fail(filter, failure);
        return;
    }
    if (admission_client_left(wait->r)) {
        filter->outer->done(filter->outer, &(struct pop_result){.outcome = POP_UNAVAILABLE});
        return;
    }
    struct pop_queue_params entry = filter->entry;
    struct pop_params params = filter->asked;
    int64_t left_ms = params.timeout - (int64_t)(loop_now_ms(wait->w->loop) - filter->started_ms);
    params.queues = &entry;
    params.timeout = left_ms > 0 ? left_ms : 0;
    params.wait &= left_ms > 0; /* the ready board may not know of the newest copies yet */
    if (wait->hidden.n > 0) {
        entry.queue = wait->hidden;
        params.must_exist = true;
    }
    request_on_leave(wait->r, NULL);
    pop_call_start(wait->w, wait->r, &params, &filter->caller);
}

/* A poll takes the first match that comes. Any other pop waits for a full batch. */
static int32_t filter_want(const struct pop_params *params)
{
    int64_t batch = params->queues->batch;
    return params->wait ? 1 : batch == POP_LEFT_OUT ? POP_DEFAULT_BATCH : (int32_t)batch;
}

void pop_filter_start(struct worker *w, struct request *client, const struct pop_params *params,
                      struct pop_caller *caller)
{
    struct pop_filter *filter = arena_alloc(request_arena(client), sizeof *filter);
    *filter = (struct pop_filter){
        .caller = {.message = filter_message, .done = filter_popped},
        .outer = caller,
        .asked = *params,
        .entry = *params->queues,
        .start = {.condition = params->where,
                  .mode = params->mode,
                  .from = params->from,
                  .conflates = params->conflation == POP_YES},
        .wait = {.w = w,
                 .r = client,
                 .queue = params->queues->queue,
                 .group = params->queues->group,
                 .start = params->has_where ? &filter->start : NULL,
                 .want = filter_want(params),
                 .partition = params->partition,
                 /* Such a poll outlasts the wait anyway, and a copy wakes it. */
                 .only_finds = params->wait && params->timeout >= FILTER_PATIENCE_MS,
                 .done = filter_waited},
        .started_ms = loop_now_ms(w->loop)};
    request_unpark(client);
    filter_look(filter);
}
