/* queenctl schedule list, show, set, delete, pause, resume and run. */
#include "base/uuid.h"
#include "ctl/remote/columns.h"
#include "ctl/remote/commands.h"
#include "ctl/remote/default_group.h"
#include "ctl/remote/message.h"
#include "ctl/remote/suggest.h"
#include "ctl/remote/terminal.h"
#include "wire/json_write.h"

static const struct column schedule_columns[] = {
    {"QUEUE", "queue", COLUMN_NAME},
    {"KEY", "key", COLUMN_NAME},
    {"CRON", "cron", COLUMN_NAME},
    {"TIMEZONE", "timezone", COLUMN_NAME},
    {"EVERY SECONDS", "everySeconds", COLUMN_NUMBER},
    {"NEXT", "next", COLUMN_FIRST},
    {"LAST FIRED", "lastFiredAt", COLUMN_NAME},
    {"STATE", "", COLUMN_MARKS},
    {0},
};

static void schedule_print_blocker(struct arena *arena, const struct options *options,
                                   struct json_value schedule)
{
    if (!answer_has(schedule, "blockedBy"))
        return;
    struct options of_queue = *options;
    of_queue.queue = answer_text(arena, schedule, "queue");
    terminal_print(
        "%s: %s %s", of_queue.queue,
        default_group_reword(arena, answer_text(arena, schedule, "blockedBy.explanation")),
        answer_text(arena, schedule, "blockedBy.remedy"));
    if (answer_has(schedule, "blockedBy.consumerGroup"))
        suggest(
            &of_queue, "  To remove it:",
            (struct suggestion){.command = "unsubscribe",
                                .group = answer_text(arena, schedule, "blockedBy.consumerGroup")});
}

bool command_schedule_list(struct client *client, const struct options *options)
{
    client_path(client, "schedules");
    client_parameter(client, "queue", options->queue);
    client_filters(client, options);
    if (!client_call(client, "GET", NULL))
        return false;
    if (options->value[OPT_JSON])
        answer_print(client->answer);
    else if (columns_print(schedule_columns, answer_each(client->answer, "schedules")) == 0)
        terminal_note("No schedules.");
    struct json_value schedule;
    for (struct json_iter it = answer_each(client->answer, "schedules");
         !options->value[OPT_JSON] && json_next(&it, &schedule);)
        schedule_print_blocker(&client->arena, options, schedule);
    if (answer_is_true(client->answer, "truncated"))
        terminal_note("There are more; continue with --after %s",
                      answer_text(&client->arena, client->answer, "nextAfter"));
    return true;
}

/* Prints the schedule that the last request answered with. */
static void schedule_print(struct client *client, const struct options *options)
{
    struct arena *arena = &client->arena;
    struct json_value schedule = client->answer, time;
    if (options->value[OPT_JSON]) {
        answer_print(schedule);
        return;
    }
    terminal_print("Schedule %s, queue %s, partition %s", answer_text(arena, schedule, "key"),
                   answer_text(arena, schedule, "queue"),
                   answer_text(arena, schedule, "partition"));
    if (answer_has(schedule, "cron"))
        terminal_print("  cron:     %s in %s", answer_text(arena, schedule, "cron"),
                       answer_text(arena, schedule, "timezone"));
    else
        terminal_print("  every:    %lld seconds", answer_int(schedule, "everySeconds"));
    message_print_content(arena, schedule, "payload");
    terminal_print("  last:     %s", answer_text(arena, schedule, "lastFiredAt"));
    if (answer_is_true(schedule, "paused"))
        terminal_print("  paused:   yes");
    if (answer_has(schedule, "overlap"))
        terminal_print("  overlap:  skip (%lld skipped)", answer_int(schedule, "skipped"));
    if (answer_has(schedule, "lastSkipReason"))
        terminal_print("  skipped:  %s, because %s", answer_text(arena, schedule, "lastSkippedAt"),
                       default_group_reword(arena, answer_text(arena, schedule, "lastSkipReason")));
    if (answer_has(schedule, "overdueSince"))
        terminal_print("  overdue:  since %s", answer_text(arena, schedule, "overdueSince"));
    if (answer_has(schedule, "lastError"))
        terminal_print("  error:    %s", answer_text(arena, schedule, "lastError"));
    for (struct json_iter it = answer_each(schedule, "next"); json_next(&it, &time);)
        terminal_print("  next:     %s", answer_text(arena, time, ""));
    schedule_print_blocker(arena, options, schedule);
}

static bool schedule_call(struct client *client, const struct options *options, const char *method,
                          struct slice body)
{
    client_path(client, "schedules/:/:", options->queue, options->arguments[0]);
    return client_send(client, method, body) || terminal_error("%s", client->error.text);
}

bool command_schedule_show(struct client *client, const struct options *options)
{
    if (!schedule_call(client, options, "GET", (struct slice){0}))
        return false;
    schedule_print(client, options);
    return true;
}

