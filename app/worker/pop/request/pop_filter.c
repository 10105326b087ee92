/* Alternates between the wait and a pop, until the pop has messages or the wait is over. */
#include "worker/pop/request/pop_filter.h"

#include "base/logger.h"
#include "pg/sqlstate.h"
#include "worker/admission/admission.h"
#include "worker/core/queue_list.h"
#include "worker/pop/request/pop_call.h"
#include "worker/pop/request/pop_params.h"
#include "worker/pop/request/pop_request.h"
#include "worker/wait/filter_wait.h"

enum { MOST_RESTARTS = 3 }; /* after the group was deleted, or became filtered */

/* In the request's arena. */
struct pop_filter {
    struct pop_caller caller;
    struct pop_caller *outer;
    struct pop_params asked; /* with entries of its own */
    struct filter_start start;
    struct filter_wait wait;
    struct pg_call lane; /* never runs; the wait takes its settings */
    uint64_t started_ms;
    unsigned restarts;
};

bool pop_filter_applies(const struct worker *w, const struct pop_params *params)
{
    bool applies = params->has_where;
    for (size_t i = 0; i < params->count && !applies; i++)
        applies = queue_list_has_group(w->filtered_groups, params->queues[i].queue,
                                       params->queues[i].group);
    return applies;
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
    result.filtered = filter->asked.kind != POP_OF_LIST && filter->wait.entries->is_filtered;
    request_unpark(filter->wait.r);
    if (result.outcome == POP_MOVED) {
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
    struct pop_params params = filter->asked;
    int64_t left_ms = params.timeout - (int64_t)(loop_now_ms(wait->w->loop) - filter->started_ms);
    params.timeout = left_ms > 0 ? left_ms : 0;
    params.wait &= left_ms > 0; /* the ready board may not know of the newest copies yet */
    params.has_looked = true;
    for (size_t i = 0; i < params.count; i++) {
        const struct filter_entry *entry = &wait->entries[i];
        params.queues[i].queue = entry->is_filtered ? entry->hidden : entry->queue;
    }
    request_on_leave(wait->r, NULL);
    pop_call_start(wait->w, wait->r, &params, &filter->caller);
}

/* A poll takes the first match that comes. Any other pop waits for a full batch. */
static int32_t filter_want(const struct pop_params *params, int64_t batch)
{
    return params->wait ? 1 : batch == POP_LEFT_OUT ? POP_DEFAULT_BATCH : (int32_t)batch;
}

static void filter_copy_entries(struct pop_filter *filter, const struct pop_params *params)
{
    struct arena *arena = request_arena(filter->wait.r);
    struct pop_queue_params *queues = arena_zarray(arena, params->count, sizeof *queues);
    struct filter_entry *entries = arena_zarray(arena, params->count, sizeof *entries);
    for (size_t i = 0; i < params->count; i++) {
        queues[i] = params->queues[i];
        entries[i].queue = arena_copy(arena, queues[i].queue);
        entries[i].group = queues[i].group = arena_copy(arena, queues[i].group);
        entries[i].want = filter_want(params, queues[i].batch);
    }
    filter->asked.queues = queues;
    filter->wait.entries = entries;
    filter->asked.count = filter->wait.count = params->count;
}

static void filter_begin(struct worker *w, struct request *client, const struct pop_params *params,
                         struct pop_caller *caller)
{
    struct pop_filter *filter = arena_alloc(request_arena(client), sizeof *filter);
    *filter = (struct pop_filter){
        .caller = {.message = filter_message, .done = filter_popped},
        .outer = caller,
        .asked = pop_params_for_answer(client, params),
        .start = {.condition = params->where,
                  .mode = params->mode,
                  .conflates = params->conflation == POP_YES},
        .wait = {.w = w,
                 .r = client,
                 .namespace = params->namespace,
                 .task = params->task,
                 .start = params->has_where ? &filter->start : NULL,
                 .partition = params->partition,
                 /* Such a poll outlasts the wait anyway, and a copy wakes it. */
                 .only_finds = params->wait && params->timeout >= FILTER_PATIENCE_MS,
                 .done = filter_waited},
        .started_ms = loop_now_ms(w->loop)};
    filter->start.from = filter->asked.from;
    filter_copy_entries(filter, params);
    request_unpark(client);
    filter_look(filter);
}

void pop_filter_start(struct worker *w, struct request *client, const struct pop_params *params,
                      struct pop_caller *caller)
{
    if (pop_filter_applies(w, params))
        filter_begin(w, client, params, caller);
    else
        pop_call_start(w, client, params, caller);
}

void pop_filter_repeat(struct worker *w, struct request *client, const struct pop_params *params,
                       const struct pop_result *moved, struct pop_caller *caller)
{
    struct arena scratch = {0};
    struct pop_params again = *params;
    pop_request_recall(moved->request, &scratch, &again);
    filter_begin(w, client, &again, caller);
    arena_free(&scratch);
}
