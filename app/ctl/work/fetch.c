/* Searches, long polls, and the end of --until-empty. */
#include "ctl/work/fetch.h"

#include "base/exit_code.h"
#include "ctl/work/deadline.h"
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
    if (taken >= dispatch->slot_count || stop_reached(STOP_DRAIN) || dispatch->pace.unreachable ||
        !consumer_is_due(consumer, dispatch->pace.due_ms) ||
        !consumer_is_due(consumer, dispatch->fetch_due_ms) ||
        !consumer_is_due(consumer, printer_is_behind() ? clock_mono_ms() + SEARCH_AGAIN_MS : 0))
        return 0;
    size_t room = dispatch->pace.slowed ? consumer->reserved == consumer->busy[CALL_POLL]
                                        : dispatch->slot_count - taken;
    return room < most ? room : most;
}

/* False until each queue has been asked once. */
static bool fetch_read_options(struct dispatch *dispatch)
{
    bool asked = true;
    for (size_t i = 0; i < dispatch->source_count; i++) {
        struct source *source = &dispatch->sources[i];
        if (consumer_is_due(&dispatch->consumer, source->read_due_ms) &&
            consumer_has_room(&dispatch->consumer, CALL_OPTIONS)) {
            source->read_due_ms = NEVER;
            consumer_read_options(&dispatch->consumer, source);
        }
        asked &= source->asked;
    }
    return asked;
}

/* A poll asks for one job, so that minPopWaitTime does not make it wait for more. */
static void fetch_poll(struct dispatch *dispatch)
{
    for (size_t i = 0; i < dispatch->source_count; i++) {
        struct source *source = &dispatch->sources[i];
        if (!consumer_is_due(&dispatch->consumer, source->poll_due_ms))
            continue;
        source->poll_due_ms = NEVER;
        consumer_pop(&dispatch->consumer, (struct search){.source = source, .slots = 1},
                     dispatch->source_count > 1 ? SHORT_POLL_MS : POLL_MS);
    }
}

void fetch_start(struct dispatch *dispatch)
{
    struct consumer *consumer = &dispatch->consumer;
    size_t room = fetch_read_options(dispatch) ? fetch_room(dispatch, SIZE_MAX) : 0;
    if (room == 0 || dispatch->searching)
        return;
    bool can_poll =
        !dispatch->until_empty && room + consumer->busy[CALL_POLL] >= dispatch->source_count;
    bool poll_suffices = dispatch->source_count == 1 && !source_allows_batches(dispatch->sources);
    if (can_poll && (dispatch->dry || poll_suffices)) {
        fetch_poll(dispatch);
        return;
    }
    bool final = dispatch->until_empty && TAILQ_EMPTY(&dispatch->held) && consumer->reserved == 0 &&
                 clock_mono_ms() >= dispatch->pace.returned_ms;
    if (!dispatch->dry || consumer_is_due(consumer, dispatch->search_due_ms)) {
        dispatch->searching = true;
        consumer_pop(
            consumer,
            (struct search){
                .source = dispatch->sources, .slots = room, .separate = true, .final = final},
            0);
    }
}

struct search fetch_with_ack(struct dispatch *dispatch, size_t most)
{
    struct search search = {.source = dispatch->sources, .slots = fetch_room(dispatch, most)};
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
    if (search.source == dispatch->sources + dispatch->source_count) {
        dispatch->dry = true;
        dispatch->search_due_ms = clock_mono_ms() + SEARCH_AGAIN_MS;
        if (search.final) {
            dispatch->emptied = true;
            bool left = pace_is_in_outage(&dispatch->pace);
            if (left)
                report_note("the handler is still unavailable; jobs that it did not answer wait in "
                            "the queue");
            stop_with_failure(left ? CTL_FAILED : CTL_OK);
        }
        return;
    }
    search.slots = fetch_room(dispatch, search.slots);
    if (search.slots > 0) {
        dispatch->searching |= search.separate;
        consumer_pop(&dispatch->consumer, search, 0);
    }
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
        /* A short answer proves nothing, because a retry comes alone. */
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
    } else if (call->result != CONSUMER_DONE) {
        fetch_fail(dispatch, call);
    } else if (call->kind == CALL_DEPTH) {
        search.final = answer_int(answer, "ready") == 0;
        search.source++;
        fetch_continue(dispatch, search);
    } else {
        fetch_read_pop(dispatch, call, answer, found);
    }
}
