/* A command is offered only if the broker's answer shows that it hits the cause. */
#include "ctl/remote/why_cursor.h"

#include "ctl/remote/default_group.h"
#include "ctl/remote/message.h"
#include "ctl/remote/suggest.h"
#include "ctl/remote/terminal.h"

#include <stdio.h>
#include <string.h>

static bool cursor_is(struct arena *arena, struct json_value cursor, const char *state)
{
    return strcmp(answer_text(arena, cursor, "state"), state) == 0;
}

struct json_value why_cursor_culprit(struct json_value cursor)
{
    return answer_get(cursor, answer_has(cursor, "failing") ? "failing" : "head");
}

const char *why_cursor_doubt(struct arena *arena, struct json_value cursor)
{
    if (answer_has(cursor, "suspects")) {
        if (answer_is_true(cursor, "suspects.headOnly"))
            return NULL;
        long long others = answer_int(cursor, "suspects.otherPartitions");
        return answer_format(
            arena, "any message from offset %lld to %lld%s may crash the consumer",
            answer_int(cursor, "suspects.from"), answer_int(cursor, "suspects.to"),
            others > 0 ? answer_format(arena, ", or in %lld more partitions,", others) : "");
    }
    if (answer_is_true(cursor, "slowConsumer"))
        return "its consumer is only slower than the lease";
    bool expired = answer_int(cursor, "expiries") > 0 || cursor_is(arena, cursor, "lease_expired");
    if (expired && !answer_has(cursor, "lastError") && answer_int(cursor, "batchSize") != 1)
        return "any message of the expired batch may have stopped the consumer";
    return NULL;
}

static void cursor_print_facts(struct arena *arena, struct json_value cursor)
{
    static const char *const waits[][2] = {{"leased:", "leasedUntil"},
                                           {"paused:", "pausedUntil"},
                                           {"delayed:", "delayedUntil"},
                                           {"limited:", "limitedUntil"}};
    terminal_print("  pending:  %lld, the oldest for %s", answer_int(cursor, "pending"),
                   answer_duration(arena, cursor, "oldestSeconds"));
    if (!answer_has(cursor, "reader"))
        terminal_print("  attempts: %lld, with %lld of %lld retries used",
                       answer_int(cursor, "attempts"), answer_int(cursor, "retriesUsed"),
                       answer_int(cursor, "retryLimit"));
    if (answer_int(cursor, "expiries") > 0)
        terminal_print("  expiries: %lld, with a batch of %lld", answer_int(cursor, "expiries"),
                       answer_int(cursor, "batchSize"));
    if (answer_has(cursor, "lastError"))
        terminal_print(
            "  error:    %s (offset %lld, at %s)", answer_text(arena, cursor, "lastError.error"),
            answer_int(cursor, "lastError.offset"), answer_text(arena, cursor, "lastError.at"));
    if (answer_has(cursor, "holder"))
        terminal_print("  holder:   %s", answer_text(arena, cursor, "holder"));
    for (size_t i = 0; i < sizeof waits / sizeof *waits; i++)
        if (answer_has(cursor, waits[i][1]))
            terminal_print("  %-9s until %s", waits[i][0], answer_text(arena, cursor, waits[i][1]));
}

static struct json_value cursor_own_options(struct arena *arena, struct json_value why,
                                            const char *name)
{
    struct json_value group;
    for (struct json_iter groups = answer_each(why, "groups"); json_next(&groups, &group);)
        if (slice_is(json_string_bytes(answer_get(group, "name"), arena), name))
            return answer_get(group, "ownOptions");
    return (struct json_value){0};
}

