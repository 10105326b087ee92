/* queenctl pause and resume, for a queue or for one of its groups. */
#include "ctl/remote/pause.h"

#include "base/exit_code.h"
#include "ctl/remote/commands.h"
#include "ctl/remote/default_group.h"
#include "ctl/remote/groups.h"
#include "ctl/remote/queue_options.h"
#include "ctl/remote/suggest.h"
#include "ctl/remote/terminal.h"

/* A group can be paused before its first pop, but the name is more likely to be misspelled. */
static bool pause_unknown_group(struct client *client, const struct options *options, bool paused)
{
    const char *name = options->value[OPT_GROUP];
    if (!paused)
        return client_not_found(client, "consumer group", default_group_as("(default)", name));
    terminal_note("%s has no %s. The pause would hold a group of that name once it starts.",
                  options->queue, default_group_or_named(&client->arena, name));
    client->exit_code = CTL_NOT_FOUND;
    return terminal_confirm(options->value[OPT_YES]);
}

static bool pause_group(struct client *client, const struct options *options, bool paused)
{
    struct json_value group;
    if (!group_look_up(client, options, &group) ||
        (!json_present(group) && !pause_unknown_group(client, options, paused)))
        return false;
    client_path(client, "consumer-groups/:/queues/:/:", options->value[OPT_GROUP], options->queue,
                paused ? "pause" : "resume");
    return client_call(client, "POST", json_tree_new());
}

/* configure would create a misspelled queue, and the real one would keep running. */
static bool pause_queue(struct client *client, const struct options *options, bool paused)
{
    return client_require_queue(client, options->queue) &&
           queue_options_set(client, options,
                             slice_of(paused ? "{\"paused\":true}" : "{\"paused\":false}"));
}

void pause_report_remaining(struct client *client, const struct options *options)
{
    const char *only = options->value[OPT_GROUP];
    client_path(client, "resources/queues/:/why?limit=1", options->queue);
    if (!client_send(client, "GET", (struct slice){0})) {
        terminal_note("Cannot tell whether anything is still paused: %s", client->error.text);
        return;
    }
    if (answer_is_true(client->answer, "maintenance.pop"))
        terminal_note("Nothing is delivered yet, because pop maintenance is on.");
    if (answer_is_true(client->answer, "paused")) {
        terminal_note("The group receives nothing yet, because the whole queue is paused too.");
        suggest_note(options, "  To continue:", (struct suggestion){.command = "resume"});
    }
    struct json_value group;
    for (struct json_iter it = answer_each(client->answer, "groups");
         only == NULL && json_next(&it, &group);) {
        const char *name = answer_text(&client->arena, group, "name");
        if (!answer_is_true(group, "paused"))
            continue;
        terminal_note("The %s is still paused.", default_group_or_named(&client->arena, name));
        suggest_note(options,
                     "  To continue:", (struct suggestion){.command = "resume", .group = name});
    }
}

static bool pause_set(struct client *client, const struct options *options, bool paused)
{
    const char *group = options->value[OPT_GROUP], *verb = paused ? "Paused" : "Resumed";
    if (!(group != NULL ? pause_group : pause_queue)(client, options, paused))
        return false;
    if (options->value[OPT_JSON])
        answer_print(client->answer);
    else if (group != NULL)
        terminal_print("%s %s on %s.", verb, default_group_as("the default group", group),
                       options->queue);
    else
        terminal_print("%s %s.", verb, options->queue);
    if (!paused)
        pause_report_remaining(client, options);
    return true;
}

bool command_pause(struct client *client, const struct options *options)
{
    return pause_set(client, options, true);
}

bool command_resume(struct client *client, const struct options *options)
{
    return pause_set(client, options, false);
}
