/* queenctl push: decides which values of the input are messages, and in which order.
 * It stops at the first bad one, after pushing all before it. But a list or an array in which an
 * item has a condition is one request, and is pushed whole or not at all. */
#include "ctl/remote/commands.h"
#include "ctl/remote/interrupt.h"
#include "ctl/remote/push_input.h"
#include "ctl/remote/push_item.h"
#include "ctl/remote/terminal.h"

#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <unistd.h>

struct push {
    const struct options *options;
    struct push_input input;
    struct push_batch batch;
    struct place from, place; /* of the first item to push, and of the current one */
    bool started;             /* an item at or after `from` was found */
    /* What the current array or series of values holds. Its first value decides. */
    enum { HOLDS_UNKNOWN, HOLDS_ITEMS, HOLDS_PAYLOADS } holds;
    bool in_whole_array;      /* the open array is such a request, and its items are gathered */
    struct place array_start; /* of its first item; zero before that */
    struct json_object *ages; /* partitionId -> listed_age() of its previous dead letter or hit */
};

static const char CUT_REQUEST[] = "--from-line or --from-item points into a request with "
                                  "expectedOffset, which is pushed whole or not at all";

/* Lines from a slow pipe do not wait for a full batch. */
static bool push_before_read(void *context)
{
    struct push *push = context;
    return push_batch_flush(&push->batch);
}

/* A failure stops the batch, and so the next item or read. */
static void push_after_array(void *context)
{
    struct push *push = context;
    push->array_start = (struct place){0};
    if (push->in_whole_array && push_batch_end_whole(&push->batch))
        push->in_whole_array = false;
}

/* Moves on to an item that begins on `line`. False if it is before --from-line and --from-item. */
static bool push_advance(struct push *push, long long line)
{
    push->place = (struct place){line, line == push->place.line ? push->place.item + 1 : 1};
    push->started =
        line > push->from.line || (line == push->from.line && push->place.item >= push->from.item);
    return push->started;
}

static bool push_stop(struct push *push, const char *reason)
{
    return push_batch_stop_at(&push->batch, push->place, reason);
}

/* What the user probably meant by a line that is stored as one payload, or NULL. */
static const char *line_doubt(struct json_value value)
{
    struct shape shape;
    if (!shape_read(value, &shape, NULL))
        return NULL;
    if (shape.kind == SHAPE_PLAIN)
        return shape.other_members > 2 && answer_get(value, "nextAfter").type != JSON_ABSENT &&
                       answer_has(value, "truncated")
                   ? "a listing, such as timers list --json prints, is stored as one message"
                   : NULL;
    if (shape.kind == SHAPE_LIST)
        return "a list of messages, such as jobs --json or dlq list --json prints, is stored as "
               "one "
               "message; to push each message, use --items";
    if (shape.kind != SHAPE_ITEM)
        return "a line of tail, dlq list or jobs with --json is stored whole; to push its payload, "
               "use --items";
    if (shape.other_members == (size_t)answer_has(value, "flow.key") &&
        shape.payload.type != JSON_ABSENT)
        return "a push item is stored whole; to push its payload, use --items";
    return NULL;
}

static bool push_line(struct push *push, const struct input_value *line)
{
    struct client *client = push->batch.client;
    const char *doubt = line_doubt(line->json);
    if (doubt != NULL)
        client_say_once(client, "warning: %s", doubt);
    /* An array of numbers or strings is a common payload. */
    if (line->json.type == JSON_ARRAY)
        client_say_once(client,
                        "%s: an array is stored as one message; to push each element, use --items",
                        answer_first(line->json, "").type == JSON_OBJECT ? "warning" : "note");
    const struct shape payload = {.kind = SHAPE_PLAIN, .value = line->json};
    return !push_advance(push, line->line) ||
           push_item_add(&push->batch, push->options, &payload, push->place);
}

/* Sorts as text, by when a dead letter failed or a message was pushed. Empty for a push item. */
static const char *listed_age(struct arena *arena, struct json_value value)
{
    bool job = shape_is_job(value);
    if (!job && !answer_has(value, "partitionId"))
        return "";
    const char *time = !job && answer_has(value, "failedAt") ? "failedAt" : "createdAt";
    return answer_format(arena, "%s %019lld", answer_text(arena, value, time),
                         answer_int(value, "offset"));
}

/* The hits of a search, and dead letters that jq took out of their listing, come newest first.
 * They cannot be sorted, because they are a stream. */
static void push_check_order(struct push *push, const struct shape *copy)
{
    if (answer_has(copy->value, "timer")) /* it has no place in a partition yet */
        return;
    struct arena arena = {0};
    const char *partition = answer_text(&arena, copy->value, "partitionId");
    const char *age = listed_age(&arena, copy->value);
    const char *previous = json_object_get_string(json_object_object_get(push->ages, partition));
    if (previous != NULL && strcmp(age, previous) < 0)
        client_say_once(push->batch.client,
                        "warning: these messages are pushed as they come, newest first; %s",
                        copy->kind == SHAPE_LETTER ? "only a whole listing is pushed oldest first"
                                                   : "tac reverses the output of search");
    json_tree_add_text(push->ages, partition, age);
    arena_free(&arena);
}

