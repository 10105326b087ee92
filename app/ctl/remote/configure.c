/* queenctl configure: shows or sets the options of a queue or a group, by the broker's table of
 * options. */
#include "base/exit_code.h"
#include "ctl/remote/columns.h"
#include "ctl/remote/commands.h"
#include "ctl/remote/default_group.h"
#include "ctl/remote/deletions.h"
#include "ctl/remote/groups.h"
#include "ctl/remote/pause.h"
#include "ctl/remote/queue_options.h"
#include "ctl/remote/terminal.h"
#include "ctl/remote/typing.h"
#include "ctl/remote/usage.h"
#include "wire/duration.h"
#include "wire/json_write.h"
#include "wire/rate.h"
#include "wire/typed.h"
#include "wire/utf8.h"

#include <json-c/linkhash.h>
#include <stdlib.h>

static const struct column option_columns[] = {
    {"OPTION", "name", COLUMN_NAME},
    {"VALUE", "value", COLUMN_JSON},
    {"UNIT", "unit", COLUMN_NAME},
    {"SET BY", "setBy", COLUMN_NAMES},
    {"GROUPS WITH THEIR OWN", "groups", COLUMN_NAMES},
    {0},
};

/* The table's entry for an option, or JSON_ABSENT. */
static struct json_value table_find(struct arena *arena, struct json_value table, const char *name)
{
    struct json_value entry;
    for (struct json_iter it = answer_each(table, "options"); json_next(&it, &entry);)
        if (strcmp(answer_text(arena, entry, "name"), name) == 0)
            return entry;
    return (struct json_value){0};
}

static bool table_refuse(struct arena *arena, struct json_value table, const char *name)
{
    const char *names = "";
    struct json_value entry;
    for (struct json_iter it = answer_each(table, "options"); json_next(&it, &entry);)
        names = answer_format(arena, "%s %s", names, answer_text(arena, entry, "name"));
    (void)usage_unknown("a queue", "option", slice_of(name), names);
    terminal_note("queenctl configure QUEUE lists the options.");
    return false;
}

static void setting_write_words(struct buf *out, const char *text)
{
    buf_putc(out, '[');
    while (*text != '\0') {
        size_t length = strcspn(text, ",");
        json_write_string(out, slice_trim((struct slice){text, length}));
        text += length + (text[length] == ',');
        if (*text != '\0')
            buf_putc(out, ',');
    }
    buf_putc(out, ']');
}

/* A plain number goes to the broker as it is. */
static bool setting_write_rate(struct buf *out, const char *text)
{
    struct rate rate;
    if (strchr(text, '/') == NULL || !rate_parse(text, &rate))
        return false;
    buf_printf(out, "{\"messages\":%lld,\"perSeconds\":%lld}", (long long)rate.count,
               (long long)rate.seconds);
    return true;
}

/* Names with commas between them, unless the text is JSON. A name may look like a number. */
static void setting_write_sources(struct buf *out, const char *text)
{
    struct json_value json;
    if (json_validate(slice_of(text), &json, NULL) &&
        (strchr("[{\"", *json.raw.p) != NULL || json.type == JSON_NULL))
        buf_put_slice(out, json.raw);
    else
        setting_write_words(out, text);
}

/* A value is JSON, or else a short form of its type, or else a string. The broker judges it, and
 * reads units. */
static void setting_write_value(struct arena *arena, struct buf *out, struct json_value entry,
                                const char *text)
{
    const char *type = answer_text(arena, entry, "type");
    struct json_value json;
    if (strcmp(answer_text(arena, entry, "format"), "sources") == 0) {
        setting_write_sources(out, text);
        return;
    }
    bool is_json_condition =
        strcmp(answer_text(arena, entry, "name"), "where") == 0 && (*text == '[' || *text == '{');
    if (is_json_condition)
        type = "conditions";
    else if (strcmp(type, "string") == 0 && *text != '"')
        typing_check_name(answer_text(arena, entry, "name"), text);
    else if (json_present(entry) && strcmp(type, "string") != 0)
        text = typed_plain(slice_of(text), arena_alloc(arena, strlen(text) + 1));
    bool is_json = json_validate(slice_of(text), &json, NULL);
    if (is_json &&
        (strcmp(type, "string") != 0 || json.type == JSON_STRING || json.type == JSON_NULL))
        buf_put_slice(out, json.raw);
    else if (strcmp(type, "rate") != 0 || !setting_write_rate(out, text))
        json_write_string(out, slice_of(text));
}

