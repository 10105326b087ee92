/* The commands that change a consumer group: seek and unsubscribe. */
#include "ctl/remote/commands.h"
#include "ctl/remote/terminal.h"

static bool seek_call(struct client *client, const struct options *options, bool dry_run)
{
    const char *group = options->value[OPT_GROUP], *partition = options->value[OPT_PARTITION];
    const char *to = options->value[OPT_TO];
    struct json_object *body = json_tree_new();
    json_tree_add_bool(body, "dryRun", dry_run);
    if (strcmp(to, "end") == 0)
        json_tree_add_bool(body, "toEnd", true);
    else
        json_tree_add_text(body, "timestamp",
                           strcmp(to, "start") == 0 ? "1970-01-01T00:00:00Z" : to);
    if (partition != NULL)
        client_path(client, "consumer-groups/:/queues/:/partitions/:/seek", group, options->queue,
                    partition);
    else
        client_path(client, "consumer-groups/:/queues/:/seek", group, options->queue);
    return client_call(client, "POST", body);
}

/* Finds the group on the queue. A seek would create a misspelled group, which then holds back
 * retention. This also fails on a broker too old to know dryRun, whose listing has no `groups`. */
static bool group_find(struct client *client, const struct options *options,
                       struct json_value *group)
{
    client_path(client, "consumer-groups?count=true&queue=:&consumerGroup=:", options->queue,
                options->value[OPT_GROUP]);
    if (!client_call(client, "GET", NULL))
        return false;
    *group = answer_first(client->answer, "groups");
    return json_present(*group) ||
           (client_require_queue(client, options->queue) &&
            client_not_found(client, "consumer group", options->value[OPT_GROUP]));
}

bool command_seek(struct client *client, const struct options *options)
{
    struct json_value group;
    if (!group_find(client, options, &group) || !seek_call(client, options, true))
        return false;
    struct json_value plan = client->answer;
    terminal_note("Messages to skip: %lld. To deliver again: %lld. Leases to end: %lld.",
                  answer_int(plan, "skipped"), answer_int(plan, "redelivered"),
                  answer_int(plan, "leases"));
    bool dry_run = options->value[OPT_DRY_RUN];
    if (!dry_run &&
        !(terminal_confirm(options->value[OPT_YES]) && seek_call(client, options, false)))
        return false;
    if (options->value[OPT_JSON])
        answer_print(client->answer);
    else if (!dry_run)
        terminal_print("Cursors moved: %lld.", answer_int(plan, "partitions"));
    return true;
}

bool command_unsubscribe(struct client *client, const struct options *options)
{
    const char *name = options->value[OPT_GROUP];
    struct json_value group = {0};
    if (!group_find(client, options, &group))
        return false;
    terminal_note("%s will lose its position on %s. Messages it has not consumed: %lld.", name,
                  options->queue, answer_int(group, "totalLag"));
    bool dry_run = options->value[OPT_DRY_RUN];
    client_path(client, "consumer-groups/:/queues/:", name, options->queue);
    if (!dry_run &&
        !(terminal_confirm(options->value[OPT_YES]) && client_call(client, "DELETE", NULL)))
        return false;
    if (options->value[OPT_JSON])
        answer_print(dry_run ? group : client->answer);
    else if (!dry_run)
        terminal_print("Removed %s from %s.", name, options->queue);
    return true;
}
