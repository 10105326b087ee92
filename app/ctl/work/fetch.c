/* Searches, long polls, and the end of --until-empty. */
#include "ctl/work/fetch.h"

#include "base/exit_code.h"
#include "ctl/work/deadline.h"
#include "ctl/work/printer.h"
#include "ctl/work/report.h"
#include "ctl/work/stop.h"

enum {
    /* A worker lets its polls end, also to stop or to change their list. If it hung up, a message
     * that is on its way would stay leased, and that expiry would count towards maxDeliveries. */
    POLL_MS = 2000,
    /* With several lists, a poll keeps its slot from the others. It is also the least time between
     * empty polls, which end at once during pop maintenance. */
    SHORT_POLL_MS = 1000,
    SEARCH_AGAIN_MS = 250,
    LIST_AGAIN_MS = 10000, /* after a host has refused a list */
};

static struct decision fetch_decide(struct dispatch *dispatch, enum event_kind kind,
                                    struct source *source)
{
    return dispatch_decide(dispatch, (struct event){.kind = kind, .source = source});
}

/* How many further jobs may be fetched now, up to `most`. */
static size_t fetch_room(struct dispatch *dispatch, size_t most)
{
    struct consumer *consumer = &dispatch->consumer;
    size_t taken = dispatch->occupied + consumer->reserved;
    if (taken >= dispatch->slot_count || stop_reached(STOP_DRAIN) ||
        !consumer_is_due(consumer, dispatch->fetch_due_ms) ||
        !consumer_is_due(consumer, printer_is_behind() ? clock_mono_ms() + SEARCH_AGAIN_MS : 0))
        return 0;
    size_t room = dispatch->slot_count - taken;
    return room < most ? room : most;
}

static size_t fetch_batch(struct dispatch *dispatch, size_t most)
{
    return fetch_room(dispatch, most < dispatch->batch_max ? most : dispatch->batch_max);
}

/* An answer comes from one queue. If the jobs are spread over many, a request that reserved all
 * free slots would keep other requests from filling them. */
static void fetch_learn_batch(struct dispatch *dispatch, const struct search *search,
                              const struct tasks *found)
{
    size_t count = 0;
    for (const struct task *task = TAILQ_FIRST(found); task != NULL; task = TAILQ_NEXT(task, step))
        count++;
    if (search->slots > 1)
        dispatch->batch_max =
            search->entry_count > 1 && count < search->slots ? 2 * count : SIZE_MAX;
}

static bool fetch_tries_lists(const struct dispatch *dispatch)
{
    return clock_mono_ms() >= dispatch->lists_due_ms;
}

static size_t fetch_count_lists(const struct dispatch *dispatch, bool lists)
{
    return lists ? 1 : dispatch->source_count;
}

/* Fills the search with its next list, without the queues that must pause. */
static void fetch_list(struct dispatch *dispatch, struct search *search)
{
    size_t end = search->lists ? dispatch->source_count : search->next + 1;
    search->entries = dispatch->entries;
    search->entry_count = 0;
    search->whole = fetch_count_lists(dispatch, search->lists) == 1;
    for (; search->next < end && search->next < dispatch->source_count; search->next++) {
        struct source *source = &dispatch->sources[search->next];
        if (fetch_decide(dispatch, EVENT_FETCH, source).action != ACTION_GO) {
            search->final = false;
            search->partial = true;
            continue;
        }
        dispatch->entries[search->entry_count++] = (struct entry){
            .source = source,
            .lease_s = source->lease_s,
            .batches = source_allows_batches(source) && !source->pace.slowed,
        };
    }
}

static bool search_takes_batches(const struct search *search)
{
    for (size_t i = 0; i < search->entry_count; i++)
        if (search->entries[i].batches)
            return true;
    return false;
}

/* Moves the search on to a list with a queue that may be asked. False if none is left. */
static bool fetch_advance(struct dispatch *dispatch, struct search *search)
{
    do
        fetch_list(dispatch, search);
    while (search->entry_count == 0 && search->next < dispatch->source_count);
    return search->entry_count > 0;
}

static void fetch_rest(struct dispatch *dispatch)
{
    dispatch->dry = true;
    dispatch->search_due_ms =
        clock_mono_ms() + (dispatch->reach.blocked ? POLL_MS : SEARCH_AGAIN_MS);
    (void)consumer_is_due(&dispatch->consumer, dispatch->search_due_ms);
}

/* Whether --until-empty ends if a search finds nothing now. */
static bool fetch_may_end(struct dispatch *dispatch)
{
    if (!dispatch->until_empty || !TAILQ_EMPTY(&dispatch->policy.held) ||
        dispatch->consumer.reserved > 0 ||
        (dispatch->reach.blocked && dispatch->reach.failed_ms == 0))
        return false;
    for (size_t i = 0; i < dispatch->source_count; i++)
        if (fetch_decide(dispatch, EVENT_EMPTY, &dispatch->sources[i]).action == ACTION_WAIT)
            return false;
    return true;
}

