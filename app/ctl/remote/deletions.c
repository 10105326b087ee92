/* Reads the member `deletes` of a dry run of configure or apply. */
#include "ctl/remote/deletions.h"

#include "ctl/remote/terminal.h"

bool deletions_print(struct client *client)
{
    struct json_value entry;
    for (struct json_iter it = answer_each(client->answer, "deletes"); json_next(&it, &entry);) {
        const char *queue = answer_text(&client->arena, entry, "queue");
        terminal_note("Messages to delete from %s: %lld. Unread among them: %lld.%s", queue,
                      answer_int(entry, "messages"), answer_int(entry, "unread"),
                      answer_is_true(entry, "exact")
                          ? ""
                          : " The queue is too large to count, so these numbers may be far off.");
    }
    return answer_has(client->answer, "deletes");
}

bool deletions_confirm(struct client *client, const struct options *options)
{
    return !deletions_print(client) || terminal_confirm(options->value[OPT_YES]);
}