/* A valid value of the option, as it is typed on the command line. */
static const char *setting_example(struct arena *arena, struct json_value entry)
{
    static const char *const by_name[][2] = {{"from", "orders,refunds"},
                                             {"where", "'data.total >= 1000'"},
                                             {"partitionBy", "data.customer"},
                                             {"retentionSinkHold", "\"\""}};
    static const char *const by_type_or_unit[][2] = {
        {"rate", "100/m"},    {"boolean", "true"},        {"string", "billing"},
        {"seconds", "1m30s"}, {"milliseconds", "1500ms"}, {"bytes", "5GB"},
        {"integer", "10"}};
    const char *type = answer_text(arena, entry, "type"), *unit = answer_text(arena, entry, "unit");
    for (size_t i = 0; i < sizeof by_name / sizeof *by_name; i++)
        if (strcmp(answer_text(arena, entry, "name"), by_name[i][0]) == 0)
            return by_name[i][1];
    for (size_t i = 0; i < sizeof by_type_or_unit / sizeof *by_type_or_unit; i++)
        if (strcmp(type, by_type_or_unit[i][0]) == 0 || strcmp(unit, by_type_or_unit[i][0]) == 0)
            return by_type_or_unit[i][1];
    const char *example = "";
    struct json_value choice;
    for (struct json_iter it = answer_each(entry, "choices"); json_next(&it, &choice);)
        example = answer_text(arena, choice, "");
    return example;
}

/* The broker's complaint begins with the option's name, and knows only the forms of JSON. */
static void setting_suggest(struct arena *arena, struct json_value table, const char *complaint,
                            bool of_group)
{
    const char *name = arena_cstr(arena, (struct slice){complaint, strcspn(complaint, " .:[")});
    struct json_value entry = table_find(arena, table, name);
    if (of_group ? answer_is_true(entry, "perGroup") : json_present(entry))
        terminal_note("For example: %s=%s, or %s=null for %s.", name, setting_example(arena, entry),
                      name, of_group ? "the queue's value" : "the default");
}

/* Writes the arguments as a JSON object. */
static bool settings_write(struct arena *arena, const struct options *options,
                           struct json_value table, struct buf *out)
{
    for (int i = 0; i < options->argument_count; i++) {
        const char *setting = options->arguments[i];
        size_t length = strcspn(setting, "=");
        const char *name = arena_cstr(arena, (struct slice){setting, length});
        struct json_value entry = table_find(arena, table, name);
        if (length == 0 || setting[length] != '=')
            return terminal_error("expected OPTION=VALUE, found %s; for example, leaseTime=5m",
                                  setting);
        if (!utf8_valid(slice_of(setting)))
            return terminal_error("%s is not valid UTF-8", name);
        if (!json_present(entry))
            return table_refuse(arena, table, name);
        /* An unset shell variable must neither end an intake nor widen it. */
        if (queue_options_is_rewritten(name) && setting[length + 1] == '\0')
            return terminal_error("%s is empty; to remove it, write %s=null", name, name);
        for (int earlier = 0; earlier < i; earlier++)
            if (strncmp(options->arguments[earlier], setting, length + 1) == 0)
                return terminal_error("%s is given twice", name);
        buf_putc(out, i == 0 ? '{' : ',');
        json_write_string(out, slice_of(name));
        buf_putc(out, ':');
        setting_write_value(arena, out, entry, setting + length + 1);
    }
    buf_putc(out, '}');
    return true;
}

/* Adds to an option's row where a group has it from, or which groups of a queue have their own. */
static void row_write_owners(struct buf *row, struct json_value owner, const char *name)
{
    if (answer_has(owner, "consumerGroup")) {
        bool is_own = answer_has(answer_get(owner, "ownOptions"), name);
        buf_printf(row, ",\"setBy\":[\"%s\"]", is_own ? "group" : "queue");
        return;
    }
    struct json_value groups = answer_get(owner, "groupOptions"), group, own;
    if (!json_present(groups))
        return;
    const char *separator = "";
    BUF_PUT_LITERAL(row, ",\"groups\":[");
    for (struct json_iter it = json_iterate(groups); json_next_member(&it, &group, &own);) {
        if (!answer_has(own, name))
            continue;
        buf_printf(row, "%s%.*s", separator, SLICE_WHOLE(group.raw));
        separator = ",";
    }
    buf_putc(row, ']');
}

/* `owner` describes a queue or a group. `names` is an object whose keys are the options to show,
 * unless it is JSON_ABSENT: then all are. */