struct entry {
    struct json_value value;
    const char *age;
};

/* Ties keep their order. */
static int entry_oldest_first(const void *left, const void *right)
{
    const struct entry *a = left, *b = right;
    int order = strcmp(a->age, b->age);
    return order != 0 ? order
                      : (a->value.raw.p > b->value.raw.p) - (a->value.raw.p < b->value.raw.p);
}

static bool push_entry(struct push *push, struct json_value value)
{
    struct shape shape;
    struct err err;
    if (!shape_read(value, &shape, &err))
        return push_stop(push, err.text);
    if (shape.kind == SHAPE_PLAIN || shape.kind == SHAPE_LIST)
        return push_stop(push, "this element of the list has no payload");
    return push_item_add(&push->batch, push->options, &shape, push->place);
}

/* Refuses to resume within a request, and names its beginning. */
static bool push_stop_cut(struct push *push, struct place first)
{
    return push_batch_stop_at(&push->batch, first, CUT_REQUEST);
}

static bool push_entries(struct push *push, const struct entry *entries, size_t count,
                         long long line)
{
    bool whole = false, cut = false;
    for (size_t i = 0; i < count && !push->in_whole_array; i++)
        whole |= shape_has_condition(entries[i].value);
    if (whole && !push_batch_begin_whole(&push->batch))
        return false;
    struct place first = {0};
    for (size_t i = 0; i < count; i++) {
        bool skips = !push_advance(push, line);
        first = i == 0 ? push->place : first;
        cut |= skips;
        if (!skips &&
            !(whole && cut ? push_stop_cut(push, first) : push_entry(push, entries[i].value)))
            return false;
    }
    return !whole || push_batch_end_whole(&push->batch);
}

/* A listing has the newest message first, so it is sorted. Push items keep their order. */
static bool push_list(struct push *push, const struct shape *shape, long long line)
{
    struct buf sorted = {0};
    struct arena ages = {0};
    struct entry entry;
    for (struct json_iter it = json_iterate(shape->list); json_next(&it, &entry.value);) {
        entry.age = listed_age(&ages, entry.value);
        buf_put(&sorted, &entry, sizeof entry);
    }
    struct entry *entries = (void *)sorted.p;
    size_t count = sorted.n / sizeof entry;
    if (count > 1)
        qsort(entries, count, sizeof entry, entry_oldest_first);
    arena_free(&ages);
    long long total = answer_int(shape->value, "total");
    if (line >= push->from.line && total > (long long)count)
        client_say_once(push->batch.client,
                        "warning: the listing is one page, with %zu of %lld dead letters; for the "
                        "others, use dlq list --limit and --offset, or dlq replay",
                        count, total);
    if (line >= push->from.line && answer_has(shape->value, "next"))
        client_say_once(push->batch.client, "warning: the search that made the listing had not "
                                            "finished, so more messages may match");
    if (line >= push->from.line && answer_has(shape->value, "nextAfter"))
        client_say_once(push->batch.client, "warning: the listing is one page; for the other jobs, "
                                            "use jobs --limit and --after");
    bool ok = push_entries(push, entries, count, line);
    buf_free(&sorted);
    return ok;
}

/* An array or pretty-printed input may hold bare payloads. A mix with items is refused, because
 * a misspelled item would be stored as a payload. Returns the reason, or NULL. */
static const char *push_check_mix(struct push *push, const struct input_value *value, bool plain)
{
    bool own_line = value->element == 0 && value->line == value->last_line;
    if (push->holds == HOLDS_UNKNOWN || value->element == 1 || (own_line && !plain))
        push->holds = plain && !own_line ? HOLDS_PAYLOADS : HOLDS_ITEMS;
    if (plain && push->holds == HOLDS_ITEMS)
        return own_line ? "with --items, a line must have a payload; without --items, each line "
                          "is one"
                        : "this value has no payload, but those before it are push items";
    if (!plain && push->holds == HOLDS_PAYLOADS)
        return "this value looks like a push item, but those before it are payloads; wrap each "
               "payload in {\"payload\":...}";
    return NULL;
}

/* Starts to gather the items of an array that has a condition, at the first one that is pushed. */
static bool push_join_array(struct push *push, const struct input_value *value)
{
    if (value->element == 0 || push->in_whole_array || push->holds == HOLDS_PAYLOADS)
        return true;
    if (!value->conditional) {
        if (shape_has_condition(value->json))
            client_say_once(push->batch.client,
                            "warning: an expectedOffset comes too late in a long or slow array, "
                            "which may be pushed in parts; {\"items\":[...]} is never split");
        return true;
    }
    if (push->array_start.line != push->place.line || push->array_start.item != push->place.item)
        return push_stop_cut(push, push->array_start);
    push->in_whole_array = true;
    return push_batch_begin_whole(&push->batch);
}

