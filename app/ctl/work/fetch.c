/* Searches, long polls, and the end of --until-empty. */
#include "ctl/work/fetch.h"

#include "base/exit_code.h"
#include "ctl/work/deadline.h"
#include "ctl/work/isolation.h"
#include "ctl/work/printer.h"
#include "ctl/work/report.h"
#include "ctl/work/stop.h"

enum {
    /* A stopping worker lets its polls end. If it hung up, a message that is already on its way
     * would stay leased, and that expiry would count towards maxDeliveries. */
    POLL_MS = 2000,
    /* With several queues, a poll keeps its slot from the others. It is also the least time between
     * empty polls, which end at once during pop maintenance. */
    SHORT_POLL_MS = 1000,
    SEARCH_AGAIN_MS = 250,
};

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

/* The probes of a slowed queue may be slow to fail, so they get only its share of the slots. */
static bool fetch_may_ask(struct dispatch *dispatch, const struct source *source)
{
    if (!consumer_is_due(&dispatch->consumer, source->pace.due_ms) ||
        isolation_blocks(dispatch, source))
        return false;
    if (!source->pace.slowed)
        return true;
    size_t probes = 0, polls = source->poll_due_ms == NEVER;
    for (const struct task *task = TAILQ_FIRST(&dispatch->held); task != NULL;
         task = TAILQ_NEXT(task, held))
        probes +=
            task->source == source && task->running && task->number > source->pace.slowed_after;
    return source->reserved == polls &&
           (probes == 0 || probes < dispatch->slot_count / dispatch->source_count);
}

/* Moves the search on to a queue that may be asked. False if none is left. */
static bool fetch_advance(struct dispatch *dispatch, struct search *search)
{
    for (; search->source < dispatch->sources + dispatch->source_count; search->source++) {
        if (fetch_may_ask(dispatch, search->source)) {
            search->slots = fetch_room(
                dispatch, search->source->pace.slowed && search->slots > 0 ? 1 : search->slots);
            return true;
        }
        search->final = false;
    }
    return false;
}

/* While no job can start, --until-empty only looks whether one is ready. */
static void fetch_ask(struct dispatch *dispatch, struct search search)
{
    if (search.slots == 0 || (dispatch->reach.blocked && !search.final))
        return;
    dispatch->searching |= search.separate;
    if (dispatch->reach.blocked)
        consumer_read_depth(&dispatch->consumer, search);
    else
        consumer_pop(&dispatch->consumer, search, 0);
}

/* Whether --until-empty ends if a search finds nothing now. */
static bool fetch_may_end(struct dispatch *dispatch)
{
    if (!dispatch->until_empty || !TAILQ_EMPTY(&dispatch->held) ||
        dispatch->consumer.reserved > 0 ||
        (dispatch->reach.blocked && dispatch->reach.failed_ms == 0))
        return false;
    for (size_t i = 0; i < dispatch->source_count; i++)
        if (!consumer_is_due(&dispatch->consumer, dispatch->sources[i].returned_ms) &&
            !pace_has_given_up(&dispatch->sources[i].pace, clock_mono_ms()))
            return false;
    return true;
}

static void fetch_end(struct dispatch *dispatch)
{
    bool left = false;
    for (size_t i = 0; i < dispatch->source_count; i++)
        left |= pace_is_in_outage(&dispatch->sources[i].pace);
    if (left)
        report_note(
            "the handler is still unavailable; jobs that it did not answer wait in the queue");
    dispatch->emptied = true;
    stop_with_failure(left ? CTL_FAILED : CTL_OK);
}

static void fetch_rest(struct dispatch *dispatch)
{
    dispatch->dry = true;
    dispatch->search_due_ms =
        clock_mono_ms() + (dispatch->reach.blocked ? POLL_MS : SEARCH_AGAIN_MS);
}

/* A poll asks for one job, so that minPopWaitTime does not make it wait for more. */
static void fetch_poll(struct dispatch *dispatch)
{
    for (size_t i = 0; i < dispatch->source_count; i++) {
        struct source *source = &dispatch->sources[i];
        if (!consumer_is_due(&dispatch->consumer, source->poll_due_ms) ||
            !fetch_may_ask(dispatch, source))
            continue;
        source->poll_due_ms = NEVER;
        consumer_pop(&dispatch->consumer, (struct search){.source = source, .slots = 1},
                     dispatch->source_count > 1 ? SHORT_POLL_MS : POLL_MS);
    }
}

