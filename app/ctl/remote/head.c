/* The commands that act on a group's next messages in one partition: dlq add and end-lease. */
#include "ctl/remote/commands.h"
#include "ctl/remote/default_group.h"
#include "ctl/remote/terminal.h"
#include "ctl/remote/why_cursor.h"

static bool add_call(struct client *client, const struct options *options, struct json_value cursor)
{
    struct json_value message = why_cursor_culprit(cursor);
    struct json_object *body = json_tree_new();
    json_tree_add_text(body, "consumerGroup", options->value[OPT_GROUP]);
    json_tree_add_text(body, "error", options->value[OPT_REASON]);
    if (options->value[OPT_END_LEASE])
        json_tree_add_bool(body, "endLease", true);
    client_path(client, "messages/:/:/dlq", answer_text(&client->arena, cursor, "partitionId"),
                answer_text(&client->arena, message, "transactionId"));
    client_parameter(client, "offset",
                     answer_format(&client->arena, "%lld", answer_int(message, "offset")));
    return client_call(client, "POST", body);
}

/* Says what dead-lettering the message will do. */
static void add_announce(struct arena *arena, const struct options *options,
                         struct json_value cursor)
{
    struct json_value message = why_cursor_culprit(cursor);
    bool leased = answer_has(cursor, "leasedUntil"), ends_lease = options->value[OPT_END_LEASE];
    terminal_note("Message to dead-letter for %s: offset %lld, transaction %s.",
                  default_group_as("the default group", options->value[OPT_GROUP]),
                  answer_int(message, "offset"), answer_text(arena, message, "transactionId"));
    long long batch = leased && ends_lease ? answer_int(cursor, "batchSize") : 0;
    terminal_note("Messages to skip: 1. To deliver again: %lld. Leases to end: %d.",
                  batch > 0 ? batch - 1 : 0, leased && ends_lease);
    const char *doubt = why_cursor_doubt(arena, cursor);
    /* The group may have moved on since why suggested the command. */
    if (doubt == NULL && answer_int(cursor, "attempts") <= leased &&
        answer_int(cursor, "expiries") == 0 && !answer_has(cursor, "lastError") &&
        !answer_has(cursor, "failing"))
        doubt = "it has not failed yet";
    if (doubt != NULL)
        terminal_note("This may be the wrong message: %s.", doubt);
    if (leased && !ends_lease)
        terminal_note("It is leased until %s. Before then, an admin must add --end-lease.",
                      answer_text(arena, cursor, "leasedUntil"));
}

bool command_dlq_add(struct client *client, const struct options *options)
{
    const char *group = options->value[OPT_GROUP], *partition = options->value[OPT_PARTITION];
    client_path(client, "resources/queues/:/why?consumerGroup=:&partition=:", options->queue, group,
                partition);
    if (!client_call(client, "GET", NULL))
        return false;
    struct json_value cursor = answer_first(client->answer, "partitions");
    if (!answer_has(why_cursor_culprit(cursor), "transactionId"))
        return client_not_found(client, "the group's next message in partition", partition);
    add_announce(&client->arena, options, cursor);
    bool dry_run = options->value[OPT_DRY_RUN];
    if (!dry_run &&
        !(terminal_confirm(options->value[OPT_YES]) && add_call(client, options, cursor)))
        return false;
    if (options->value[OPT_JSON])
        answer_print(dry_run ? cursor : client->answer);
    else if (!dry_run)
        terminal_print("Moved it to the dead letters.");
    if (answer_is_true(client->answer, "leaseEnded"))
        terminal_note("Ended a lease. Messages that are delivered again: %lld.",
                      answer_int(client->answer, "redelivered"));
    return true;
}

static bool end_lease_call(struct client *client, const struct options *options, bool dry_run)
{
    struct json_object *body = json_tree_new();
    json_tree_add_bool(body, "dryRun", dry_run);
    client_path(client, "consumer-groups/:/queues/:/partitions/:/end-lease",
                options->value[OPT_GROUP], options->queue, options->value[OPT_PARTITION]);
    client_allow_repeat(client, dry_run);
    return client_call(client, "POST", body);
}

/* What becomes of a message that has used up maxDeliveries; "" if there is none. */
static const char *end_lease_loss(struct arena *arena, struct json_value answer)
{
    if (!answer_has(answer, "exhausted"))
        return "";
    bool dropped = strcmp(answer_text(arena, answer, "exhausted.outcome"), "dropped") == 0;
    return dropped ? " To be dropped: 1." : " To become a dead letter: 1.";
}

static long long end_lease_redelivered(struct json_value answer)
{
    return answer_int(answer, "redelivered") - answer_has(answer, "exhausted");
}

bool command_end_lease(struct client *client, const struct options *options)
{
    if (!end_lease_call(client, options, true))
        return false;
    bool leased = answer_is_true(client->answer, "ended"), dry_run = options->value[OPT_DRY_RUN];
    terminal_note("Messages to skip: 0. To deliver again: %lld. Leases to end: %d.%s",
                  end_lease_redelivered(client->answer), leased,
                  end_lease_loss(&client->arena, client->answer));
    if (leased && !answer_has(client->answer, "exhausted"))
        terminal_note("If the consumer is still working on them, they are processed twice.");
    if (leased && !dry_run &&
        !(terminal_confirm(options->value[OPT_YES]) && end_lease_call(client, options, false)))
        return false;
    if (options->value[OPT_JSON])
        answer_print(client->answer);
    else if (!answer_is_true(client->answer, "ended"))
        terminal_print("The group has no lease in this partition; nothing was changed.");
    else if (!dry_run)
        terminal_print("Ended the lease. Messages that are delivered again: %lld.%s",
                       end_lease_redelivered(client->answer),
                       end_lease_loss(&client->arena, client->answer));
    return true;
}
