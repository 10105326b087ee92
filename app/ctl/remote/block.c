/* queenctl block. */
#include "ctl/remote/commands.h"
#include "ctl/remote/terminal.h"

/* Returns the sum of a member over the calls that the search of delayed messages takes, or -1. */
static long long block_send(struct client *client, const struct options *options, bool cancels)
{
    long long sum = 0;
    const char *after = NULL;
    do {
        struct json_object *body = json_tree_new();
        json_tree_add_text(body, "sub", options->value[OPT_SUB]);
        json_tree_add_text(body, "reason", options->value[OPT_REASON]);
        json_tree_add_text(body, "after", after);
        json_tree_add_bool(body, "cancelDelayed", cancels);
        if (options->value[OPT_TTL] != NULL)
            json_tree_add_int(body, "ttlSeconds", options_number(options, OPT_TTL, 0));
        client_path(client, "blocks");
        client_allow_repeat(client, true);
        if (!client_call(client, "POST", body))
            return -1;
        sum += answer_int(client->answer, cancels ? "cancelled" : "delayed");
        after = answer_text(&client->arena, client->answer, "nextAfter");
    } while (answer_has(client->answer, "nextAfter"));
    return sum;
}

static void block_print_json(struct client *client, long long delayed, long long cancelled)
{
    static const char *const members[] = {"sub", "reason", "createdAt", "createdBy", "endsAt"};
    const char *text = "";
    for (size_t i = 0; i < sizeof members / sizeof *members; i++)
        text =
            answer_format(&client->arena, "%s\"%s\":%s,", text, members[i],
                          answer_compact(&client->arena, answer_get(client->answer, members[i])));
    text = answer_format(&client->arena, "{%s\"delayed\":%lld,\"cancelled\":%lld}", text, delayed,
                         cancelled);
    answer_print((struct json_value){JSON_OBJECT, slice_of(text)});
}

/* The block comes before any question, because it is urgent and can be undone. */
static bool block_add(struct client *client, const struct options *options)
{
    const char *sub = options->value[OPT_SUB];
    bool is_json = options->value[OPT_JSON] != NULL;
    long long delayed = block_send(client, options, false), cancelled = 0;
    if (delayed < 0)
        return false;
    if (!is_json && answer_has(client->answer, "endsAt"))
        terminal_print("Blocked %s until %s.", sub,
                       answer_text(&client->arena, client->answer, "endsAt"));
    else if (!is_json)
        terminal_print("Blocked %s.", sub);
    if (delayed > 0 && options->value[OPT_CANCEL_DELAYED] != NULL) {
        terminal_note("Delayed messages to cancel: %lld. The block stays either way.", delayed);
        if (!terminal_confirm(options->value[OPT_YES]) ||
            (cancelled = block_send(client, options, true)) < 0)
            return false;
        delayed = 0;
    }
    if (is_json)
        block_print_json(client, delayed, cancelled);
    else if (cancelled > 0)
        terminal_print("Cancelled its delayed messages: %lld.", cancelled);
    else
        terminal_print("Its delayed messages: %lld.%s", delayed,
                       delayed > 0 ? " They will be delivered, unless you add --cancel-delayed."
                                   : "");
    return true;
}

static bool block_undo(struct client *client, const struct options *options)
{
    const char *sub = options->value[OPT_SUB];
    if (options->value[OPT_TTL] || options->value[OPT_REASON] || options->value[OPT_CANCEL_DELAYED])
        return client_wrong_usage(client, "--undo takes only --sub");
    client_path(client, "blocks");
    client_parameter(client, "sub", sub);
    if (!client_call(client, "DELETE", NULL))
        return false;
    if (!answer_is_true(client->answer, "removed"))
        return client_not_found(client, "block", sub);
    if (options->value[OPT_JSON])
        answer_print(client->answer);
    else
        terminal_print("Ended the block of %s.", sub);
    return true;
}

bool command_block(struct client *client, const struct options *options)
{
    return (options->value[OPT_UNDO] != NULL ? block_undo : block_add)(client, options);
}