/* Spells out the command of a remedy that names some of the group's own options. */
static void cursor_suggest_own(struct arena *arena, const struct options *options,
                               struct json_value cursor, struct json_value own)
{
    if (own.type != JSON_OBJECT)
        return;
    const char *remedy = answer_text(arena, cursor, "remedy");
    struct json_value key, value;
    for (struct json_iter it = json_iterate(own); json_next_member(&it, &key, &value);) {
        const char *name = arena_cstr(arena, json_string_bytes(key, arena));
        const char *argument = answer_format(arena, "%s=VALUE", name);
        if (strstr(remedy, argument) != NULL)
            suggest(options, "  set it:  ",
                    (struct suggestion){.command = "configure",
                                        .group = answer_text(arena, cursor, "consumerGroup"),
                                        .argument = argument});
    }
}

static void cursor_print_commands(struct arena *arena, const struct options *options,
                                  struct json_value why, struct json_value cursor)
{
    const char *kind = answer_has(cursor, "kind") ? answer_text(arena, cursor, "kind") : "";
    const char *partition =
        answer_text(arena, cursor, strcmp(kind, "job") == 0 ? "partitionId" : "partition");
    const char *group = answer_text(arena, cursor, "consumerGroup");
    bool loops = answer_has(cursor, "suspects"), leased = answer_has(cursor, "leasedUntil");
    bool slow = answer_is_true(cursor, "slowConsumer");
    /* A partition's name does not tell dlq add which of its retries is meant. */
    bool one_fails = answer_int(cursor, "attempts") > 0 && strcmp(kind, "retry") != 0 &&
                     why_cursor_doubt(arena, cursor) == NULL;
    struct json_value own = cursor_own_options(arena, why, group);
    bool has_own_limit = answer_has(own, "maxDeliveries");
    if (loops && answer_int(has_own_limit ? own : why, "maxDeliveries") == 0)
        suggest(options, "  fix it:  ",
                (struct suggestion){.command = "configure",
                                    .group = has_own_limit ? group : NULL,
                                    .argument = "maxDeliveries=2"});
    else
        cursor_suggest_own(arena, options, cursor, own);
    /* In a loop, the consumer may have leased the head again before the command runs. */
    if (one_fails && (loops || !leased))
        suggest(options, "  skip it: ",
                (struct suggestion){.command = loops ? "dlq add --end-lease" : "dlq add",
                                    .group = group,
                                    .partition = partition});
    else if (leased && answer_int(cursor, "expiries") > 0 && !slow)
        suggest(
            options, "  If the consumer that holds the lease is dead:",
            (struct suggestion){.command = "end-lease", .group = group, .partition = partition});
}

static const char *cursor_owner(struct arena *arena, struct json_value cursor)
{
    if (answer_has(cursor, "reader"))
        return answer_format(arena, "reader %s", answer_text(arena, cursor, "reader"));
    return default_group_or_named(arena, answer_text(arena, cursor, "consumerGroup"));
}

static void cursor_print_message(struct arena *arena, const char *label, struct json_value message)
{
    terminal_print("  %-9s offset %lld, transaction %s", label, answer_int(message, "offset"),
                   answer_text(arena, message, "transactionId"));
    message_print_content(arena, message, "data");
}

void why_cursor_print(struct arena *arena, const struct options *options, struct json_value why,
                      struct json_value cursor)
{
    bool is_reader = answer_has(cursor, "reader");
    const char *doubt = is_reader ? NULL : why_cursor_doubt(arena, cursor);
    (void)putchar('\n');
    terminal_print("Partition %s, %s: %s", answer_text(arena, cursor, "partition"),
                   cursor_owner(arena, cursor), answer_text(arena, cursor, "state"));
    terminal_print("  %s", answer_text(arena, cursor, "explanation"));
    cursor_print_facts(arena, cursor);
    cursor_print_message(arena, "head:", answer_get(cursor, "head"));
    if (answer_has(cursor, "failing"))
        cursor_print_message(arena, "failing:", answer_get(cursor, "failing"));
    if (doubt != NULL && !answer_is_true(cursor, "slowConsumer"))
        terminal_print("  suspect:  %s", doubt);
    terminal_print("  remedy:   %s", answer_text(arena, cursor, "remedy"));
    if (!is_reader)
        cursor_print_commands(arena, options, why, cursor);
}
