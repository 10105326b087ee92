/* queenctl export: prints a queue file with one setting on each line, so that its diffs are short.
 */
#include "base/exit_code.h"
#include "ctl/remote/commands.h"
#include "ctl/remote/terminal.h"

enum { INDENT = 2, EXPANDED_LEVELS = 5 }; /* a schedule's payload stays on one line */

static void export_print(struct arena *arena, struct json_value file)
{
    struct json_iter open[EXPANDED_LEVELS] = {json_iterate(file)};
    terminal_print("{");
    for (int depth = 1; depth > 0;) {
        struct json_value key, value;
        if (!json_next_member(&open[depth - 1], &key, &value)) {
            depth--;
            terminal_print("%*s}%s", INDENT * depth, "",
                           depth > 0 && json_more(&open[depth - 1]) ? "," : "");
        } else if (value.type == JSON_OBJECT && depth < EXPANDED_LEVELS &&
                   !slice_is(value.raw, "{}")) {
            terminal_print("%*s%s: {", INDENT * depth, "", answer_compact(arena, key));
            open[depth++] = json_iterate(value);
        } else {
            terminal_print("%*s%s: %s%s", INDENT * depth, "", answer_compact(arena, key),
                           answer_compact(arena, value), json_more(&open[depth - 1]) ? "," : "");
        }
    }
}

/* Appends the members of `queues` for one operand, or for all queues if there is none. */
static bool export_fetch(struct client *client, const struct options *options, int index,
                         struct buf *members)
{
    const char *queue = options_operand(options, index);
    for (int earlier = 0; earlier < index; earlier++)
        if (strcmp(options_operand(options, earlier), queue) == 0)
            return true;
    client_path(client, "export");
    client_parameter(client, "queue", queue);
    if (!client_call(client, "GET", NULL))
        return false;
    size_t before = members->n;
    struct json_value key, value;
    for (struct json_iter it = json_iterate(answer_get(client->answer, "queues"));
         json_next_member(&it, &key, &value);) {
        buf_printf(members, "%s%s:", members->n > 0 ? "," : "",
                   answer_compact(&client->arena, key));
        buf_put_slice(members, value.raw);
    }
    return queue == NULL || members->n > before || client_not_found(client, "queue", queue);
}

bool command_export(struct client *client, const struct options *options)
{
    struct buf members = {0};
    bool done = options_check_operands(options, "queue name");
    if (!done)
        client->exit_code = CTL_USAGE;
    for (int i = 0; done && i <= options->argument_count; i++)
        done = export_fetch(client, options, i, &members);
    buf_putc(&members, '\0');
    struct json_value file = {
        JSON_OBJECT, slice_of(answer_format(&client->arena, "{\"queues\":{%s}}", members.p))};
    buf_free(&members);
    if (done && options->value[OPT_JSON])
        answer_print(file);
    else if (done)
        export_print(&client->arena, file);
    return done;
}
