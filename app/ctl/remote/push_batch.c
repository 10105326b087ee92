/* A request that is refused with 4xx has stored nothing, so it can be sent again, or split
 * unless it is a whole request of the input. One that loses its kept connection is repeated too,
 * while the queue deduplicates its items' ids. */
#include "ctl/remote/push_batch.h"

#include "base/exit_code.h"
#include "ctl/remote/interrupt.h"
#include "ctl/remote/push_input.h"
#include "ctl/remote/queue_options.h"
#include "ctl/remote/terminal.h"
#include "wire/duration.h"

#include <stdlib.h>

enum { DEFAULT_MAX_WAIT_S = 30 };
enum { REPEAT_TAKES_S = 30 }; /* a broker with its default timeout stores a push no later */

static const char *place_text(struct arena *arena, struct place place)
{
    return place.item == 1 ? answer_format(arena, "%lld", place.line)
                           : answer_format(arena, "%lld (item %lld)", place.line, place.item);
}

static const char *place_options(struct arena *arena, struct place place)
{
    return place.item == 1
               ? answer_format(arena, "--from-line %lld", place.line)
               : answer_format(arena, "--from-line %lld --from-item %lld", place.line, place.item);
}

static bool batch_report_stop(struct push_batch *batch, struct place place, const char *reason)
{
    struct arena *arena = &batch->client->arena;
    terminal_error("line %s: %s", place_text(arena, place), reason);
    return terminal_error("nothing from this %s on was pushed; continue with %s",
                          place.item == 1 ? "line" : "item", place_options(arena, place));
}

/* The same for an item of the batch, which an earlier request may have stored. */
static bool batch_fail(struct push_batch *batch, const struct batch_item *item, const char *reason)
{
    struct arena *arena = &batch->client->arena;
    if (item >= batch->items + batch->in_doubt)
        return batch_report_stop(batch, item->place, reason);
    struct place last = batch->items[batch->in_doubt - 1].place;
    terminal_error("lines %s to %s may or may not be stored: %s", place_text(arena, item->place),
                   place_text(arena, last), reason);
    struct place behind = batch->options->value[OPT_ITEMS]
                              ? (struct place){last.line, last.item + 1}
                              : (struct place){last.line + 1, 1};
    return terminal_error("continue with %s if they are not, or else with %s",
                          place_options(arena, item->place), place_options(arena, behind));
}

/* Until when items that were sent at that time may be sent again. 0 if the broker does not say. */
static uint64_t batch_ask_dedup_end(struct push_batch *batch, uint64_t sent_ms)
{
    struct client *client = batch->client;
    int64_t window_s;
    client_path(client, "resources/queues/:?limit=1", batch->options->queue);
    if (!client_send(client, "GET", SLICE_LITERAL("")))
        terminal_note("queenctl: cannot read the queue's dedup window: %s", client->error.text);
    if (!json_int64(queue_options_get(client->answer, "dedupWindowSeconds"), &window_s) ||
        window_s < REPEAT_TAKES_S)
        return 0;
    return sent_ms + (uint64_t)(window_s - REPEAT_TAKES_S) * DURATION_SECOND_MS;
}

static bool batch_send(struct push_batch *batch, const struct batch_item *items, size_t count)
{
    struct buf body = {0};
    BUF_PUT_LITERAL(&body, "{\"items\":[");
    buf_put(&body, batch->text.p + items[0].start, items[count - 1].end - items[0].start);
    BUF_PUT_LITERAL(&body, "]}");
    struct client *client = batch->client;
    arena_free(&client->arena);
    client_path(client, "push");
    bool sent = client_send(client, "POST", buf_slice(&body));
    buf_free(&body);
    size_t end = (size_t)(items - batch->items) + count;
    if (items < batch->items + batch->in_doubt && sent)
        terminal_note("queenctl: warning: lines %s to %s were sent again after a lost answer; "
                      "their duplicates count as pushed",
                      place_text(&client->arena, items[0].place),
                      place_text(&client->arena, items[count - 1].place));
    bool unexplained = (client_take_doubt(client) || sent) && client->answer.type != JSON_ARRAY;
    if (unexplained && end > batch->in_doubt)
        batch->in_doubt = end;
    return sent;
}

/* Counts the results of the request just sent, and names every item that failed. */
static bool batch_settle(struct push_batch *batch, const struct batch_item *items, size_t count)
{
    struct client *client = batch->client;
    struct arena *arena = &client->arena;
    const char *last = place_text(arena, items[count - 1].place);
    if (!client_may_have_acted(client) || client->answer.type != JSON_ARRAY)
        return batch_fail(batch, items, client->error.text);
    struct json_iter results = json_iterate(client->answer);
    struct json_value result;
    size_t stored = 0;
    for (size_t i = 0; i < count && json_next(&results, &result); i++) {
        struct slice status = slice_of(answer_text(arena, result, "status"));
        bool duplicate = slice_is(status, "duplicate");
        if (duplicate && &items[i] >= batch->items + batch->in_doubt) {
            batch->duplicates++;
            batch->duplicate_copies += items[i].copy;
        } else if (duplicate || slice_is(status, "queued") || slice_is(status, "buffered")) {
            batch->pushed++;
            batch->buffered += slice_is(status, "buffered");
        } else {
            terminal_error("line %s: %s: %s", place_text(arena, items[i].place), status.p,
                           answer_text(arena, result, "error"));
            continue;
        }
        stored++;
        if (batch->wait != NULL)
            push_wait_add(
                batch->wait,
                (struct slice){batch->text.p + items[i].start, items[i].end - items[i].start},
                result);
    }
    terminal_progress("Pushed %lld", batch->pushed);
    return stored == count || terminal_error("stopped after line %s", last);
}

