/* queenctl why: a queue's diagnosis, with the commands that would unblock it. */
#include "ctl/remote/columns.h"
#include "ctl/remote/commands.h"
#include "ctl/remote/default_group.h"
#include "ctl/remote/suggest.h"
#include "ctl/remote/terminal.h"
#include "ctl/remote/why_cursor.h"
#include "ctl/remote/why_reader.h"

#include <stdio.h>
#include <string.h>

static const struct column group_columns[] = {
    {"GROUP", "name", COLUMN_GROUP},
    {"PENDING", "pending", COLUMN_NUMBER},
    {"OLDEST", "oldestSeconds", COLUMN_SECONDS},
    {"LEASES", "leases", COLUMN_NUMBER},
    {"HOLDS BACK", "holdsBack", COLUMN_NUMBER},
    {"LAST ACTIVE", "lastActiveAt", COLUMN_NAME},
    {"STATE", "", COLUMN_MARKS},
    {0},
};

static const char *why_subject(struct arena *arena, struct json_value group)
{
    if (answer_has(group, "reader"))
        return answer_format(arena, "The reader %s", answer_text(arena, group, "reader"));
    return default_group_as("The default group", answer_text(arena, group, "name"));
}

static void why_print_holder(struct arena *arena, const struct options *options,
                             struct json_value group)
{
    const char *name = answer_text(arena, group, "name");
    long long messages = answer_int(group, "holdsBack");
    bool retention = answer_is_true(group, "holdsRetention");
    if (messages == 0 && !retention)
        return;
    (void)putchar('\n');
    if (messages > 0)
        terminal_print("%s holds back messages that every other group has consumed: %lld.",
                       why_subject(arena, group), messages);
    if (retention)
        terminal_print("%s keeps retention from deleting old messages.", why_subject(arena, group));
    if (answer_is_true(group, "queueMode"))
        terminal_print("  This group is created by any pop without a consumerGroup.");
    if (answer_is_true(group, "idle")) {
        terminal_print("  It is idle. If it is removed and a consumer returns, that consumer skips "
                       "%lld messages and receives %s%lld again.",
                       answer_int(group, "skippedIfRemoved"),
                       answer_is_true(group, "removalExact") ? "" : "up to ",
                       answer_int(group, "redeliveredIfRemoved"));
        suggest(options, "  If it is no longer used:",
                (struct suggestion){.command = "unsubscribe", .group = name});
    }
}

static void why_print_pause(struct arena *arena, const struct options *options,
                            struct json_value group)
{
    const char *name = answer_text(arena, group, "name");
    if (!answer_is_true(group, "paused"))
        return;
    (void)putchar('\n');
    terminal_print("%s is paused and receives nothing.", why_subject(arena, group));
    suggest(options, "  To continue:", (struct suggestion){.command = "resume", .group = name});
}

static void why_print_own_options(struct arena *arena, struct json_value group)
{
    if (!answer_has(group, "ownOptions"))
        return;
    const char *list = "";
    struct json_value key, value;
    struct json_iter own = json_iterate(answer_get(group, "ownOptions"));
    while (json_next_member(&own, &key, &value))
        list =
            answer_format(arena, "%s %s=%s", list, arena_cstr(arena, json_string_bytes(key, arena)),
                          answer_compact(arena, value));
    terminal_print("%s has options of its own:%s", why_subject(arena, group), list);
}

static void why_print_limits(struct json_value why)
{
    if (answer_has(why, "maxConcurrency"))
        terminal_print("maxConcurrency: each group leases at most %lld partitions at once.",
                       answer_int(why, "maxConcurrency"));
    if (answer_has(why, "rateLimit"))
        terminal_print("rateLimit: each group receives at most %lld messages in %lld seconds.",
                       answer_int(why, "rateLimit.messages"),
                       answer_int(why, "rateLimit.perSeconds"));
    if (answer_has(why, "maxSize"))
        terminal_print("maxSize: pushes are refused above %lld pending messages.",
                       answer_int(why, "maxSize"));
    if (answer_has(why, "maxDeliveries"))
        terminal_print("maxDeliveries: a message is set aside after %lld expired leases.",
                       answer_int(why, "maxDeliveries"));
}

static void why_print_finding(struct arena *arena, const struct options *options,
                              struct json_value finding)
{
    const char *state = answer_text(arena, finding, "state");
    terminal_print("%s %s", default_group_reword(arena, answer_text(arena, finding, "explanation")),
                   answer_text(arena, finding, "remedy"));
    if (strcmp(state, "no_worker") == 0 || strcmp(state, "starved") == 0 ||
        strcmp(state, "worker_stuck") == 0)
        suggest(options, "  To see its workers:", (struct suggestion){.command = "workers"});
    struct json_value schedule;
    for (struct json_iter it = answer_each(finding, "schedules"); json_next(&it, &schedule);)
        suggest(options, "  If the task was removed:",
                (struct suggestion){.command = "schedule delete",
                                    .key = answer_text(arena, schedule, "")});
    if (strcmp(state, "no_consumer") == 0)
        suggest(options, "  To see its messages:", (struct suggestion){.command = "tail"});
    if (strcmp(state, "flow_held") == 0)
        suggest(options,
                "  To see them:", (struct suggestion){.command = "jobs list --state held"});
    if (answer_has(finding, "source"))
        why_reader_suggest(arena, options, finding);
    if (answer_has(finding, "consumerGroup"))
        suggest(options, "  To remove it:",
                (struct suggestion){.command = "unsubscribe",
                                    .group = answer_text(arena, finding, "consumerGroup")});
    if (answer_has(finding, "queue")) {
        struct options other = *options;
        other.queue = answer_text(arena, finding, "queue");
        if (strcmp(other.queue, options->queue) != 0)
            suggest(&other, "  To see that queue:", (struct suggestion){.command = "why"});
    }
}

