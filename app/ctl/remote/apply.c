/* queenctl apply: sends a queue file, and prints the differences that the broker reports. */
#include "ctl/remote/commands.h"
#include "ctl/remote/deletions.h"
#include "ctl/remote/terminal.h"
#include "ctl/remote/text_file.h"

enum { FILE_MAX_MIB = 64 };

/* A value that is null or absent did not exist, or will not. */
static void difference_print(struct arena *arena, const char *what, struct json_value before,
                             struct json_value after)
{
    const char *from = answer_compact(arena, before), *to = answer_compact(arena, after);
    if (!json_present(before))
        terminal_print("+ %s %s", what, to);
    else if (!json_present(after))
        terminal_print("- %s %s", what, from);
    else if (strcmp(from, to) == 0)
        terminal_print("~ %s is stored again", what); /* to encrypt it */
    else
        terminal_print("~ %s %s -> %s", what, from, to);
}

/* Prints a line for each of a group's options that differs, and returns their number. */
static size_t group_print(struct arena *arena, const char *group, struct json_value before,
                          struct json_value after)
{
    const struct json_value sides[] = {before, after};
    struct json_value key, value;
    size_t count = 0;
    for (size_t side = 0; side < sizeof sides / sizeof *sides; side++) {
        if (!json_present(sides[side]))
            continue;
        for (struct json_iter it = json_iterate(sides[side]);
             json_next_member(&it, &key, &value);) {
            const char *name = answer_text(arena, key, "");
            struct json_value from = answer_get(before, name), to = answer_get(after, name);
            bool is_printed = side > 0 && json_present(from);
            if (is_printed || strcmp(answer_compact(arena, from), answer_compact(arena, to)) == 0)
                continue;
            difference_print(arena, answer_format(arena, "%s: %s", group, name), from, to);
            count++;
        }
    }
    return count;
}

/* Returns the number of lines. */
static size_t change_print(struct arena *arena, struct json_value change)
{
    const char *queue = answer_text(arena, change, "queue"),
               *kind = answer_text(arena, change, "kind");
    const char *name = answer_text(arena, change, "name");
    const char *what = strcmp(kind, "option") == 0
                           ? answer_format(arena, "%s: %s", queue, name)
                           : answer_format(arena, "%s: %s %s", queue, kind, name);
    struct json_value from = answer_get(change, "from"), to = answer_get(change, "to");
    if (strcmp(kind, "group") == 0)
        return group_print(arena, what, from, to);
    if (strcmp(kind, "queue") == 0)
        terminal_print("+ %s", queue);
    else if (strcmp(kind, "filter") == 0)
        difference_print(arena, answer_format(arena, "%s: group %s: where", queue, name), from, to);
    else
        difference_print(arena, what, from, to);
    return 1;
}

static void apply_print(struct client *client, const struct options *options)
{
    struct arena *arena = &client->arena;
    struct json_value item;
    size_t count = 0;
    bool dry_run = answer_is_true(client->answer, "dryRun"); /* the file may ask for one too */
    for (struct json_iter it = answer_each(client->answer, "warnings"); json_next(&it, &item);)
        terminal_note("queenctl: warning%s: %s: %s", dry_run ? " of the dry run" : "",
                      answer_text(arena, item, "queue"), answer_text(arena, item, "text"));
    deletions_print(client);
    if (options->value[OPT_JSON]) {
        answer_print(client->answer);
        return;
    }
    for (struct json_iter it = answer_each(client->answer, "changes"); json_next(&it, &item);)
        count += change_print(arena, item);
    if (count == 0)
        terminal_note("The queues match the file.");
    else
        terminal_note("%s %zu change%s.", dry_run ? "Would make" : "Made", count,
                      count == 1 ? "" : "s");
}

static bool apply_send(struct client *client, const struct options *options, const char *name,
                       struct slice text, bool dry_run)
{
    client_path(client, "apply");
    client_parameter(client, "dryRun", dry_run ? "true" : NULL);
    client_parameter(client, "override", options->value[OPT_OVERRIDE] ? "true" : NULL);
    client_allow_repeat(client, dry_run);
    if (client_send(client, "POST", text))
        return true;
    (void)terminal_error("%s: %s", name, client->error.text);
    if (!client_take_doubt(client))
        terminal_note("Nothing was changed.%s",
                      client->status == 409 ? " An admin can add --override." : "");
    else
        terminal_note(
            "Either all of the file was applied or none of it. It is safe to apply it again.");
    return false;
}

/* Unless the user has agreed in advance, a dry run first shows whether messages would go. */
static bool apply_file(struct client *client, const struct options *options, const char *name,
                       struct slice text)
{
    struct json_value file;
    bool dry_run = options->value[OPT_DRY_RUN] != NULL ||
                   (json_validate(text, &file, NULL) && answer_is_true(file, "dryRun"));
    if (!dry_run && options->value[OPT_YES] == NULL &&
        !(apply_send(client, options, name, text, true) && deletions_confirm(client, options)))
        return false;
    return apply_send(client, options, name, text, dry_run);
}

bool command_apply(struct client *client, const struct options *options)
{
    const char *path = options_operand(options, 0);
    bool piped = strcmp(path, "-") == 0;
    const char *name = piped ? "standard input" : path;
    struct buf text = {0};
    struct err err;
    bool done = text_file_read(piped ? NULL : path, FILE_MAX_MIB, &text, &err)
                    ? apply_file(client, options, name, buf_slice(&text))
                    : terminal_error("%s: %s", name, err.text);
    buf_free(&text);
    if (done)
        apply_print(client, options);
    return done;
}