/* The payload and the headers are copied, so numbers keep their digits. */
static void schedule_write(const struct options *options, struct buf *body)
{
    static const struct {
        enum option_id id;
        const char *member;
    } texts[] = {{OPT_CRON, "cron"},
                 {OPT_TIMEZONE, "timezone"},
                 {OPT_PARTITION, "partition"},
                 {OPT_OVERLAP, "overlap"}};
    buf_printf(body, "{\"payload\":%s", options->value[OPT_PAYLOAD]);
    if (options->value[OPT_HEADERS] != NULL)
        buf_printf(body, ",\"headers\":%s", options->value[OPT_HEADERS]);
    if (options->value[OPT_EVERY] != NULL)
        buf_printf(body, ",\"everySeconds\":%lld",
                   (long long)options_number(options, OPT_EVERY, 0));
    for (size_t i = 0; i < sizeof texts / sizeof *texts; i++) {
        if (options->value[texts[i].id] == NULL)
            continue;
        buf_printf(body, ",\"%s\":", texts[i].member);
        json_write_string(body, slice_of(options->value[texts[i].id]));
    }
    buf_putc(body, '}');
}

bool command_schedule_set(struct client *client, const struct options *options)
{
    if ((options->value[OPT_CRON] == NULL) == (options->value[OPT_EVERY] == NULL))
        return client_wrong_usage(client, "give either --cron or --every");
    struct buf body = {0};
    schedule_write(options, &body);
    bool done = schedule_call(client, options, "PUT", buf_slice(&body));
    buf_free(&body);
    if (!done)
        return false;
    if (answer_is_true(client->answer, "changed"))
        terminal_note("%s the schedule.",
                      answer_is_true(client->answer, "created") ? "Created" : "Replaced");
    else
        terminal_note("The schedule is unchanged.");
    schedule_print(client, options);
    return true;
}

static const char *schedule_next_text(struct client *client)
{
    return answer_text(&client->arena, answer_first(client->answer, "next"), "");
}

bool command_schedule_delete(struct client *client, const struct options *options)
{
    const char *key = options->arguments[0];
    if (!schedule_call(client, options, "GET", (struct slice){0}))
        return false;
    if (answer_is_true(client->answer, "paused"))
        terminal_note("Schedule to delete: %s, which is paused.", key);
    else
        terminal_note("Schedule to delete: %s, whose next tick is at %s.", key,
                      schedule_next_text(client));
    bool dry_run = options->value[OPT_DRY_RUN];
    if (!dry_run && !(terminal_confirm(options->value[OPT_YES]) &&
                      schedule_call(client, options, "DELETE", (struct slice){0})))
        return false;
    if (options->value[OPT_JSON])
        answer_print(client->answer);
    else if (!dry_run)
        terminal_print("Deleted %s.", key);
    return true;
}

/* transaction_id may be NULL. */
static bool schedule_act(struct client *client, const struct options *options, const char *action,
                         const char *transaction_id)
{
    struct buf body = {0};
    buf_printf(&body, "{\"dryRun\":%s", options->value[OPT_DRY_RUN] ? "true" : "false");
    if (transaction_id != NULL) {
        BUF_PUT_LITERAL(&body, ",\"transactionId\":");
        json_write_string(&body, slice_of(transaction_id));
    }
    buf_putc(&body, '}');
    client_path(client, "schedules/:/:/:", options->queue, options->arguments[0], action);
    client_allow_repeat(client, options->value[OPT_DRY_RUN] != NULL);
    bool done = client_send(client, "POST", buf_slice(&body));
    buf_free(&body);
    if (done && options->value[OPT_JSON])
        answer_print(client->answer);
    return done || terminal_error("%s", client->error.text);
}

static bool schedule_set_paused(struct client *client, const struct options *options, bool paused)
{
    const char *key = options->arguments[0], *action = paused ? "pause" : "resume";
    if (!schedule_act(client, options, action, NULL))
        return false;
    if (options->value[OPT_JSON])
        return true;
    if (!answer_is_true(client->answer, "changed"))
        terminal_print("%s is %s paused.", key, paused ? "already" : "not");
    else if (options->value[OPT_DRY_RUN])
        terminal_print("Would %s %s.", action, key);
    else
        terminal_print("%s %s.", paused ? "Paused" : "Resumed", key);
    if (!paused)
        terminal_print("  next:     %s", schedule_next_text(client));
    return true;
}

bool command_schedule_pause(struct client *client, const struct options *options)
{
    return schedule_set_paused(client, options, true);
}

bool command_schedule_resume(struct client *client, const struct options *options)
{
    return schedule_set_paused(client, options, false);
}

/* The id is chosen here, so that the user can repeat a run whose answer was lost. */
bool command_schedule_run(struct client *client, const struct options *options)
{
    const char *id = options->value[OPT_TRANSACTION_ID];
    char made[UUID_TEXT_SIZE + 1] = "";
    if (id == NULL) {
        struct uuid fresh = uuid_v7();
        uuid_format(&fresh, made);
        id = made;
    }
    if (!schedule_act(client, options, "run", id)) {
        if (client->in_doubt)
            terminal_note("To try again without a second message, add --transaction-id %s", id);
        return false;
    }
    if (options->value[OPT_JSON])
        return true;
    if (options->value[OPT_DRY_RUN])
        terminal_print("Would push the message of %s to %s.", options->arguments[0],
                       options->queue);
    else if (strcmp(answer_text(&client->arena, client->answer, "status"), "duplicate") == 0)
        terminal_print("%s already has the message %s.", options->queue, id);
    else
        terminal_print("Pushed %s to %s.", id, options->queue);
    return true;
}
