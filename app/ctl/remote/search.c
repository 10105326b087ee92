/* queenctl search: repeats the broker's bounded steps, and prints each step's hits as they come. */
#include "base/exit_code.h"
#include "ctl/remote/commands.h"
#include "ctl/remote/default_group.h"
#include "ctl/remote/message.h"
#include "ctl/remote/terminal.h"
#include "wire/json_tree.h"

#include <stdio.h>
#include <unistd.h>

enum { DEFAULT_HITS = 100, STEP_MAX_HITS = 100, STEP_TRIES = 5 };

static void search_print_timer(struct arena *arena, struct json_value hit)
{
    struct json_value timer = answer_get(hit, "timer");
    terminal_print("Queue %s, partition %s, transaction %s", answer_text(arena, hit, "queue"),
                   answer_text(arena, hit, "partition"), answer_text(arena, hit, "transactionId"));
    terminal_print("  pushed:   %s", answer_text(arena, hit, "createdAt"));
    message_print_content(arena, hit, "data");
    if (answer_has(timer, "runAt"))
        terminal_print("  due:      %s", answer_text(arena, timer, "runAt"));
    if (!answer_is_true(timer, "isJob") && answer_has(timer, "timerKey"))
        terminal_print("  timer:    %s", answer_text(arena, timer, "timerKey"));
    const char *groups = "all groups";
    if (answer_has(timer, "consumerGroup"))
        groups = default_group_or_named(arena, answer_text(arena, timer, "consumerGroup"));
    terminal_print("  %s: %s", groups, answer_text(arena, timer, "state"));
}

static const char *search_remnant_note(struct json_value hit)
{
    if (answer_is_true(hit, "inReplay"))
        return "; only its replay is left";
    return answer_is_true(hit, "inLog") ? "" : "; only its dead letter is left";
}

static void search_print_hit(struct arena *arena, struct json_value hit)
{
    terminal_print("Queue %s, partition %s, offset %lld, transaction %s",
                   answer_text(arena, hit, "queue"), answer_text(arena, hit, "partition"),
                   answer_int(hit, "offset"), answer_text(arena, hit, "transactionId"));
    terminal_print("  pushed:   %s%s", answer_text(arena, hit, "createdAt"),
                   search_remnant_note(hit));
    message_print_content(arena, hit, "data");
    struct json_value group;
    for (struct json_iter it = answer_each(hit, "groups"); json_next(&it, &group);)
        terminal_print("  %s: %s%s",
                       default_group_or_named(arena, answer_text(arena, group, "name")),
                       answer_text(arena, group, "state"),
                       answer_has(group, "reason")
                           ? answer_format(arena, " (%s)", answer_text(arena, group, "reason"))
                           : "");
    if (!json_present(answer_first(hit, "groups")))
        terminal_print("  No consumer has read from this queue yet.");
    if (answer_is_true(hit, "moreGroups"))
        terminal_print("  More groups are not shown.");
}

/* A long search should not be lost to one busy moment, so a later step is tried again. */
static bool search_step(struct client *client, const struct options *options, const char *cursor,
                        long long hits)
{
    client_path(client, "messages/search");
    client_parameter(client, "queue", options->queue);
    client_parameter(client, "includeWaiting", "true");
    client_parameter(client, "cursor", cursor);
    client_parameter(
        client, "limit",
        answer_format(&client->arena, "%lld", hits < STEP_MAX_HITS ? hits : STEP_MAX_HITS));
    client_filters(client, options);
    bool first = cursor == NULL;
    arena_free(&client->arena);
    for (int tries = 1; !client_send(client, "GET", (struct slice){0}); tries++) {
        if (first || client->exit_code != CTL_DEGRADED || tries == STEP_TRIES)
            return terminal_error("%s%s",
                                  first ? "" : "the search is incomplete: ", client->error.text);
        sleep((unsigned)client_retry_after_s(client));
    }
    return true;
}

static const char *search_progress(struct arena *arena, struct json_value step, long long found)
{
    return answer_format(arena, "Searched %lld of %s%lld messages, found %lld",
                         answer_int(step, "progress.scanned"),
                         answer_is_true(step, "progress.counting") ? "at least " : "",
                         answer_int(step, "progress.total"), found);
}

static void search_report(struct arena *arena, struct json_value step, long long found)
{
    long long encrypted = answer_int(step, "unreadable.encrypted");
    long long damaged = answer_int(step, "unreadable.damaged");
    terminal_note("%s%s.", search_progress(arena, step, found),
                  answer_has(step, "next") ? "; raise --limit to search on" : "");
    if (encrypted + damaged > 0)
        terminal_note("queenctl: warning: the result may be incomplete; messages that the broker "
                      "cannot decrypt: %lld, that are damaged: %lld",
                      encrypted, damaged);
}

/* A timer that fires or is cancelled during the search can be found again. `timers` collects the
 * timers' message ids, except those of replays for one group, which add no message. */
static bool search_hit_is_repeat(struct arena *arena, struct json_value hit,
                                 struct json_object *timers)
{
    const char *id = answer_text(arena, hit, "id");
    if (json_object_object_get(timers, id) != NULL)
        return true;
    if (answer_has(hit, "timer") && !answer_has(hit, "timer.consumerGroup"))
        json_tree_add_text(timers, id, "");
    return false;
}

static bool search_run(struct client *client, const struct options *options,
                       struct json_object *timers)
{
    struct arena *arena = &client->arena;
    long long wanted = options_number(options, OPT_LIMIT, DEFAULT_HITS), found = 0;
    const char *cursor = NULL;
    do {
        if (!search_step(client, options, cursor, wanted - found))
            return false;
        struct json_value hit;
        for (struct json_iter it = answer_each(client->answer, "messages"); json_next(&it, &hit);) {
            if (search_hit_is_repeat(arena, hit, timers))
                continue;
            found++;
            if (options->value[OPT_JSON])
                answer_print(hit);
            else if (answer_has(hit, "timer"))
                search_print_timer(arena, hit);
            else
                search_print_hit(arena, hit);
        }
        if (!terminal_flush())
            return false;
        terminal_progress("%s", search_progress(arena, client->answer, found));
        cursor = answer_text(arena, client->answer, "next");
    } while (answer_has(client->answer, "next") && found < wanted);
    search_report(arena, client->answer, found);
    return true;
}

bool command_search(struct client *client, const struct options *options)
{
    if (options->value[OPT_TRANSACTION_ID] == NULL && options->value[OPT_HEADER] == NULL &&
        options->value[OPT_TEXT] == NULL)
        return client_wrong_usage(client, "--transaction-id, --header or --text is required");
    if (options->queue != NULL && !client_require_queue(client, options->queue))
        return false;
    struct json_object *timers = json_tree_new();
    bool ok = search_run(client, options, timers);
    json_object_put(timers);
    return ok;
}