static void why_print_queue(struct arena *arena, const struct options *options,
                            struct json_value why)
{
    terminal_print("%s: %lld pending, %lld dead-lettered%s%s", options->queue,
                   answer_int(why, "pending"), answer_int(why, "deadLetters"),
                   answer_is_true(why, "full") ? ", full" : "",
                   answer_is_true(why, "paused") ? ", paused" : "");
    if (answer_is_true(why, "maintenance.pop"))
        terminal_print("Pop maintenance is on: nothing is delivered.");
    if (answer_is_true(why, "maintenance.push"))
        terminal_print("Push maintenance is on: new messages wait in the spool. "
                       "A host without one refuses them.");
    struct json_value finding;
    for (struct json_iter it = answer_each(why, "findings"); json_next(&it, &finding);)
        why_print_finding(arena, options, finding);
    if (answer_is_true(why, "paused"))
        suggest(options, "To continue:", (struct suggestion){.command = "resume"});
    why_print_limits(why);
    if (answer_int(why, "schedules.count") > 0) {
        if (answer_has(why, "schedules.nextAt"))
            terminal_print("Schedules: %s%lld, of which %lld are overdue; the next tick is at %s.",
                           answer_is_true(why, "schedules.capped") ? "at least " : "",
                           answer_int(why, "schedules.count"), answer_int(why, "schedules.overdue"),
                           answer_text(arena, why, "schedules.nextAt"));
        if (answer_int(why, "schedules.paused") > 0)
            terminal_print("Paused schedules: %lld.", answer_int(why, "schedules.paused"));
        suggest(options, "To see them:", (struct suggestion){.command = "schedule list"});
    }
    if (answer_int(why, "deadLetters") > 0)
        suggest(options, "To see why they failed:", (struct suggestion){.command = "dlq reasons"});
}

static void why_print_groups(struct arena *arena, const struct options *options,
                             struct json_value why)
{
    (void)putchar('\n');
    struct json_iter groups = answer_each(why, "groups");
    if (columns_print(group_columns, groups) == 0)
        terminal_print("No consumer has read from this queue yet.");
    else if (answer_int(why, "total") == 0)
        terminal_print("No selected partition has pending messages.");
    for (struct json_value group; json_next(&groups, &group);) {
        why_print_own_options(arena, group);
        why_print_pause(arena, options, group);
        why_print_holder(arena, options, group);
    }
}

static void why_start_request(struct client *client, const struct options *options)
{
    client_path(client, "resources/queues/:/why", options->queue);
    client_filters(client, options);
}

/* Each cause has its own explanation. */
static bool why_has_cause_of(struct arena *arena, struct json_value why, struct json_value cursor)
{
    const char *explanation = answer_text(arena, cursor, "explanation");
    struct json_value listed;
    for (struct json_iter it = answer_each(why, "partitions"); json_next(&it, &listed);)
        if (strcmp(answer_text(arena, listed, "explanation"), explanation) == 0)
            return true;
    return false;
}

/* One cause can fill the first page. This prints the first entry of each cause that the page
 * lacks, and adds their number to *shown. */
static bool why_print_other_causes(struct client *client, const struct options *options,
                                   long long *shown)
{
    struct json_value first_page = client->answer, cursor;
    why_start_request(client, options);
    client_parameter(client, "byCause", "true");
    client_parameter(client, "limit", "1");
    if (!client_call(client, "GET", NULL))
        return false;
    for (struct json_iter it = answer_each(client->answer, "partitions");
         json_next(&it, &cursor);) {
        if (why_has_cause_of(&client->arena, first_page, cursor))
            continue;
        why_cursor_print(&client->arena, options, client->answer, cursor);
        ++*shown;
    }
    return true;
}

bool command_why(struct client *client, const struct options *options)
{
    why_start_request(client, options);
    client_parameter(client, "limit", "5");
    if (!client_call(client, "GET", NULL))
        return false;
    if (options->value[OPT_JSON]) {
        answer_print(client->answer);
        return true;
    }
    why_print_queue(&client->arena, options, client->answer);
    why_print_groups(&client->arena, options, client->answer);
    struct json_iter cursors = answer_each(client->answer, "partitions");
    long long shown = 0, total = answer_int(client->answer, "total");
    for (struct json_value cursor; json_next(&cursors, &cursor); shown++)
        why_cursor_print(&client->arena, options, client->answer, cursor);
    bool paged = options->value[OPT_LIMIT] != NULL || options->value[OPT_OFFSET] != NULL;
    if (shown < total && !paged && !why_print_other_causes(client, options, &shown))
        return false;
    if (shown < total)
        terminal_note("Showing %lld of %lld; see --limit, --group and --partition.", shown, total);
    return true;
}
