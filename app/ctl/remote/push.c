/* queenctl push: JSON Lines in, batches out, one batch at a time so that the order is kept.
 * It stops at the first bad line, after pushing every line before it. */
#include "base/uuid.h"
#include "ctl/remote/commands.h"
#include "ctl/remote/terminal.h"
#include "wire/json_field.h"
#include "wire/json_write.h"

#include <errno.h>
#include <fcntl.h>
#include <unistd.h>

enum {
    BATCH_ITEMS = 1000,
    READ_BYTES = 1 << 20,
    LINE_MAX_BYTES = 192 << 20, /* the highest body limit that a broker can have */
};

struct push {
    struct client *client;
    const struct options *options;
    long long line; /* the last line read, from 1 */
    long long pushed, duplicates, buffered;
    /* The batch: each item is followed by a comma. */
    struct buf text;
    struct {
        size_t start, end;
        long long line;
    } items[BATCH_ITEMS];
    size_t count;
};

static bool push_stop_at(long long line, const char *reason)
{
    terminal_error("line %lld: %s", line, reason);
    return terminal_error("nothing from this line on was pushed; continue with --from-line %lld",
                          line);
}

static bool push_send(struct push *push, size_t first, size_t count)
{
    struct buf body = {0};
    size_t start = push->items[first].start;
    BUF_PUT_LITERAL(&body, "{\"items\":[");
    buf_put(&body, push->text.p + start, push->items[first + count - 1].end - start);
    BUF_PUT_LITERAL(&body, "]}");
    arena_free(&push->client->arena);
    client_path(push->client, "push");
    bool sent = client_send(push->client, "POST", buf_slice(&body));
    buf_free(&body);
    return sent;
}

/* Counts the results of the request just sent, and names every line that failed. */
static bool push_settle(struct push *push, size_t first, size_t count)
{
    struct client *client = push->client;
    long long first_line = push->items[first].line, last_line = push->items[first + count - 1].line;
    if (!client->sent || client->status / 100 == 4)
        return push_stop_at(first_line, client->error.text);
    if (client->answer.type != JSON_ARRAY)
        return terminal_error("lines %lld to %lld may or may not be stored: %s", first_line,
                              last_line, client->error.text);
    struct json_iter results = json_iterate(client->answer);
    struct json_value result;
    size_t stored = 0;
    for (size_t i = first; i < first + count && json_next(&results, &result); i++) {
        struct slice status = slice_of(answer_text(&client->arena, result, "status"));
        if (slice_is(status, "duplicate")) {
            push->duplicates++;
        } else if (slice_is(status, "queued") || slice_is(status, "buffered")) {
            push->pushed++;
            push->buffered += slice_is(status, "buffered");
        } else {
            terminal_error("line %lld: %s: %s", push->items[i].line, status.p,
                           answer_text(&client->arena, result, "error"));
            continue;
        }
        stored++;
    }
    terminal_progress("Pushed %lld", push->pushed);
    return stored == count || terminal_error("stopped after line %lld", last_line);
}

/* A refused request stores nothing, so it is halved until it fits or the bad line is alone. */
static bool push_flush(struct push *push)
{
    size_t step = push->count;
    for (size_t first = 0; first < push->count;) {
        size_t count = step < push->count - first ? step : push->count - first;
        if (!push_send(push, first, count) && count > 1 &&
            (push->client->status == 400 || push->client->status == 413)) {
            step = count / 2;
            continue;
        }
        if (!push_settle(push, first, count))
            return false;
        first += count;
    }
    push->count = 0;
    buf_clear(&push->text);
    return true;
}

/* Every item gets an id, because libcurl resends a request whose kept connection was closed. */
static void push_write_id(struct push *push)
{
    const char *prefix = push->options->value[OPT_ID_PREFIX];
    BUF_PUT_LITERAL(&push->text, ",\"transactionId\":");
    if (prefix == NULL) {
        struct uuid id = uuid_v7();
        json_write_uuid(&push->text, &id);
        return;
    }
    struct buf id = {0};
    buf_printf(&id, "%s%lld", prefix, push->line);
    json_write_string(&push->text, buf_slice(&id));
    buf_free(&id);
}

