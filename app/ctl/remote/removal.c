/* queenctl delete, clear, erase and truncate: each says what would be lost, and asks. */
#include "base/exit_code.h"
#include "ctl/remote/commands.h"
#include "ctl/remote/terminal.h"

/* Of timers or schedules. Only one page is counted. */
struct page_count {
    long long rows;
    bool more;
};

static bool page_count(struct client *client, const char *pattern, const char *queue,
                       const char *member, struct page_count *out)
{
    struct json_value row;
    client_path(client, pattern, queue);
    if (!client_call(client, "GET", NULL))
        return false;
    *out = (struct page_count){.more = answer_is_true(client->answer, "truncated")};
    for (struct json_iter it = answer_each(client->answer, member); json_next(&it, &row);)
        out->rows++;
    return true;
}

/* *queue is JSON_ABSENT if there is none. */
static bool queue_look_up(struct client *client, const char *name, struct json_value *queue)
{
    client_path(client, "resources/queues/:?limit=1", name);
    bool found = client_send(client, "GET", (struct slice){0});
    *queue = found ? client->answer : (struct json_value){0};
    return found || client->exit_code == CTL_NOT_FOUND || terminal_error("%s", client->error.text);
}

/* Says how many held jobs would be lost. Returns their member of the JSON output, or "". */
static const char *removal_note_held(struct client *client, long long held)
{
    enum { COUNT_LIMIT = 10000 }; /* of the broker */
    if (held == 0)
        return "";
    terminal_note("Held jobs of flows that go too: %lld%s.", held, held >= COUNT_LIMIT ? "+" : "");
    return answer_format(&client->arena, ",\"held\":%lld", held);
}

/* Checks the queue's protection, and asks unless this is a dry run. */
static bool removal_confirm(struct client *client, const struct options *options,
                            struct json_value queue)
{
    client->exit_code = CTL_FAILED;
    if (answer_is_true(queue, "options.protected") && options->value[OPT_OVERRIDE] == NULL) {
        if (options->value[OPT_DRY_RUN] == NULL)
            return terminal_error(
                "%s is protected and was not changed; an admin can add --override", options->queue);
        terminal_note("%s is protected, so this needs --override.", options->queue);
    }
    return options->value[OPT_DRY_RUN] != NULL || terminal_confirm(options->value[OPT_YES]);
}

/* Sends the DELETE for the current path, unless this is a dry run. */
static bool removal_send(struct client *client, const struct options *options,
                         struct json_value queue)
{
    return removal_confirm(client, options, queue) &&
           (options->value[OPT_DRY_RUN] != NULL || client_call(client, "DELETE", NULL));
}

/* Joins the member `path` of a list's elements with commas. NULL if there is none. It leaves out
 * the elements that have the member `skipped`, unless that is NULL. */
static const char *removal_names(struct arena *arena, struct json_iter list, const char *path,
                                 const char *skipped)
{
    const char *names = NULL;
    for (struct json_value element; json_next(&list, &element);) {
        if (skipped != NULL && answer_has(element, skipped))
            continue;
        const char *name = answer_text(arena, element, path);
        names = names == NULL ? name : answer_format(arena, "%s, %s", names, name);
    }
    return names;
}

/* Names the queues that read this one. False if they keep it from being deleted. */
static bool delete_check_readers(struct client *client, const struct options *options,
                                 struct json_value queue)
{
    const char *readers =
        removal_names(&client->arena, answer_each(queue, "route.readers"), "queue", "group");
    if (readers == NULL)
        return true;
    client->exit_code = CTL_FAILED;
    if (options->value[OPT_FORCE] != NULL)
        terminal_note("These queues stop reading it, and keep their copies: %s.", readers);
    else if (options->value[OPT_DRY_RUN] != NULL)
        terminal_note("%s is read by %s, so this needs --force.", options->queue, readers);
    else
        return terminal_error("%s is read by %s and was not deleted; --force removes it from "
                              "their sources",
                              options->queue, readers);
    return true;
}

