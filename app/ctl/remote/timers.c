/* queenctl timers list, show and cancel. */
#include "base/exit_code.h"
#include "ctl/remote/columns.h"
#include "ctl/remote/commands.h"
#include "ctl/remote/message.h"
#include "ctl/remote/terminal.h"
#include "wire/base64.h"

static const struct column timer_columns[] = {
    {"KEY", "timerKey", COLUMN_NAME},     {"PARTITION", "partition", COLUMN_NAME},
    {"DUE", "deliverAt", COLUMN_NAME},    {"ATTEMPTS", "attempts", COLUMN_NUMBER},
    {"ERROR", "lastError", COLUMN_PROSE}, {0},
};

bool command_timers_list(struct client *client, const struct options *options)
{
    client_path(client, "timers/:", options->queue);
    client_filters(client, options);
    if (!options->value[OPT_RETRIES] && !options->value[OPT_JSON])
        client_parameter(client, "retries", "false");
    if (!client_call(client, "GET", NULL))
        return false;
    struct json_value page = client->answer;
    /* A timer needs no queue, so the name is only doubted when nothing is found. */
    if (!json_present(answer_first(page, "rows")) && options->value[OPT_AFTER] == NULL &&
        !client_require_queue(client, options->queue))
        return false;
    if (options->value[OPT_JSON])
        answer_print(page);
    else if (columns_print(timer_columns, answer_each(page, "rows")) == 0)
        terminal_note("No timers.");
    if (answer_is_true(page, "truncated")) {
        struct buf after = {0};
        terminal_quote(&after, slice_of(answer_text(&client->arena, page, "nextAfter")));
        terminal_note("There are more; continue with --after%.*s", (int)after.n, after.p);
        buf_free(&after);
    }
    return true;
}

static bool timer_find(struct client *client, const struct options *options)
{
    client_path(client, "timers/:/:", options->queue, options->arguments[0]);
    return client_call(client, "GET", NULL) &&
           (answer_is_true(client->answer, "found") ||
            client_not_found(client, "timer", options->arguments[0]));
}

/* The API sends the payload as base64. */
static void timer_print_content(struct arena *arena, struct json_value timer)
{
    struct buf message = {0};
    struct json_value decoded;
    BUF_PUT_LITERAL(&message, "{\"payload\":");
    bool readable = answer_has(timer, "payload") &&
                    base64_decode(slice_of(answer_text(arena, timer, "payload")), &message);
    if (answer_has(timer, "headers"))
        buf_printf(&message, ",\"headers\":%s",
                   answer_compact(arena, answer_get(timer, "headers")));
    buf_putc(&message, '}');
    readable = readable && json_validate(buf_slice(&message), &decoded, NULL);
    message_print_content(arena, readable ? decoded : timer, "payload");
    buf_free(&message);
}

bool command_timers_show(struct client *client, const struct options *options)
{
    struct arena *arena = &client->arena;
    if (!timer_find(client, options))
        return false;
    struct json_value timer = client->answer;
    if (options->value[OPT_JSON]) {
        answer_print(timer);
        return true;
    }
    terminal_print("Timer %s, queue %s, partition %s, transaction %s", options->arguments[0],
                   options->queue, answer_text(arena, timer, "partition"),
                   answer_text(arena, timer, "txn"));
    terminal_print("  due:      %s", answer_text(arena, timer, "deliverAt"));
    timer_print_content(arena, timer);
    if (answer_has(timer, "lastError"))
        terminal_print("  error:    %s", answer_text(arena, timer, "lastError"));
    return true;
}

bool command_timers_cancel(struct client *client, const struct options *options)
{
    const char *key = options->arguments[0];
    if (!timer_find(client, options))
        return false;
    terminal_note("Timer to cancel: %s, which is due at %s.", key,
                  answer_text(&client->arena, client->answer, "deliverAt"));
    bool dry_run = options->value[OPT_DRY_RUN];
    if (!dry_run &&
        !(terminal_confirm(options->value[OPT_YES]) && client_call(client, "DELETE", NULL)))
        return false;
    if (!dry_run && !answer_is_true(client->answer, "ok")) {
        client->exit_code = CTL_NOT_FOUND;
        return terminal_error("the timer %s has fired or was cancelled meanwhile", key);
    }
    if (options->value[OPT_JSON])
        answer_print(client->answer);
    else if (!dry_run)
        terminal_print("Cancelled %s.", key);
    return true;
}
