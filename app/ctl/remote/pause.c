/* queenctl pause and resume, for a queue or for one of its groups. */
#include "ctl/remote/commands.h"
#include "ctl/remote/groups.h"
#include "ctl/remote/queue_options.h"
#include "ctl/remote/terminal.h"

static bool pause_group(struct client *client, const struct options *options, bool paused)
{
    struct json_value group;
    if (!group_find(client, options, &group))
        return false;
    client_path(client, "consumer-groups/:/queues/:/:", options->value[OPT_GROUP], options->queue,
                paused ? "pause" : "resume");
    if (!client_call(client, "POST", json_tree_new()))
        return false;
    if (!paused && answer_is_true(group, "queuePaused"))
        terminal_note("The group receives nothing yet, because the whole queue is paused too.");
    return true;
}

/* configure would create a misspelled queue, and the real one would keep running. */
static bool pause_queue(struct client *client, const struct options *options, bool paused)
{
    return client_require_queue(client, options->queue) &&
           queue_options_set(client, options,
                             slice_of(paused ? "{\"paused\":true}" : "{\"paused\":false}"));
}

static bool pause_set(struct client *client, const struct options *options, bool paused)
{
    const char *group = options->value[OPT_GROUP], *verb = paused ? "Paused" : "Resumed";
    if (!(group != NULL ? pause_group : pause_queue)(client, options, paused))
        return false;
    if (options->value[OPT_JSON])
        answer_print(client->answer);
    else if (group != NULL)
        terminal_print("%s %s on %s.", verb, group, options->queue);
    else
        terminal_print("%s %s.", verb, options->queue);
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