static void configure_print(struct arena *arena, struct json_value owner, struct json_value table,
                            struct json_value names)
{
    bool by_table = !json_present(names);
    struct json_iter it = by_table ? answer_each(table, "options") : json_iterate(names);
    struct buf rows = {0};
    struct json_value key, value;
    while (by_table ? json_next(&it, &key) : json_next_member(&it, &key, &value)) {
        const char *name = answer_text(arena, key, by_table ? "name" : "");
        struct json_value entry = table_find(arena, table, name);
        value = queue_options_get(owner, name);
        value = json_present(value) ? value : answer_get(entry, "default");
        buf_printf(&rows, "%c{\"name\":", rows.n == 0 ? '[' : ',');
        json_write_string(&rows, slice_of(name));
        buf_printf(&rows, ",\"value\":%s,\"unit\":",
                   json_present(value) ? answer_compact(arena, value) : "null");
        json_write_string(&rows, slice_of(answer_text(arena, entry, "unit")));
        row_write_owners(&rows, owner, name);
        buf_putc(&rows, '}');
    }
    buf_putc(&rows, ']');
    if (rows.n > 1)
        columns_print(option_columns,
                      json_iterate((struct json_value){JSON_ARRAY, buf_slice(&rows)}));
    buf_free(&rows);
}

static bool configure_send(struct client *client, const struct options *options,
                           struct slice wanted)
{
    if (!queue_options_try(client, options, wanted))
        return false;
    if (options->value[OPT_DRY_RUN] == NULL)
        return deletions_confirm(client, options) && queue_options_set(client, options, wanted);
    deletions_print(client);
    terminal_note("This is a dry run, so nothing was changed.");
    return true;
}

/* `exists`: the queue did before. */
static bool configure_set(struct client *client, const struct options *options,
                          struct json_value table, bool exists)
{
    struct buf wanted = {0};
    bool done = settings_write(&client->arena, options, table, &wanted);
    if (!done)
        client->exit_code = CTL_USAGE;
    done = done && configure_send(client, options, buf_slice(&wanted));
    if (!done && client->status == 400)
        setting_suggest(&client->arena, table, answer_text(&client->arena, client->answer, "error"),
                        options->value[OPT_GROUP] != NULL);
    if (!exists && answer_is_true(client->answer, "configured"))
        terminal_note("Created the queue %s.", options->queue);
    if (done && options->value[OPT_JSON])
        answer_print(client->answer);
    else if (done)
        configure_print(&client->arena, client->answer, table,
                        (struct json_value){JSON_OBJECT, buf_slice(&wanted)});
    if (done && options->value[OPT_DRY_RUN] == NULL && answer_has(client->answer, "pausedGroups"))
        pause_report_remaining(client, options);
    buf_free(&wanted);
    return done;
}

/* A group may get options before its first pop, so a misspelled name is only pointed out. */
static bool configure_group_set(struct client *client, const struct options *options,
                                struct json_value table)
{
    struct json_value group;
    if (!group_look_up(client, options, &group) || !configure_set(client, options, table, true))
        return false;
    if (!json_present(group))
        terminal_note("%s has no %s yet. The options apply once it starts.", options->queue,
                      default_group_or_named(&client->arena, options->value[OPT_GROUP]));
    return true;
}

static bool configure_group_show(struct client *client, const struct options *options,
                                 struct json_value table)
{
    struct arena *arena = &client->arena;
    client_path(client, "consumer-groups/:/queues/:?limit=1", options->value[OPT_GROUP],
                options->queue);
    if (!client_call(client, "GET", NULL))
        return false;
    struct json_value group = client->answer, own = answer_get(group, "ownOptions");
    if (options->value[OPT_JSON])
        terminal_print("{\"queue\":%s,\"consumerGroup\":%s,\"options\":%s,\"ownOptions\":%s}",
                       answer_compact(arena, answer_get(group, "queueName")),
                       answer_compact(arena, answer_get(group, "consumerGroup")),
                       answer_compact(arena, answer_get(group, "options")),
                       json_present(own) ? answer_compact(arena, own) : "{}");
    else
        configure_print(arena, group, table, answer_get(group, "options"));
    return true;
}

bool command_configure(struct client *client, const struct options *options)
{
    client_path(client, "resources/queue-options");
    if (!client_call(client, "GET", NULL))
        return false;
    struct json_value table = client->answer;
    if (options->value[OPT_GROUP] != NULL)
        return options->argument_count > 0 ? configure_group_set(client, options, table)
                                           : configure_group_show(client, options, table);
    client_path(client, "resources/queues/:?limit=1", options->queue);
    bool exists = client_send(client, "GET", (struct slice){0});
    if (options->argument_count > 0 && (exists || client->exit_code == CTL_NOT_FOUND))
        return configure_set(client, options, table, exists);
    if (!exists)
        return terminal_error("%s", client->error.text);
    if (options->value[OPT_JSON])
        terminal_print("{\"queue\":%s,\"namespace\":%s,\"task\":%s,\"options\":%s}",
                       answer_compact(&client->arena, answer_get(client->answer, "name")),
                       answer_compact(&client->arena, answer_get(client->answer, "namespace")),
                       answer_compact(&client->arena, answer_get(client->answer, "task")),
                       answer_compact(&client->arena, answer_get(client->answer, "options")));
    else
        configure_print(&client->arena, client->answer, table, (struct json_value){0});
    return true;
}
