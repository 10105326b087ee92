/* queenctl why: a queue's diagnosis, with the commands that would unblock it. */
#include "ctl/remote/columns.h"
#include "ctl/remote/commands.h"
#include "ctl/remote/terminal.h"

#include <stdio.h>

enum { PAYLOAD_WIDTH = 200 };

static const struct column group_columns[] = {
    {"GROUP", "name", COLUMN_NAME},
    {"PENDING", "pending", COLUMN_NUMBER},
    {"OLDEST", "oldestSeconds", COLUMN_SECONDS},
    {"LEASES", "leases", COLUMN_NUMBER},
    {"HOLDS BACK", "holdsBack", COLUMN_NUMBER},
    {"LAST ACTIVE", "lastActiveAt", COLUMN_NAME},
    {0},
};

static void why_put_option(struct buf *command, const char *name, const char *value)
{
    if (value == NULL)
        return;
    buf_printf(command, " --%s", name);
    terminal_quote(command, slice_of(value));
}

/* Prints `lead` and completes it to a command for the same broker and queue. */
static void why_suggest(const struct options *options, const char *lead, const char *group,
                        const char *partition)
{
    struct buf words = {0};
    why_put_option(&words, "url", options->value[OPT_URL]);
    why_put_option(&words, "cacert", options->value[OPT_CACERT]);
    why_put_option(&words, "tenant", options->value[OPT_TENANT]);
    why_put_option(&words, "group", group);
    why_put_option(&words, "partition", partition);
    if (*options->queue == '-')
        BUF_PUT_LITERAL(&words, " --");
    terminal_quote(&words, slice_of(options->queue));
    terminal_print("%s%.*s", lead, (int)words.n, words.p);
    buf_free(&words);
}

static void why_print_holder(struct arena *arena, const struct options *options,
                             struct json_value group)
{
    const char *name = answer_text(arena, group, "name");
    long long messages = answer_int(group, "holdsBack");
    bool retention = answer_get(group, "holdsRetention").type == JSON_TRUE;
    if (messages == 0 && !retention)
        return;
    (void)putchar('\n');
    if (messages > 0)
        terminal_print("%s holds back messages that every other group has consumed: %lld.", name,
                       messages);
    if (retention)
        terminal_print("%s keeps retention from deleting old messages.", name);
    if (answer_get(group, "queueMode").type == JSON_TRUE)
        terminal_print("  This group is created by any pop without a consumerGroup.");
    why_suggest(options, "  If it is no longer used: queenctl unsubscribe", name, NULL);
}

static void why_print_summary(struct arena *arena, const struct options *options,
                              struct json_value why)
{
    terminal_print("%s: %lld pending, %lld dead-lettered", options->queue,
                   answer_int(why, "pending"), answer_int(why, "deadLetters"));
    if (answer_get(why, "maintenance.pop").type == JSON_TRUE)
        terminal_print("Pop maintenance is on: nothing is delivered.");
    if (answer_get(why, "maintenance.push").type == JSON_TRUE)
        terminal_print("Push maintenance is on: new messages wait in the spool.");
    if (answer_int(why, "deadLetters") > 0)
        why_suggest(options, "To see why they failed: queenctl dlq reasons", NULL, NULL);
    (void)putchar('\n');
    struct json_iter groups = answer_each(why, "groups");
    if (columns_print(group_columns, groups) == 0)
        terminal_print("No consumer has read from this queue yet.");
    else if (answer_int(why, "total") == 0)
        terminal_print("No selected partition has pending messages.");
    for (struct json_value group; json_next(&groups, &group);)
        why_print_holder(arena, options, group);
}

static void why_print_head(struct arena *arena, struct json_value head)
{
    struct buf payload = {0};
    terminal_print("  head:     offset %lld, transaction %s", answer_int(head, "offset"),
                   answer_text(arena, head, "transactionId"));
    terminal_escape(&payload, slice_of(answer_compact(arena, answer_get(head, "data"))),
                    PAYLOAD_WIDTH);
    if (json_present(answer_get(head, "decryptionError")))
        terminal_print("  payload:  unreadable: %s", answer_text(arena, head, "decryptionError"));
    else if (payload.n > 0)
        terminal_print("  payload:  %.*s", (int)payload.n, payload.p);
    buf_free(&payload);
}

static void why_print_cursor(struct arena *arena, const struct options *options,
                             struct json_value cursor)
{
    static const char *const waits[][2] = {
        {"leased:", "leasedUntil"}, {"paused:", "pausedUntil"}, {"delayed:", "delayedUntil"}};
    const char *partition = answer_text(arena, cursor, "partition");
    const char *group = answer_text(arena, cursor, "consumerGroup");
    (void)putchar('\n');
    terminal_print("Partition %s, group %s: %s", partition, group,
                   answer_text(arena, cursor, "state"));
    terminal_print("  %s", answer_text(arena, cursor, "explanation"));
    terminal_print("  pending:  %lld, the oldest for %s", answer_int(cursor, "pending"),
                   answer_duration(arena, cursor, "oldestSeconds"));
    terminal_print("  attempts: %lld, with %lld of %lld retries used",
                   answer_int(cursor, "attempts"), answer_int(cursor, "retriesUsed"),
                   answer_int(cursor, "retryLimit"));
    for (size_t i = 0; i < sizeof waits / sizeof *waits; i++)
        if (json_present(answer_get(cursor, waits[i][1])))
            terminal_print("  %-9s until %s", waits[i][0], answer_text(arena, cursor, waits[i][1]));
    why_print_head(arena, answer_get(cursor, "head"));
    terminal_print("  remedy:   %s", answer_text(arena, cursor, "remedy"));
    if (answer_int(cursor, "attempts") > 0 && !json_present(answer_get(cursor, "leasedUntil")))
        why_suggest(options, "  skip it:  queenctl dlq add", group, partition);
}

bool command_why(struct client *client, const struct options *options)
{
    client_path(client, "resources/queues/:/why", options->queue);
    client_filters(client, options);
    client_parameter(client, "limit", "5");
    if (!client_call(client, "GET", NULL))
        return false;
    if (options->value[OPT_JSON]) {
        answer_print(client->answer);
        return true;
    }
    why_print_summary(&client->arena, options, client->answer);
    struct json_iter cursors = answer_each(client->answer, "partitions");
    long long shown = 0, total = answer_int(client->answer, "total");
    for (struct json_value cursor; json_next(&cursors, &cursor); shown++)
        why_print_cursor(&client->arena, options, cursor);
    if (shown < total)
        terminal_note("Showing %lld of %lld; see --limit, --group and --partition.", shown, total);
    return true;
}