bool command_delete(struct client *client, const struct options *options)
{
    struct json_value queue;
    struct page_count timers, schedules;
    if (!queue_look_up(client, options->queue, &queue) ||
        !page_count(client, "timers/:?limit=1000", options->queue, "rows", &timers) ||
        !page_count(client, "schedules/:?limit=1000", options->queue, "schedules", &schedules))
        return false;
    /* Timers and schedules can wait for a queue that their first message will create. */
    if (!json_present(queue) && timers.rows + schedules.rows == 0)
        return client_not_found(client, "queue", options->queue);
    if (!delete_check_readers(client, options, queue))
        return false;
    long long stored = answer_int(queue, "totals.total");
    long long pending = answer_int(queue, "totals.pending");
    long long dead = answer_int(queue, "totals.deadLetter");
    terminal_note("Messages to delete permanently: %lld, of which %lld are pending. Dead letters: "
                  "%lld. Timers: %s%lld. Schedules: %s%lld.",
                  stored, pending, dead, timers.more ? "over " : "", timers.rows,
                  schedules.more ? "over " : "", schedules.rows);
    const char *held = removal_note_held(client, answer_int(queue, "held"));
    terminal_note("The options and groups go too. A later push or pop creates the queue again.");
    client_path(client, "resources/queues/:", options->queue);
    client_parameter(client, "force", options->value[OPT_FORCE] ? "true" : NULL);
    if (!removal_send(client, options, queue)) {
        /* The queue's page omits the readers that the token does not cover. */
        if (slice_is(answer_get(client->answer, "code").raw, "\"has_readers\""))
            terminal_note("--force removes it from the sources of its readers.");
        return false;
    }
    bool dry_run = options->value[OPT_DRY_RUN];
    bool deleted = !dry_run && answer_is_true(client->answer, "deleted");
    if (options->value[OPT_JSON])
        terminal_print("{\"deleted\":%s,\"messages\":%lld,\"pending\":%lld,\"deadLetters\":%lld,"
                       "\"timers\":%lld,\"schedules\":%lld,\"truncated\":%s%s}",
                       deleted ? "true" : "false", stored, pending, dead, timers.rows,
                       schedules.rows, timers.more || schedules.more ? "true" : "false", held);
    else if (!dry_run)
        terminal_print(deleted ? "Deleted %s." : "%s was already deleted.", options->queue);
    return true;
}

/* A fetch beyond the end reads no message, and answers with the partition's bounds. */
static bool partition_count(struct client *client, const struct options *options, bool has_held,
                            long long *stored)
{
    struct json_object *body = json_tree_new(), *entry = json_tree_new();
    struct json_object *entries = json_object_new_array();
    json_tree_add_text(entry, "queue", options->queue);
    json_tree_add_text(entry, "partition", options->value[OPT_PARTITION]);
    json_tree_add_int(entry, "offset", INT64_C(1) << 52);
    json_object_array_add(entries, entry);
    json_tree_add(body, "entries", entries);
    client_path_peek(client, body);
    if (!client_call(client, "POST", body))
        return false;
    struct json_value bounds = answer_first(client->answer, "entries");
    *stored = answer_int(bounds, "highWatermark") - answer_int(bounds, "logStartOffset");
    return answer_int(bounds, "highWatermark") > 0 || has_held ||
           client_not_found(client, "partition", options->value[OPT_PARTITION]);
}

bool command_clear(struct client *client, const struct options *options)
{
    struct json_value queue;
    if (!queue_look_up(client, options->queue, &queue))
        return false;
    if (!json_present(queue))
        return client_not_found(client, "queue", options->queue);
    long long stored = answer_int(queue, "totals.total");
    const char *partition = options->value[OPT_PARTITION];
    long long held_jobs =
        partition == NULL || strcmp(partition, "Default") == 0 ? answer_int(queue, "held") : 0;
    if (partition == NULL)
        terminal_note("Messages to delete permanently: %lld, of which %lld are pending.", stored,
                      answer_int(queue, "totals.pending"));
    else if (partition_count(client, options, held_jobs > 0, &stored))
        terminal_note("Messages to delete permanently: %lld.", stored);
    else
        return false;
    const char *held = removal_note_held(client, held_jobs);
    terminal_note("Messages that arrive meanwhile go too. Options, groups, dead letters, timers "
                  "and schedules stay.");
    client_path(client, "queues/:/clear", options->queue);
    client_filters(client, options);
    if (!removal_send(client, options, queue))
        return false;
    bool dry_run = options->value[OPT_DRY_RUN];
    long long cleared = dry_run ? 0 : answer_int(client->answer, "cleared");
    if (options->value[OPT_JSON])
        terminal_print("{\"messages\":%lld,\"cleared\":%lld%s}", stored, cleared, held);
    else if (!dry_run)
        terminal_print("Cleared %lld.", cleared);
    return true;
}

static bool erase_call(struct client *client, const struct options *options, bool dry_run)
{
    struct json_object *body = json_tree_new();
    json_tree_add_text(body, "partition", options->value[OPT_PARTITION]);
    json_tree_add_bool(body, "dryRun", dry_run);
    json_tree_add_bool(body, "force", options->value[OPT_FORCE] != NULL);
    json_tree_add_bool(body, "override", options->value[OPT_OVERRIDE] != NULL);
    client_path(client, "queues/:/erase", options->queue);
    client_allow_repeat(client, dry_run);
    return client_call(client, "POST", body);
}

/* A queue's counts that are not zero, as "messages 3, traces 1"; NULL if all are. */
static const char *erase_counts_text(struct client *client, struct json_value queue)
{
    const char *text = NULL;
    struct json_value kind, count;
    for (struct json_iter it = json_iterate(answer_get(queue, "counts"));
         json_next_member(&it, &kind, &count);) {
        if (slice_is(count.raw, "0"))
            continue;
        struct slice name = json_prose(kind, &client->arena);
        text = answer_format(&client->arena, "%s%s%.*s %.*s", text != NULL ? text : "",
                             text != NULL ? ", " : "", SLICE_ARGS(name), SLICE_ARGS(count.raw));
    }
    return text;
}

