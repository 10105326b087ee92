/* queenctl suspend. */
#include "base/exit_code.h"
#include "base/uuid.h"
#include "ctl/remote/columns.h"
#include "ctl/remote/commands.h"
#include "ctl/remote/terminal.h"

#include <unistd.h>

enum { TIMEOUT_DEFAULT_S = 60, LOOK_US = 200000 };

static const struct column suspension_columns[] = {
    {"TENANT", "tenant", COLUMN_NAME},          {"SINCE", "createdAt", COLUMN_NAME},
    {"BY", "createdBy", COLUMN_NAME},           {"REASON", "reason", COLUMN_PROSE},
    {"WAITING FOR", "waitingFor", COLUMN_JSON}, {0},
};

static bool suspensions_get(struct client *client)
{
    client_path(client, "system/suspensions");
    return client_call(client, "GET", NULL);
}

static bool suspensions_show(struct client *client, const struct options *options)
{
    if (!suspensions_get(client))
        return false;
    if (options->value[OPT_JSON])
        answer_print(client->answer);
    else if (columns_print(suspension_columns, answer_each(client->answer, "suspensions")) == 0)
        terminal_note("No tenant is suspended.");
    return true;
}

static bool suspension_send(struct client *client, const struct options *options, bool suspends)
{
    struct json_object *body = json_tree_new();
    json_tree_add_text(body, "tenant", options->queue);
    json_tree_add_bool(body, "suspended", suspends);
    json_tree_add_text(body, "reason", options->value[OPT_REASON]);
    client_path(client, "system/suspensions");
    client_allow_repeat(client, suspends);
    return client_call(client, "POST", body);
}

static bool suspension_refresh(struct client *client, const char *tenant, struct json_value *out)
{
    if (!suspensions_get(client))
        return false;
    for (struct json_iter it = answer_each(client->answer, "suspensions"); json_next(&it, out);)
        if (strcasecmp(answer_text(&client->arena, *out, "tenant"), tenant) == 0)
            return true;
    client->exit_code = CTL_FAILED;
    return terminal_error("somebody has ended the suspension meanwhile");
}

static size_t hosts_count(struct json_value suspension, bool away)
{
    struct json_value host;
    size_t count = 0;
    for (struct json_iter it = answer_each(suspension, "waitingFor"); json_next(&it, &host);)
        count += answer_is_true(host, "away") == away;
    return count;
}

static void hosts_note(struct arena *arena, struct json_value suspension)
{
    struct json_value host;
    for (struct json_iter it = answer_each(suspension, "waitingFor"); json_next(&it, &host);)
        terminal_note("%s (%s) may have %s; it last reported at %s.",
                      answer_text(arena, host, "host"), answer_text(arena, host, "instance"),
                      answer_is_true(host, "away") ? "spooled pushes, and is away"
                                                   : "requests or spooled pushes",
                      answer_text(arena, host, "lastSeenAt"));
}

/* Hosts that are away will not answer, so only the user can say that they are gone for good. */
static bool suspension_await(struct client *client, const struct options *options,
                             struct json_value *suspension)
{
    int64_t seconds = options_number(options, OPT_TIMEOUT, TIMEOUT_DEFAULT_S);
    uint64_t until_ms = clock_mono_ms() + (uint64_t)seconds * 1000;
    while (hosts_count(*suspension, false) > 0 && clock_mono_ms() < until_ms) {
        (void)usleep(LOOK_US);
        if (!suspension_refresh(client, options->queue, suspension))
            return false;
    }
    hosts_note(&client->arena, *suspension);
    client->exit_code = CTL_FAILED;
    if (hosts_count(*suspension, false) > 0)
        return terminal_error("the tenant stays suspended, but not every host has confirmed that "
                              "within %lld s; run the command again",
                              (long long)seconds);
    return hosts_count(*suspension, true) == 0 || options->value[OPT_YES] != NULL ||
           terminal_error("the tenant stays suspended; start these hosts and run the command "
                          "again, or add --yes if they are gone for good");
}

static bool suspension_end(struct client *client, const struct options *options)
{
    if (!suspension_send(client, options, false))
        return false;
    if (!answer_is_true(client->answer, "removed"))
        return client_not_found(client, "suspension", options->queue);
    if (options->value[OPT_JSON])
        answer_print(client->answer);
    else
        terminal_print("Ended the suspension of %s.", options->queue);
    return true;
}

bool command_suspend(struct client *client, const struct options *options)
{
    bool undoes = options->value[OPT_UNDO] != NULL;
    bool lists =
        !undoes && options->value[OPT_REASON] == NULL && options->value[OPT_TENANT] == NULL;
    if (options->queue == NULL && lists)
        return suspensions_show(client, options);
    if (options->queue == NULL || !uuid_read(slice_of(options->queue), &(struct uuid){0}))
        return client_wrong_usage(client, "the argument must be the tenant's UUID");
    if (undoes)
        return suspension_end(client, options);
    if (!suspension_send(client, options, true))
        return false;
    struct json_value suspension = client->answer;
    if (!suspension_await(client, options, &suspension))
        return false;
    if (options->value[OPT_JSON])
        answer_print(suspension);
    else
        terminal_print("Suspended %s. No running host has a request or a spooled push of it.",
                       options->queue);
    return true;
}