/* Waits after a 429 for as long as the broker asks. False: give up. */
static bool batch_wait(struct push_batch *batch, struct place place, int64_t *waited_s)
{
    struct client *client = batch->client;
    int64_t seconds = client_retry_after_s(client);
    bool by_default = batch->max_wait_s < 0;
    int64_t left_s = (by_default ? DEFAULT_MAX_WAIT_S : batch->max_wait_s) - *waited_s;
    if (by_default && left_s > 0 && seconds > left_s)
        seconds = left_s;
    if (seconds > left_s)
        return false;
    *waited_s += seconds;
    const char *line = place_text(&client->arena, place);
    if (!batch->has_waited)
        terminal_note("queenctl: line %s: %s; waiting until the broker accepts more", line,
                      client->error.text);
    batch->has_waited = true;
    terminal_progress("Pushed %lld, waiting at line %s", batch->pushed, line);
    interrupt_wait(-1, seconds);
    return true;
}

/* A refused request is halved until it fits or the bad item is alone. After a 429 the size grows
 * again, because the room in a queue changes. */
static bool batch_send_all(struct push_batch *batch)
{
    size_t most = batch->count, step = most;
    int64_t waited_s = 0;
    for (size_t first = 0; first < batch->count;) {
        const struct batch_item *items = &batch->items[first];
        if (interrupt_pending())
            return batch_fail(batch, items, "interrupted");
        bool repeats = first < batch->in_doubt;
        uint64_t now = clock_mono_ms();
        if (repeats && now >= batch->repeat_until_ms) {
            batch->client->exit_code = CTL_DEGRADED;
            return batch_fail(batch, items,
                              "the answer was lost, and the queue may not deduplicate a repeat");
        }
        size_t count = step < batch->count - first ? step : batch->count - first;
        long status = batch_send(batch, items, count) ? 0 : batch->client->status;
        if (batch->client->channel.dropped && !repeats) {
            batch->repeat_until_ms = batch_ask_dedup_end(batch, now);
        } else if ((status == 400 || status == 409 || status == 413) && count > 1 &&
                   !batch->whole) {
            step = most = count / 2;
        } else if (status == 413 && count > 1) {
            terminal_error("a list with expectedOffset is never split; to push it in parts, put "
                           "each item on a line of its own");
            return batch_settle(batch, items, count);
        } else if (status == 429 && batch_wait(batch, items->place, &waited_s)) {
            step = batch->whole ? count : (count + 1) / 2;
        } else if (batch_settle(batch, items, count)) {
            first += count;
            step = 2 * step < most ? 2 * step : most;
            waited_s = 0;
        } else {
            return false;
        }
    }
    return true;
}

static bool batch_empty(struct push_batch *batch)
{
    batch->stopped = batch->stopped || !batch_send_all(batch);
    batch->count = batch->in_doubt = 0;
    buf_clear(&batch->text);
    return !batch->stopped;
}

bool push_batch_flush(struct push_batch *batch)
{
    return batch->whole ? !batch->stopped : batch_empty(batch);
}

bool push_batch_begin_whole(struct push_batch *batch)
{
    bool sent = push_batch_flush(batch);
    batch->whole = true;
    return sent;
}

bool push_batch_end_whole(struct push_batch *batch)
{
    bool sent = batch_empty(batch);
    batch->whole = false;
    return sent;
}

bool push_batch_add(struct push_batch *batch, struct slice item, struct place place, bool copy)
{
    if (batch->whole && batch->text.n + item.n > VALUE_MAX_BYTES)
        return push_batch_stop_at(batch, place, "the request is longer than 192 MiB");
    if (batch->count == batch->room) {
        batch->room = 2 * batch->room + BATCH_ITEMS;
        batch->items = mem_realloc(batch->items, batch->room * sizeof *batch->items);
    }
    batch->items[batch->count++] =
        (struct batch_item){batch->text.n, batch->text.n + item.n, place, copy};
    buf_put_slice(&batch->text, item);
    buf_putc(&batch->text, ',');
    return batch->count < BATCH_ITEMS || push_batch_flush(batch);
}

bool push_batch_stop_at(struct push_batch *batch, struct place place, const char *reason)
{
    if (batch->whole && batch->count > 0 && !batch->stopped) {
        terminal_error("line %s: %s", place_text(&batch->client->arena, place), reason);
        place = batch->items[0].place;
        reason = "a request with expectedOffset is pushed whole or not at all";
    }
    if (push_batch_flush(batch))
        batch_report_stop(batch, place, reason);
    batch->stopped = true;
    return false;
}

void push_batch_free(struct push_batch *batch)
{
    buf_free(&batch->text);
    free(batch->items);
}