static void fetch_end(struct dispatch *dispatch)
{
    bool left = false;
    for (size_t i = 0; i < dispatch->source_count; i++)
        left |= fetch_decide(dispatch, EVENT_EMPTY, &dispatch->sources[i]).action == ACTION_GIVE_UP;
    if (left)
        report_note(
            "the handler is still unavailable; jobs that it did not answer wait in the queue");
    dispatch->emptied = true;
    stop_with_failure(left ? CTL_FAILED : CTL_OK);
}

/* The last step of --until-empty. It reads the depth of each queue, from this one on. */
static void fetch_check_backlog(struct dispatch *dispatch, struct search search,
                                struct source *from)
{
    if (from == dispatch->sources + dispatch->source_count) {
        fetch_end(dispatch);
        return;
    }
    search.entry_count = 0;
    search.source = from;
    dispatch->searching = true;
    consumer_read_depth(&dispatch->consumer, search);
}

/* Whether no pop has shown that the queue has no ready job. */
static bool search_may_miss_jobs(const struct search *search)
{
    return search->source->rate_limited || search->unpopped;
}

/* A gateway may forbid the route, which is otherwise needed only for flows. */
static bool fetch_can_skip_depth(const struct call *call)
{
    return call->kind == CALL_DEPTH &&
           (call->client.exit_code == CTL_NOT_FOUND ||
            (call->result == CONSUMER_REFUSED && !search_may_miss_jobs(&call->search)));
}

/* Jobs that are ready or about to be released keep --until-empty waiting, unless their queue or
 * group is paused. */
static void fetch_read_backlog(struct dispatch *dispatch, const struct call *call)
{
    struct search search = call->search;
    struct json_value answer = call->client.answer;
    fetch_rest(dispatch);
    if (answer_is_true(answer, "releasing"))
        return;
    if (call->result != CONSUMER_DONE && call->client.exit_code != CTL_NOT_FOUND)
        report_note("cannot tell whether %s has held jobs: %s", search.source->name,
                    call->client.error.text);
    if (call->kind == CALL_DEPTH && answer_int(answer, "ready") > 0 &&
        search_may_miss_jobs(&search) && !search.source->paused) {
        dispatch->searching = true;
        consumer_read_groups(&dispatch->consumer, search);
    } else if (call->kind == CALL_DEPTH || answer_is_true(answer_first(answer, ""), "paused")) {
        fetch_check_backlog(dispatch, search, search.source + 1);
    }
}

/* Asks the next list. While no job can start, --until-empty only looks whether one is ready. */
static void fetch_continue(struct dispatch *dispatch, struct search search)
{
    search.slots = fetch_batch(dispatch, search.slots);
    search.unpopped = dispatch->reach.blocked;
    if (search.slots == 0 || (search.unpopped && !search.final))
        return;
    if (!search.unpopped && fetch_advance(dispatch, &search)) {
        dispatch->searching |= search.separate;
        consumer_pop(&dispatch->consumer, search, 0);
        return;
    }
    fetch_rest(dispatch);
    if (search.final)
        fetch_check_backlog(dispatch, search, dispatch->sources);
}

/* Polls each list in which a queue has no poll. A poll asks for one job, so that minPopWaitTime
 * does not make it wait for more. It is short if a queue that it leaves out may need its slot. */
static void fetch_poll(struct dispatch *dispatch, bool lists)
{
    struct search search = {.lists = lists, .slots = 1};
    while (search.next < dispatch->source_count && fetch_room(dispatch, 1) > 0) {
        bool needed = false;
        search.partial = false;
        fetch_list(dispatch, &search);
        for (size_t i = 0; i < search.entry_count; i++) {
            const struct source *source = search.entries[i].source;
            needed |=
                source->polls == 0 && consumer_is_due(&dispatch->consumer, source->poll_due_ms);
        }
        int wait_ms = search.whole ? POLL_MS : SHORT_POLL_MS;
        if (needed)
            consumer_pop(&dispatch->consumer, search, search.partial ? SEARCH_AGAIN_MS : wait_ms);
    }
}

void fetch_start(struct dispatch *dispatch)
{
    struct consumer *consumer = &dispatch->consumer;
    struct search search = {.lists = fetch_tries_lists(dispatch),
                            .slots = fetch_room(dispatch, SIZE_MAX),
                            .separate = true};
    if (search.slots == 0 || dispatch->searching)
        return;
    struct search first = search;
    fetch_list(dispatch, &first);
    bool can_poll =
        !dispatch->until_empty && !dispatch->reach.blocked &&
        search.slots + consumer->busy[CALL_POLL] >= fetch_count_lists(dispatch, search.lists);
    bool poll_suffices = first.whole && first.entry_count > 0 && !search_takes_batches(&first);
    search.final = fetch_may_end(dispatch);
    if (!can_poll || !(dispatch->dry || poll_suffices)) {
        if (dispatch->dry && !consumer_is_due(consumer, dispatch->search_due_ms))
            return;
        fetch_continue(dispatch, search);
    }
    if (can_poll && !dispatch->searching)
        fetch_poll(dispatch, search.lists);
}