static bool push_value(struct push *push, const struct input_value *value)
{
    struct shape shape;
    struct err err;
    bool readable = shape_read(value->json, &shape, &err);
    /* Its last line is where a run resumes that was interrupted behind a list. */
    if (shape.kind == SHAPE_LIST && value->line < push->from.line &&
        value->last_line > push->from.line) {
        push->place = (struct place){value->line, 1};
        return push_stop(push, "--from-line points into this list; use --from-item to skip items");
    }
    if (shape.kind == SHAPE_LIST)
        return push_list(push, &shape, value->line);
    const char *fault =
        readable ? push_check_mix(push, value, shape.kind == SHAPE_PLAIN) : err.text;
    bool skips = !push_advance(push, value->line);
    if (value->element == 1 || (value->element > 1 && push->array_start.line == 0))
        push->array_start = push->place;
    if (skips)
        return true;
    if (fault != NULL)
        return push_stop(push, fault);
    if (!push_join_array(push, value))
        return false;
    if (shape.kind == SHAPE_LETTER ||
        (shape.kind == SHAPE_MESSAGE && answer_has(shape.value, "partitionId")))
        push_check_order(push, &shape);
    if (shape.kind == SHAPE_PLAIN) {
        shape = (struct shape){.kind = SHAPE_PLAIN, .value = value->json};
        client_say_once(push->batch.client,
                        "note: the values have no payload member, so each is pushed as a payload");
    }
    return push_item_add(&push->batch, push->options, &shape, push->place);
}

static bool push_all(struct push *push)
{
    bool items = push->options->value[OPT_ITEMS];
    struct input_value value;
    struct err err;
    for (;;) {
        enum input_status status = items ? push_input_value(&push->input, &value, &err)
                                         : push_input_line(&push->input, &value, &err);
        if (status == INPUT_END)
            return push_batch_flush(&push->batch);
        if (status == INPUT_FAILED) {
            if (!push_advance(push, value.line))
                push->place = push->from; /* an earlier run has pushed what is before */
            return push_stop(push, err.text);
        }
        if (!(items ? push_value(push, &value) : push_line(push, &value)))
            return false;
    }
}

static void push_report(const struct push *push)
{
    const struct push_batch *batch = &push->batch;
    if (batch->wait != NULL)
        terminal_note("Pushed %lld, skipped %lld as duplicates.", batch->pushed, batch->duplicates);
    else if (push->options->value[OPT_JSON])
        terminal_print("{\"pushed\":%lld,\"duplicates\":%lld,\"buffered\":%lld}", batch->pushed,
                       batch->duplicates, batch->buffered);
    else
        terminal_print("Pushed %lld, skipped %lld as duplicates.", batch->pushed,
                       batch->duplicates);
    if (batch->buffered > 0)
        terminal_note("Waiting in the broker's spool: %lld.", batch->buffered);
    if (batch->skipped > 0)
        terminal_note("queenctl: warning: hits that were skipped, because they are delayed, held "
                      "or cancelled and have not reached the log: %lld",
                      batch->skipped);
    if (batch->duplicate_copies > 0)
        terminal_note("queenctl: warning: copies that were not stored, because the queue has their "
                      "ids in its dedup window: %lld; --new-ids stores every message again",
                      batch->duplicate_copies);
    if (!batch->stopped && !push->started && (push->from.line > 1 || push->from.item > 1))
        terminal_note("queenctl: note: no item begins at or after the place that --from-line and "
                      "--from-item name");
}

static bool push_file(struct client *client, const struct options *options, struct push_wait *wait)
{
    const char *file = options->argument_count > 0 ? options->arguments[0] : "-";
    int fd = strcmp(file, "-") != 0 ? open(file, O_RDONLY | O_CLOEXEC) : STDIN_FILENO;
    if (fd < 0)
        return terminal_error("%s: %s", file, strerror(errno));
    if (isatty(fd))
        terminal_note("Type one JSON value per line; end with Ctrl-D.");
    struct push push = {
        .options = options,
        .ages = json_tree_new(),
        .batch = {.client = client,
                  .options = options,
                  .wait = options->value[OPT_WAIT] ? wait : NULL,
                  .max_wait_s = options_number(options, OPT_MAX_WAIT, -1)},
        .from = {options_number(options, OPT_FROM_LINE, 1),
                 options_number(options, OPT_FROM_ITEM, 1)},
    };
    push.input = (struct push_input){.fd = fd,
                                     .from_line = push.from.line,
                                     .before_read = push_before_read,
                                     .after_array = push_after_array,
                                     .context = &push};
    interrupt_defer();
    bool done = push_all(&push);
    push_input_free(&push.input);
    push_batch_free(&push.batch);
    json_object_put(push.ages);
    close(fd);
    push_report(&push);
    interrupt_deliver();
    return done;
}

bool command_push(struct client *client, const struct options *options)
{
    struct push_wait wait = {0};
    bool done = push_wait_check(&wait, client, options) && push_file(client, options, &wait) &&
                push_wait_run(&wait, client, options);
    push_wait_free(&wait);
    return done;
}
