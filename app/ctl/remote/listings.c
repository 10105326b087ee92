/* The commands that print one page of a listing: queues, lag, workers, blocks, dlq list and dlq
 * reasons. */
#include "base/clock.h"
#include "base/exit_code.h"
#include "ctl/remote/columns.h"
#include "ctl/remote/commands.h"
#include "ctl/remote/terminal.h"

#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum { WATCH_INTERVAL_S = 2, WATCH_MAX_INTERVAL_S = 60, WATCH_PAUSE_PER_BUSY = 10 };

struct listing {
    const char *path;   /* a ':' in it stands for the queue */
    const char *member; /* the answer's array */
    const char *noun;
    const struct column *columns;
    const char *sort; /* the default, or NULL */
};

static const struct column queue_columns[] = {
    {"QUEUE", "name", COLUMN_NAME},
    {"PARTITIONS", "partitions", COLUMN_NUMBER},
    {"STORED", "messages.total", COLUMN_NUMBER},
    {"PENDING", "messages.pending", COLUMN_NUMBER},
    {"LEASED", "messages.processing", COLUMN_NUMBER},
    {"DEAD", "messages.deadLetter", COLUMN_NUMBER},
    {"OLDEST", "oldestSeconds", COLUMN_SECONDS},
    {"STATE", "", COLUMN_MARKS},
    {"BYTES", "retainedBytes", COLUMN_NUMBER}, /* see listing_shows_bytes() */
    {0},
};

static const struct column lag_columns[] = {
    {"QUEUE", "queueName", COLUMN_NAME},
    {"GROUP", "name", COLUMN_GROUP},
    {"PENDING", "totalLag", COLUMN_NUMBER},
    {"OLDEST", "maxTimeLag", COLUMN_SECONDS},
    {"PARTITIONS BEHIND", "partitionsWithLag", COLUMN_NUMBER},
    {"STATE", "", COLUMN_MARKS},
    {0},
};

static const struct column worker_columns[] = {
    {"HOST", "host", COLUMN_NAME},
    {"PID", "pid", COLUMN_NUMBER},
    {"KIND", "kind", COLUMN_NAME},
    {"STATE", "state", COLUMN_NAME},
    {"RUNNING", "running", COLUMN_NUMBER},
    {"SLOTS", "concurrency", COLUMN_NUMBER},
    {"LAST SEEN", "lastSeenSeconds", COLUMN_SECONDS},
    {"QUEUES", "queues", COLUMN_JSON},
    {"STUCK ON", "stuckQueues", COLUMN_NAMES},
    {0},
};

static const struct column block_columns[] = {
    {"SUB", "sub", COLUMN_NAME},        {"SINCE", "createdAt", COLUMN_NAME},
    {"UNTIL", "endsAt", COLUMN_NAME},   {"BY", "createdBy", COLUMN_NAME},
    {"REASON", "reason", COLUMN_PROSE}, {0},
};

static const struct column lease_columns[] = {
    {"PARTITION", "partition", COLUMN_NAME},
    {"GROUP", "consumerGroup", COLUMN_GROUP},
    {"MESSAGES", "messages", COLUMN_NUMBER},
    {"HELD FOR", "ageSeconds", COLUMN_SECONDS},
    {"EXPIRES", "expiresAt", COLUMN_NAME},
    {"HOLDER", "holder", COLUMN_NAME},
    {0},
};

static const struct column letter_columns[] = {
    {"FAILED", "failedAt", COLUMN_NAME},     {"QUEUE", "queue", COLUMN_NAME},
    {"PARTITION", "partition", COLUMN_NAME}, {"GROUP", "consumerGroup", COLUMN_GROUP},
    {"ERROR", "errorMessage", COLUMN_PROSE}, {"PAYLOAD", "", COLUMN_DATA},
    {"OFFSET", "offset", COLUMN_NUMBER},     {0},
};

static const struct column reason_columns[] = {
    {"COUNT", "count", COLUMN_NUMBER},
    {"QUEUE", "queue", COLUMN_NAME},
    {"LAST FAILED", "lastFailedAt", COLUMN_NAME},
    {"REASON", "reason", COLUMN_NAME},
    {0},
};

static const struct column cause_columns[] = {
    {"COUNT", "count", COLUMN_NUMBER},
    {"QUEUE", "queue", COLUMN_NAME},
    {"LAST FAILED", "lastFailedAt", COLUMN_NAME},
    {"CAUSE", "cause", COLUMN_NAME},
    {0},
};