void fetch_start(struct dispatch *dispatch)
{
    struct consumer *consumer = &dispatch->consumer;
    size_t room = fetch_room(dispatch, SIZE_MAX);
    if (room == 0 || dispatch->searching)
        return;
    bool can_poll = !dispatch->until_empty && !dispatch->reach.blocked &&
                    room + consumer->busy[CALL_POLL] >= dispatch->source_count;
    bool poll_suffices = dispatch->source_count == 1 && !source_allows_batches(dispatch->sources);
    if (can_poll && (dispatch->dry || poll_suffices)) {
        fetch_poll(dispatch);
        return;
    }
    struct search search = {.source = dispatch->sources,
                            .slots = room,
                            .separate = true,
                            .final = fetch_may_end(dispatch)};
    if ((!dispatch->dry || consumer_is_due(consumer, dispatch->search_due_ms)) &&
        fetch_advance(dispatch, &search))
        fetch_ask(dispatch, search);
}

struct search fetch_with_ack(struct dispatch *dispatch, const char *group, size_t most)
{
    struct search search = {.source = dispatch->sources, .slots = most};
    if (dispatch->reach.blocked || !fetch_advance(dispatch, &search) ||
        strcmp(group, search.source->group) != 0)
        search = (struct search){0};
    if (search.slots == 0)
        dispatch->dry = false; /* the freed slots begin with a search, which keeps the priorities */
    if (dispatch->dry && dispatch->caught_up &&
        (dispatch->source_count == 1 ||
         dispatch->consumer.busy[CALL_POLL] == dispatch->source_count))
        search.slots = 0; /* a poll gets the next job, and waiting costs the database nothing */
    return search;
}

static void fetch_continue(struct dispatch *dispatch, struct search search)
{
    if (fetch_advance(dispatch, &search)) {
        fetch_ask(dispatch, search);
        return;
    }
    fetch_rest(dispatch);
    if (search.final)
        fetch_end(dispatch);
}

/* Ready jobs keep --until-empty waiting, unless their queue or group is paused. */
static void fetch_read_backlog(struct dispatch *dispatch, const struct call *call)
{
    struct search search = call->search;
    struct json_value answer = call->client.answer;
    if (call->kind == CALL_GROUPS) {
        search.final = answer_is_true(answer_first(answer, ""), "paused");
    } else if (answer_int(answer, "ready") > 0 && !search.source->paused) {
        dispatch->searching = true;
        consumer_read_groups(&dispatch->consumer, search);
        return;
    }
    search.source++;
    fetch_rest(dispatch);
    fetch_continue(dispatch, search);
}

static void fetch_fail(struct dispatch *dispatch, const struct call *call)
{
    dispatch->dry = false;
    if (call->result == CONSUMER_REFUSED && stop_exit_code() == CTL_OK) {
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
    dispatch->fetch_pause_ms = 0;
    task_read_pop(found, search.source, answer, call->lease_s);
    if (!TAILQ_EMPTY(found)) {
        /* A short answer proves nothing, because a retry may come alone. */
        dispatch->caught_up = call->client.drained;
        dispatch->dry = dispatch->caught_up && (dispatch->dry || dispatch->source_count == 1);
    } else if (call->kind == CALL_POLL) {
        search.source->poll_due_ms = call->start_ms + SHORT_POLL_MS;
    } else if (search.final && search.source->rate_limited) {
        dispatch->searching = true;
        consumer_read_depth(&dispatch->consumer, search);
    } else {
        search.source++;
        fetch_continue(dispatch, search);
    }
}

void fetch_receive(struct dispatch *dispatch, const struct call *call, struct tasks *found)
{
    struct search search = call->search;
    struct json_value answer = call->client.answer;
    if (search.separate)
        dispatch->searching = false;
    if (call->kind == CALL_POLL)
        search.source->poll_due_ms = 0;
    if (call->kind == CALL_ACK) {
        /* A broker of 0.4.0 ignores `next`. If it failed, a pop of its own meets the same error. */
        answer = answer_get(answer, "next");
        if (answer.type != JSON_ABSENT && !answer_has(answer, "error"))
            fetch_read_pop(dispatch, call, answer, found);
        else
            fetch_continue(dispatch, search);
    } else if (call->result != CONSUMER_DONE &&
               !(call->kind == CALL_DEPTH && call->client.exit_code == CTL_NOT_FOUND)) {
        fetch_fail(dispatch, call);
    } else if (call->kind == CALL_DEPTH || call->kind == CALL_GROUPS) {
        fetch_read_backlog(dispatch, call);
    } else {
        fetch_read_pop(dispatch, call, answer, found);
    }
}
