/* Asks the broker whether a text is a cause. */
#include "ctl/remote/cause.h"

#include "ctl/remote/terminal.h"

/* *row is the largest group of the queue's dead letters that `path` selects, or JSON_ABSENT. */
static bool cause_look_up(struct client *client, const struct options *options, const char *path,
                          const char *text, struct json_value *row)
{
    client_path(client, path, text);
    client_parameter(client, "queue", options->queue);
    if (!client_call(client, "GET", NULL))
        return false;
    *row = answer_first(client->answer, "reasons");
    return true;
}

static const char by_reason[] = "dlq/reasons?limit=1&reason=:";
static const char by_cause[] = "dlq/reasons?limit=1&groupBy=cause&cause=:";

bool cause_from_reason(struct client *client, struct options *options)
{
    const char *text = options->value[OPT_REASON];
    struct json_value row;
    if (text == NULL || options->value[OPT_CAUSE] != NULL)
        return true;
    if (!cause_look_up(client, options, by_reason, text, &row))
        return false;
    if (json_present(row))
        return true;
    if (!cause_look_up(client, options, by_cause, text, &row))
        return false;
    if (!json_present(row))
        return true;
    if (strstr(text, "<*>") == NULL) {
        terminal_note(
            "No dead letter has this reason, but some have it as their cause; use --cause.");
        return true;
    }
    options->value[OPT_CAUSE] = text;
    options->value[OPT_REASON] = NULL;
    return true;
}