/* Scripts match the end of a line, so only those who use sizes get that column. */
static bool listing_shows_bytes(const struct options *options, struct json_value page)
{
    const char *sort = options->value[OPT_SORT];
    if (sort != NULL && strcmp(sort, "bytes") == 0)
        return true;
    struct json_value queue;
    for (struct json_iter queues = answer_each(page, "queues"); json_next(&queues, &queue);)
        if (answer_has(queue, "retentionBytes"))
            return true;
    return false;
}

static long long listing_print(const struct listing *listing, const struct options *options,
                               struct json_value page)
{
    struct json_iter rows = answer_each(page, listing->member);
    if (answer_has(answer_first(page, "reasons"), "cause"))
        return columns_print(cause_columns, rows);
    if (listing->columns == queue_columns && !listing_shows_bytes(options, page)) {
        struct column without_bytes[sizeof queue_columns / sizeof *queue_columns - 1] = {0};
        memcpy(without_bytes, queue_columns, sizeof without_bytes - sizeof *without_bytes);
        return columns_print(without_bytes, rows);
    }
    return columns_print(listing->columns, rows);
}

static bool listing_show(struct client *client, const struct options *options,
                         const struct listing *listing)
{
    client_path(client, listing->path, options->queue);
    if (strchr(listing->path, ':') == NULL)
        client_parameter(client, "queue", options->queue);
    client_filters(client, options);
    client_parameter(client, "limit", "100");
    client_parameter(client, "sort", listing->sort);
    if (!client_call(client, "GET", NULL))
        return false;
    struct json_value page = client->answer;
    long long total = answer_int(page, "total");
    if (total == 0 && options->queue != NULL && !client_require_queue(client, options->queue))
        return false;
    if (options->value[OPT_JSON]) {
        answer_print(page);
        return true;
    }
    if (options->value[OPT_WATCH])
        (void)fputs(isatty(STDOUT_FILENO) ? "\033[H\033[2J" : "\n", stdout);
    long long shown = listing_print(listing, options, page);
    if (total == 0)
        terminal_note("No %s.", listing->noun);
    else if (shown < total)
        terminal_note("Showing %lld of %lld %s; see --limit and --offset.", shown, total,
                      listing->noun);
    return true;
}

bool command_queues(struct client *client, const struct options *options)
{
    const struct listing queues = {"resources/queues?count=true", "queues", "queues", queue_columns,
                                   NULL};
    return listing_show(client, options, &queues);
}

/* A slow answer lengthens the default pause, so that watching a large broker stays cheap. */
static int64_t watch_interval_s(uint64_t busy_ms)
{
    int64_t seconds = (int64_t)busy_ms * WATCH_PAUSE_PER_BUSY / 1000;
    if (seconds < WATCH_INTERVAL_S)
        return WATCH_INTERVAL_S;
    return seconds < WATCH_MAX_INTERVAL_S ? seconds : WATCH_MAX_INTERVAL_S;
}

bool command_lag(struct client *client, const struct options *options)
{
    const struct listing groups = {"consumer-groups?count=true", "groups", "consumer groups",
                                   lag_columns, "pending"};
    uint64_t started_ms = clock_mono_ms();
    bool ok = listing_show(client, options, &groups);
    while (ok && options->value[OPT_WATCH]) {
        if (!terminal_flush())
            return false;
        arena_free(&client->arena);
        sleep((unsigned)options_number(options, OPT_INTERVAL,
                                       watch_interval_s(clock_mono_ms() - started_ms)));
        started_ms = clock_mono_ms();
        ok = listing_show(client, options, &groups) || client->exit_code == CTL_DEGRADED;
    }
    return ok;
}

bool command_blocks(struct client *client, const struct options *options)
{
    const struct listing blocks = {"blocks", "blocks", "blocks", block_columns, NULL};
    return listing_show(client, options, &blocks);
}

bool command_workers(struct client *client, const struct options *options)
{
    const struct listing workers = {"workers", "workers", "workers", worker_columns, NULL};
    return listing_show(client, options, &workers);
}

bool command_leases(struct client *client, const struct options *options)
{
    const struct listing leases = {"resources/queues/:/leases", "leases", "leases", lease_columns,
                                   NULL};
    return listing_show(client, options, &leases);
}

bool command_dlq_list(struct client *client, const struct options *options)
{
    const struct listing letters = {"dlq?count=true", "messages", "dead letters", letter_columns,
                                    NULL};
    return listing_show(client, options, &letters);
}

bool command_dlq_reasons(struct client *client, const struct options *options)
{
    /* Scripts rely on the JSON having a row for each reason. */
    bool by_cause = options->value[OPT_BY] == NULL && options->value[OPT_JSON] == NULL;
    const struct listing reasons = {by_cause ? "dlq/reasons?groupBy=cause" : "dlq/reasons",
                                    "reasons", "dead-letter reasons", reason_columns, NULL};
    return listing_show(client, options, &reasons);
}