struct search fetch_with_ack(struct dispatch *dispatch, const char *group, size_t most)
{
    struct search search = {.lists = dispatch->lists_work, .slots = fetch_batch(dispatch, most)};
    if (dispatch->dry && !dispatch->until_empty &&
        (dispatch->source_count == 1 ||
         dispatch->consumer.busy[CALL_POLL] >= fetch_count_lists(dispatch, search.lists)))
        return (struct search){0}; /* a poll gets the next job, which costs the database least */
    dispatch->dry = false;         /* the freed slots begin with a search, which keeps the order */
    if (search.slots == 0 || dispatch->reach.blocked || !fetch_advance(dispatch, &search) ||
        (!search.lists && strcmp(group, search.entries->source->group) != 0))
        return (struct search){0};
    return search;
}

/* A gateway may forbid the route for lists, and a list may be too long. If the cause is a queue,
 * its own pop meets the same refusal. */
static void fetch_give_up_lists(struct dispatch *dispatch)
{
    dispatch->lists_work = false;
    dispatch->lists_due_ms = clock_mono_ms() + LIST_AGAIN_MS;
}

static void fetch_fail(struct dispatch *dispatch, const struct call *call)
{
    dispatch->dry = false;
    if (call->result == CONSUMER_REFUSED && call->search.lists && call->search.entry_count > 0) {
        fetch_give_up_lists(dispatch);
    } else if (call->result == CONSUMER_REFUSED && stop_exit_code() == CTL_OK) {
        stop_with_failure(call->client.exit_code);
        report_note("%s", call->client.error.text);
    } else if (call->start_ms >= dispatch->fetch_due_ms) {
        dispatch->fetch_pause_ms = outage_next_pause_ms(dispatch->fetch_pause_ms);
        dispatch->fetch_due_ms = clock_mono_ms() + (uint64_t)dispatch->fetch_pause_ms;
        for (size_t i = 0; i < dispatch->source_count; i++)
            source_ask_again(&dispatch->sources[i], dispatch->fetch_due_ms);
    }
}

static void fetch_read_pop(struct dispatch *dispatch, const struct call *call,
                           struct json_value answer, struct tasks *found)
{
    struct search search = call->search;
    const struct entry *entry = search_find_entry(&search, answer);
    dispatch->fetch_pause_ms = 0;
    dispatch->lists_work |= search.lists && fetch_tries_lists(dispatch);
    if (entry != NULL) {
        task_read_pop(found, entry->source, answer, entry->lease_s);
    } else if (answer_first(answer, "messages").type != JSON_ABSENT) {
        stop_with_failure(CTL_FAILED);
        report_note("the broker sent jobs of a queue that the runner did not ask for; they return "
                    "when their lease ends");
        return;
    }
    if (!TAILQ_EMPTY(found)) {
        fetch_learn_batch(dispatch, &search, found);
        /* A short answer proves nothing, because a retry may come alone. */
        dispatch->dry = call->client.drained && (dispatch->dry || search.whole);
    } else if (call->kind == CALL_POLL) {
        dispatch->dry |= search.whole;
        for (size_t i = 0; i < search.entry_count; i++)
            search.entries[i].source->poll_due_ms =
                call->start_ms + (search.partial ? SEARCH_AGAIN_MS : SHORT_POLL_MS);
    } else {
        fetch_continue(dispatch, search);
    }
}

void fetch_receive(struct dispatch *dispatch, const struct call *call, struct tasks *found)
{
    struct json_value answer = call->client.answer;
    if (call->search.separate)
        dispatch->searching = false;
    if (call->kind == CALL_ACK) {
        /* If `next` failed, a pop of its own meets the same error. */
        answer = answer_get(answer, "next");
        if (answer.type != JSON_ABSENT && !answer_has(answer, "error"))
            fetch_read_pop(dispatch, call, answer, found);
        else if (call->search.lists && answer_int(answer, "status") == 400)
            fetch_give_up_lists(dispatch);
    } else if (call->result != CONSUMER_DONE && !fetch_can_skip_depth(call)) {
        fetch_fail(dispatch, call);
    } else if (call->kind == CALL_DEPTH || call->kind == CALL_GROUPS) {
        fetch_read_backlog(dispatch, call);
    } else {
        fetch_read_pop(dispatch, call, answer, found);
    }
}
