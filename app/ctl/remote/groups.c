/* The commands that change a consumer group: seek and unsubscribe. */
#include "ctl/remote/groups.h"

#include "base/exit_code.h"
#include "ctl/remote/commands.h"
#include "ctl/remote/default_group.h"
#include "ctl/remote/terminal.h"

static bool seek_call(struct client *client, const struct options *options, bool dry_run)
{
    const char *group = options->value[OPT_GROUP], *partition = options->value[OPT_PARTITION];
    const char *to = options->value[OPT_TO];
    struct json_object *body = json_tree_new();
    json_tree_add_bool(body, "dryRun", dry_run);
    if (options->value[OPT_OFFSET] != NULL)
        json_tree_add_int(body, "offset", options_number(options, OPT_OFFSET, 0));
    else if (strcmp(to, "end") == 0)
        json_tree_add_bool(body, "toEnd", true);
    else
        json_tree_add_text(body, "timestamp",
                           strcmp(to, "start") == 0 ? "1970-01-01T00:00:00Z" : to);
    if (partition != NULL)
        client_path(client, "consumer-groups/:/queues/:/partitions/:/seek", group, options->queue,
                    partition);
    else
        client_path(client, "consumer-groups/:/queues/:/seek", group, options->queue);
    if (!dry_run)
        client_parameter(client, "counts", "true");
    client_allow_repeat(client, dry_run);
    return client_call(client, "POST", body);
}

bool group_look_up(struct client *client, const struct options *options, struct json_value *group)
{
    client_path(client, "consumer-groups?count=true&queue=:&consumerGroup=:", options->queue,
                options->value[OPT_GROUP]);
    if (!client_call(client, "GET", NULL))
        return false;
    *group = answer_first(client->answer, "groups");
    return json_present(*group) || client_require_queue(client, options->queue);
}

static bool group_find(struct client *client, const struct options *options,
                       struct json_value *group)
{
    return group_look_up(client, options, group) &&
           (json_present(*group) ||
            client_not_found(client, "consumer group",
                             default_group_as("(default)", options->value[OPT_GROUP])));
}

static bool seek_check_target(struct client *client, const struct options *options)
{
    bool has_offset = options->value[OPT_OFFSET] != NULL, has_to = options->value[OPT_TO] != NULL;
    if (!has_offset && !has_to)
        return client_wrong_usage(client, "--offset or --to is required");
    if (has_offset && has_to)
        return client_wrong_usage(client, "give --offset or --to, not both");
    if (has_offset && options->value[OPT_PARTITION] == NULL)
        return client_wrong_usage(client, "--offset needs --partition");
    return true;
}

bool command_seek(struct client *client, const struct options *options)
{
    if (!seek_check_target(client, options) || !client_require_queue(client, options->queue) ||
        !seek_call(client, options, true))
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
        terminal_print("Cursors moved: %lld. Messages skipped: %lld. Delivered again: %lld.",
                       answer_int(plan, "partitions"), answer_int(client->answer, "skipped"),
                       answer_int(client->answer, "redelivered"));
    return true;
}

/* Says what a removal does to a consumer that pops afterwards. `group` is an entry of why, or
 * JSON_ABSENT. */
static void unsubscribe_announce(struct arena *arena, const char *name, struct json_value group)
{
    if (json_present(group))
        terminal_note("Messages to skip: %lld. To deliver again: %s%lld. This applies if a "
                      "consumer of the group pops afterwards.",
                      answer_int(group, "skippedIfRemoved"),
                      answer_is_true(group, "removalExact") ? "" : "up to ",
                      answer_int(group, "redeliveredIfRemoved"));
    else
        terminal_note("If a consumer returns, it may skip those, or receive every stored message "
                      "again. The broker gives no count for this group.");
    if (answer_int(group, "leases") > 0)
        terminal_note("queenctl: warning: %s is not idle; leases that its consumers hold now: %lld",
                      name, answer_int(group, "leases"));
    else if (json_present(group) && !answer_is_true(group, "idle"))
        terminal_note("queenctl: warning: %s is not idle and may still be in use; last active: %s",
                      name, answer_text(arena, group, "lastActiveAt"));
}

/* The group's entry in the queue's diagnosis. It is JSON_ABSENT if the group has no cursor. */
static bool group_diagnose(struct client *client, const struct options *options,
                           struct json_value *group)
{
    const char *name = options->value[OPT_GROUP];
    client_path(client, "resources/queues/:/why?limit=1&consumerGroup=:", options->queue, name);
    /* A group can subscribe to a queue that does not exist yet. */
    if (!client_send(client, "GET", (struct slice){0}) && client->exit_code != CTL_NOT_FOUND)
        return terminal_error("%s", client->error.text);
    for (struct json_iter it = answer_each(client->answer, "groups"); json_next(&it, group);)
        if (strcmp(answer_text(&client->arena, *group, "name"), name) == 0)
            return true;
    *group = (struct json_value){0};
    return true;
}

bool command_unsubscribe(struct client *client, const struct options *options)
{
    const char *name = options->value[OPT_GROUP];
    struct json_value group = {0}, diagnosis = {0};
    if (!group_find(client, options, &group) || !group_diagnose(client, options, &diagnosis))
        return false;
    if (answer_has(group, "reader"))
        return terminal_error("this group belongs to the reading queue %s; "
                              "remove %s from its option from",
                              answer_text(&client->arena, group, "reader"), options->queue);
    terminal_note("%s will lose its position on %s. Messages it has not consumed: %lld.",
                  default_group_as("The default group", name), options->queue,
                  answer_int(group, "totalLag"));
    if (!answer_is_true(group, "notSubscribed"))
        unsubscribe_announce(&client->arena, default_group_as("the default group", name),
                             diagnosis);
    if (answer_has(group, "ownOptions"))
        terminal_note("Its own options are deleted: %s",
                      answer_compact(&client->arena, answer_get(group, "ownOptions")));
    bool dry_run = options->value[OPT_DRY_RUN];
    client_path(client, "consumer-groups/:/queues/:", name, options->queue);
    if (!dry_run &&
        !(terminal_confirm(options->value[OPT_YES]) && client_call(client, "DELETE", NULL)))
        return false;
    if (options->value[OPT_JSON])
        answer_print(dry_run ? group : client->answer);
    else if (!dry_run)
        terminal_print("Removed %s from %s.", default_group_as("the default group", name),
                       options->queue);
    return true;
}