/* Appends the line as a push item. Its bytes are copied, so numbers keep their digits. */
static bool push_write_item(struct push *push, struct slice line, struct err *err)
{
    const struct options *options = push->options;
    struct json_value value, queue = {0}, partition = {0}, id = {0}, payload = {0};
    const struct json_field fields[] = {{"queue", &queue},
                                        {"partition", &partition},
                                        {"transactionId", &id},
                                        {"payload", &payload}};
    bool is_item = options->value[OPT_ITEMS];
    if (!json_field_document(line, &value, err) ||
        (is_item && !json_field_peek(value, JSON_FIELDS(fields), err)))
        return false;
    if (is_item && (payload.type == JSON_ABSENT || queue.type != JSON_ABSENT))
        return err_set(err, "with --items, a line must have a payload and no queue");
    BUF_PUT_LITERAL(&push->text, "{\"queue\":");
    json_write_string(&push->text, slice_of(options->queue));
    if (partition.type == JSON_ABSENT && options->value[OPT_PARTITION] != NULL) {
        BUF_PUT_LITERAL(&push->text, ",\"partition\":");
        json_write_string(&push->text, slice_of(options->value[OPT_PARTITION]));
    }
    if (id.type == JSON_ABSENT)
        push_write_id(push);
    buf_put_slice(&push->text, slice_of(is_item ? "," : ",\"payload\":"));
    buf_put_slice(&push->text,
                  is_item ? (struct slice){value.raw.p + 1, value.raw.n - 2} : value.raw);
    buf_putc(&push->text, '}');
    return true;
}

/* The JSON reader saw a single line, so its own line number would mislead. */
static const char *push_without_line_number(struct err *err)
{
    static const char words[] = "line 1 ";
    char *at = strstr(err->text, words);
    if (at != NULL)
        memmove(at, at + strlen(words), strlen(at) - strlen(words) + 1);
    return err->text;
}

static bool push_line(struct push *push, struct slice line)
{
    struct err err;
    push->line++;
    if (push->line < options_number(push->options, OPT_FROM_LINE, 1) || slice_trim(line).n == 0)
        return true;
    push->items[push->count].start = push->text.n;
    if (!push_write_item(push, line, &err))
        return push_flush(push) && push_stop_at(push->line, push_without_line_number(&err));
    push->items[push->count].end = push->text.n;
    push->items[push->count++].line = push->line;
    buf_putc(&push->text, ',');
    return push->count < BATCH_ITEMS || push_flush(push);
}

/* Flushes after every read, so that lines from a slow pipe do not wait for a full batch. */
static bool push_stream(struct push *push, int fd, struct buf *input)
{
    while (input->n <= LINE_MAX_BYTES) {
        buf_reserve(input, READ_BYTES);
        ssize_t got = read(fd, input->p + input->n, READ_BYTES);
        if (got < 0)
            return push_stop_at(push->line + 1, strerror(errno));
        if (got == 0)
            return push_line(push, buf_slice(input)) && push_flush(push);
        const char *start = input->p, *scan = start + input->n, *end = scan + got;
        while ((scan = memchr(scan, '\n', (size_t)(end - scan))) != NULL) {
            if (!push_line(push, (struct slice){start, (size_t)(scan - start)}))
                return false;
            start = ++scan;
        }
        input->n = (size_t)(end - start);
        memmove(input->p, start, input->n);
        if (!push_flush(push))
            return false;
    }
    return push_stop_at(push->line + 1, "longer than 192 MiB");
}

bool command_push(struct client *client, const struct options *options)
{
    bool from_file = options->file != NULL && strcmp(options->file, "-") != 0;
    int fd = from_file ? open(options->file, O_RDONLY | O_CLOEXEC) : STDIN_FILENO;
    if (fd < 0)
        return terminal_error("%s: %s", options->file, strerror(errno));
    if (isatty(fd))
        terminal_note("Type one JSON value per line; end with Ctrl-D.");
    struct push push = {.client = client, .options = options};
    struct buf input = {0};
    bool done = push_stream(&push, fd, &input);
    buf_free(&input);
    buf_free(&push.text);
    close(fd);
    if (options->value[OPT_JSON])
        terminal_print("{\"pushed\":%lld,\"duplicates\":%lld,\"buffered\":%lld}", push.pushed,
                       push.duplicates, push.buffered);
    else
        terminal_print("Pushed %lld, skipped %lld as duplicates.", push.pushed, push.duplicates);
    if (push.buffered > 0)
        terminal_note("Waiting in the broker's spool: %lld.", push.buffered);
    return done;
}