/* Writes the counts of the last answer, with a line for each reader. */
static void erase_report(struct client *client, void (*say)(const char *, ...), const char *title)
{
    struct json_value reader;
    const char *counts = erase_counts_text(client, client->answer);
    say("%s: %s.", title, counts != NULL ? counts : "nothing");
    for (struct json_iter it = answer_each(client->answer, "erasedReaders");
         json_next(&it, &reader);) {
        counts = erase_counts_text(client, reader);
        say("In the reading queue %s: %s.", answer_text(&client->arena, reader, "queue"),
            counts != NULL ? counts : "nothing");
    }
}

/* Names the readers that the dry run has left. False if they keep the erase from running. */
static bool erase_check_readers(struct client *client, const struct options *options)
{
    struct json_value name, reason;
    if (answer_is_true(client->answer, "complete"))
        return true;
    if (answer_has(client->answer, "reasons")) {
        for (struct json_iter it = json_iterate(answer_get(client->answer, "reasons"));
             json_next_member(&it, &name, &reason);)
            terminal_note("Copies may stay in %s (%s).", answer_text(&client->arena, name, ""),
                          answer_text(&client->arena, reason, ""));
    }
    client->exit_code = CTL_FAILED;
    if (options->value[OPT_FORCE] != NULL)
        return true;
    if (options->value[OPT_DRY_RUN] == NULL)
        return terminal_error("nothing was erased, because reading queues may keep copies; "
                              "--force erases the rest");
    terminal_note("So this needs --force.");
    return true;
}

bool command_erase(struct client *client, const struct options *options)
{
    struct json_value queue;
    client->expected_warning = "queue does not exist";
    if (!queue_look_up(client, options->queue, &queue) || !erase_call(client, options, true))
        return false;
    /* Timers can precede their queue, and traces and copies can outlast it. */
    if (!json_present(queue) && erase_counts_text(client, client->answer) == NULL &&
        answer_is_true(client->answer, "complete"))
        return client_not_found(client, "queue", options->queue);
    erase_report(client, terminal_note, "To erase permanently");
    terminal_note("Backups and copies that consumers have made stay. A later push creates the "
                  "partition again.");
    bool dry_run = options->value[OPT_DRY_RUN];
    if (!erase_check_readers(client, options) || !removal_confirm(client, options, queue) ||
        (!dry_run && !erase_call(client, options, false)))
        return false;
    if (options->value[OPT_JSON])
        terminal_print("%.*s", SLICE_ARGS(client->answer.raw));
    else if (!dry_run)
        erase_report(client, terminal_print, "Erased");
    return true;
}

/* The dry run overrides the protection, which removal_confirm() explains. The call after it names
 * the partition that was counted. */
static bool truncate_call(struct client *client, const struct options *options, bool dry_run)
{
    struct json_object *body = json_tree_new();
    json_tree_add_text(body, "partition", options->value[OPT_PARTITION]);
    json_tree_add_int(body, "beforeOffset", options_number(options, OPT_BEFORE_OFFSET, 0));
    json_tree_add_bool(body, "dryRun", dry_run);
    json_tree_add_bool(body, "force", options->value[OPT_FORCE] != NULL);
    json_tree_add_bool(body, "override", dry_run || options->value[OPT_OVERRIDE] != NULL);
    if (!dry_run)
        json_tree_add_text(body, "partitionId",
                           answer_text(&client->arena, client->answer, "partitionId"));
    client_path(client, "queues/:/truncate", options->queue);
    client_allow_repeat(client, dry_run);
    return client_call(client, "POST", body);
}

static void truncate_note_unfinished(struct client *client)
{
    struct json_value group;
    for (struct json_iter it = answer_each(client->answer, "unfinished"); json_next(&it, &group);) {
        bool is_reader = answer_has(group, "reader");
        terminal_note("The %s %s has not finished %lld of them.",
                      is_reader ? "reading queue" : "group",
                      answer_text(&client->arena, group, is_reader ? "reader" : "consumerGroup"),
                      answer_int(group, "messages"));
    }
}

bool command_truncate(struct client *client, const struct options *options)
{
    struct json_value queue;
    if (!queue_look_up(client, options->queue, &queue))
        return false;
    if (!json_present(queue))
        return client_not_found(client, "queue", options->queue);
    if (!truncate_call(client, options, true)) {
        if (answer_has(client->answer, "unfinished"))
            terminal_note("--force deletes them, and counts them as expired unread.");
        return false;
    }
    terminal_note("Messages to delete permanently: %lld.", answer_int(client->answer, "deleted"));
    truncate_note_unfinished(client);
    if (answer_int(client->answer, "deadLettersKept") > 0)
        terminal_note("Dead letters from before that offset stay: %lld.",
                      answer_int(client->answer, "deadLettersKept"));
    bool dry_run = options->value[OPT_DRY_RUN];
    if (!removal_confirm(client, options, queue) ||
        (!dry_run && !truncate_call(client, options, false)))
        return false;
    if (options->value[OPT_JSON])
        terminal_print("%.*s", SLICE_ARGS(client->answer.raw));
    else if (!dry_run)
        terminal_print("Deleted %lld. The partition starts at offset %lld.",
                       answer_int(client->answer, "deleted"),
                       answer_int(client->answer, "logStartOffset"));
    return true;
}
