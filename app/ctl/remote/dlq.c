/* The commands that change dead letters: dlq replay and purge. */
#include "ctl/remote/commands.h"
#include "ctl/remote/default_group.h"
#include "ctl/remote/terminal.h"

enum { REPLAY_STEP = 1000 };

/* Replays up to `limit` dead letters that failed no later than `to`. Limit 0 is a dry run. */
static bool replay_call(struct client *client, const struct options *options, const char *to,
                        long long limit)
{
    static const enum option_id filters[] = {OPT_GROUP, OPT_PARTITION, OPT_REASON, OPT_CAUSE,
                                             OPT_FROM};
    struct json_object *body = json_tree_new();
    json_tree_add_text(body, "queue", options->queue);
    for (size_t i = 0; i < sizeof filters / sizeof *filters; i++)
        json_tree_add_text(body, options_parameter(filters[i]), options->value[filters[i]]);
    json_tree_add_text(body, "to", to);
    json_tree_add_bool(body, "onlyFailedGroup", options->value[OPT_ALL_GROUPS] == NULL);
    if (limit > 0 && answer_has(client->answer, "next"))
        json_tree_add_text(body, "startAt", answer_text(&client->arena, client->answer, "next"));
    if (limit == 0)
        json_tree_add_bool(body, "dryRun", true);
    else
        json_tree_add_int(body, "limit", limit < REPLAY_STEP ? limit : REPLAY_STEP);
    client_path(client, "dlq/replay");
    client_allow_repeat(client, limit == 0);
    return client_call(client, "POST", body);
}

/* With --limit, a second run would replay as many again. */
static bool replay_report_stop(struct client *client, const struct options *options,
                               long long replayed, long long wanted)
{
    long long left = wanted - replayed;
    const char *doubt = "";
    if (client_take_doubt(client))
        doubt = answer_format(&client->arena,
                              "; the outcome is unknown: up to %lld more may have been replayed",
                              left < REPLAY_STEP ? left : REPLAY_STEP);
    const char *advice = options->value[OPT_LIMIT] == NULL ? "it is safe to run again"
                         : *doubt != '\0'
                             ? "count the rest with dlq list before you run it again"
                             : answer_format(&client->arena, "continue with --limit %lld", left);
    return terminal_error("stopped after %lld of %lld%s; %s", replayed, wanted, doubt, advice);
}

/* Continues from the dry run in client->answer. Its time excludes messages that fail again. */
static bool replay_steps(struct client *client, const struct options *options, long long wanted,
                         long long *replayed)
{
    const char *to = answer_text(&client->arena, client->answer, "to");
    while (*replayed < wanted && answer_int(client->answer, "remaining") > 0) {
        if (!replay_call(client, options, to, wanted - *replayed))
            return replay_report_stop(client, options, *replayed, wanted);
        *replayed += answer_int(client->answer, "replayed");
        terminal_progress("Replayed %lld of %lld", *replayed, wanted);
    }
    return true;
}

bool command_dlq_replay(struct client *client, const struct options *options)
{
    if (!replay_call(client, options, options->value[OPT_TO], 0))
        return false;
    struct json_value plan = client->answer;
    long long matching = answer_int(plan, "remaining"), unreadable = answer_int(plan, "unreadable");
    long long limit = options_number(options, OPT_LIMIT, matching), replayed = 0;
    long long wanted = limit < matching ? limit : matching;
    terminal_note("Dead letters to replay: %lld.", wanted);
    terminal_note("Messages to skip: 0. To deliver again: up to %lld to each group.", wanted);
    if (unreadable > 0)
        terminal_note("Dead letters that stay because they have no payload: %lld.", unreadable);
    if (answer_has(plan, "expired"))
        terminal_note("Of those, the payload had expired: %lld.", answer_int(plan, "expired"));
    if (wanted > 0 && options->value[OPT_ALL_GROUPS] == NULL)
        terminal_note("%s", answer_text(&client->arena, plan, "note"));
    else if (wanted > 0)
        terminal_note(
            "%s Groups: %s", answer_text(&client->arena, plan, "note"),
            default_group_reword(&client->arena, answer_text(&client->arena, plan, "groups")));
    bool dry_run = options->value[OPT_DRY_RUN];
    if (!dry_run && wanted > 0 &&
        !(terminal_confirm(options->value[OPT_YES]) &&
          replay_steps(client, options, wanted, &replayed)))
        return false;
    long long remaining = answer_int(client->answer, "remaining");
    if (remaining > 0 &&
        answer_has(client->answer, "next")) /* a step by cause counts only a part */
        remaining = matching - replayed;
    if (options->value[OPT_JSON])
        terminal_print("{\"replayed\":%lld,\"remaining\":%lld,\"unreadable\":%lld}", replayed,
                       remaining, unreadable);
    else if (!dry_run)
        terminal_print("Replayed %lld, %lld remaining.", replayed, remaining);
    return true;
}

/* Deletes what the listing in client->answer counted, and nothing that failed since. */
static bool purge_counted(struct client *client, const struct options *options)
{
    struct json_value newest = answer_first(client->answer, "messages");
    client_path(client, "dlq?queue=:", options->queue);
    client_parameter(client, "to", answer_text(&client->arena, newest, "failedAt"));
    client_filters(client, options);
    terminal_progress("Deleting...");
    return client_call(client, "DELETE", NULL);
}

bool command_dlq_purge(struct client *client, const struct options *options)
{
    if (!client_require_queue(client, options->queue))
        return false;
    client_path(client, "dlq?count=true&limit=1&queue=:", options->queue);
    client_filters(client, options);
    if (!client_call(client, "GET", NULL))
        return false;
    long long matching = answer_int(client->answer, "total");
    terminal_note("Dead letters to delete permanently: %lld.", matching);
    bool dry_run = options->value[OPT_DRY_RUN];
    if (!dry_run && matching > 0 &&
        !(terminal_confirm(options->value[OPT_YES]) && purge_counted(client, options)))
        return false;
    long long deleted = answer_int(client->answer, "deleted");
    if (options->value[OPT_JSON])
        terminal_print("{\"matched\":%lld,\"deleted\":%lld}", matching, deleted);
    else if (!dry_run)
        terminal_print("Deleted %lld.", deleted);
    return true;
}
