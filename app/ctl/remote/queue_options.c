/* Compares the options that were sent with those that the broker reports. */
#include "ctl/remote/queue_options.h"

#include "base/exit_code.h"
#include "ctl/remote/terminal.h"
#include "wire/json_write.h"

#include <stdlib.h>

/* A queue reports its labels beside its other options. */
struct json_value queue_options_get(struct json_value queue, const char *name)
{
    bool label = strcmp(name, "namespace") == 0 || strcmp(name, "task") == 0;
    return answer_get(label ? queue : answer_get(queue, "options"), name);
}

bool queue_options_is_rewritten(const char *name)
{
    return strcmp(name, "from") == 0 || strcmp(name, "where") == 0;
}

/* In a string, the broker also accepts leading zeros. */
static bool value_is_number(struct arena *arena, struct json_value value, int64_t *number)
{
    char *end;
    const char *text = answer_text(arena, value, "");
    *number = strtoll(text, &end, 10);
    return (end != text && *end == '\0') || json_int64(value, number);
}

static bool value_same_number(struct arena *arena, struct json_value a, struct json_value b)
{
    int64_t first, second;
    return value_is_number(arena, a, &first) && value_is_number(arena, b, &second) &&
           first == second;
}

/* Whether a list of words has every word of another, or a rate every number of another. */
static bool value_includes(struct arena *arena, struct json_value whole, struct json_value part)
{
    struct json_value key, element;
    struct json_iter it = json_iterate(part);
    while (part.type == JSON_ARRAY && json_next(&it, &element))
        if (memmem(whole.raw.p, whole.raw.n, element.raw.p, element.raw.n) == NULL)
            return false;
    while (part.type == JSON_OBJECT && json_next_member(&it, &key, &element))
        if (!value_same_number(arena, element, answer_get(whole, answer_text(arena, key, ""))))
            return false;
    return true;
}

/* The broker reads numbers and booleans in several spellings, and omits an option that is off. */
static bool value_is_stored(struct arena *arena, struct json_value sent, struct json_value stored)
{
    switch (stored.type) {
    case JSON_NUMBER:
        return value_same_number(arena, sent, stored);
    case JSON_STRING:
        return slice_equal(json_prose(sent, arena), json_prose(stored, arena));
    case JSON_ARRAY:
    case JSON_OBJECT:
        return sent.type == stored.type && value_includes(arena, stored, sent) &&
               value_includes(arena, sent, stored);
    default:
        return strcasestr(stored.type == JSON_TRUE ? " true yes on 1 " : " false no off 0 ",
                          answer_format(arena, " %s ", answer_text(arena, sent, ""))) != NULL;
    }
}

/* Checks the answer of a dry run. Null asks for a default that only the broker knows, so it is not
 * compared. */
static bool queue_options_check(struct client *client, struct json_value wanted)
{
    struct arena *arena = &client->arena;
    struct json_value requested = answer_get(client->answer, "requested");
    bool applied = true;
    struct json_value key, sent;
    for (struct json_iter it = json_iterate(wanted); json_next_member(&it, &key, &sent);) {
        const char *name = answer_text(arena, key, "");
        struct json_value stored = queue_options_get(client->answer, name);
        if (answer_has(requested, name))
            sent = answer_get(requested, name);
        if (sent.type == JSON_NULL || value_is_stored(arena, sent, stored))
            continue;
        if (queue_options_is_rewritten(name) &&
            (json_present(stored) || strcmp(answer_compact(arena, sent), "[]") == 0))
            continue;
        applied = terminal_error("%s cannot be set to %s; %s%s", name, answer_compact(arena, sent),
                                 json_present(stored) ? "it would be "
                                                      : "the broker reports no value for it",
                                 answer_compact(arena, stored));
    }
    if (!applied)
        terminal_note("Nothing was changed.");
    return applied;
}

static bool queue_options_refuse_protected(struct client *client, const struct options *options)
{
    if (options->value[OPT_OVERRIDE])
        client->exit_code = CTL_DENIED;
    return terminal_error("%s is protected and was not changed; %s", options->queue,
                          options->value[OPT_OVERRIDE] ? "--override needs an admin's token"
                                                       : "an admin can add --override");
}

static bool queue_options_send(struct client *client, const struct options *options,
                               struct slice wanted, bool dry_run)
{
    struct buf body = {0};
    const char *group = options->value[OPT_GROUP];
    BUF_PUT_LITERAL(&body, "{\"options\":");
    buf_put_slice(&body, wanted);
    if (options->value[OPT_OVERRIDE])
        BUF_PUT_LITERAL(&body, ",\"override\":true");
    if (dry_run)
        BUF_PUT_LITERAL(&body, ",\"dryRun\":true");
    if (group != NULL) {
        client_path(client, "consumer-groups/:/queues/:/configure", group, options->queue);
    } else {
        client_path(client, "configure");
        BUF_PUT_LITERAL(&body, ",\"queue\":");
        json_write_string(&body, slice_of(options->queue));
    }
    buf_putc(&body, '}');
    client_allow_repeat(client, dry_run);
    bool sent = client_send(client, "POST", buf_slice(&body));
    buf_free(&body);
    if (!sent)
        return terminal_error("%s", client->error.text);
    return !client->warned_protected || queue_options_refuse_protected(client, options);
}

bool queue_options_try(struct client *client, const struct options *options, struct slice wanted)
{
    /* The real call gives the same warnings. */
    client->expected_warning = options->value[OPT_DRY_RUN] ? NULL : "";
    bool sent = queue_options_send(client, options, wanted, true);
    client->expected_warning = NULL;
    return sent && queue_options_check(client, (struct json_value){JSON_OBJECT, wanted});
}

bool queue_options_set(struct client *client, const struct options *options, struct slice wanted)
{
    return queue_options_send(client, options, wanted, false);
}
