/* The table of jobs, and the details of one. */
#include "ctl/remote/job_print.h"

#include "base/clock.h"
#include "ctl/remote/answer.h"
#include "ctl/remote/columns.h"
#include "ctl/remote/default_group.h"
#include "ctl/remote/message.h"
#include "ctl/remote/terminal.h"
#include "wire/json_write.h"
#include "wire/timestamp.h"

enum { US_PER_S = 1000000, US_PER_MS = 1000, MS_PER_S = 1000 };

/* The times of a job. The first that it has belongs to its state. */
static const struct {
    const char *path, *label;
} times[] = {{"cancelledAt", "cancelled"}, {"startedAt", "started"}, {"runAt", "due"},
             {"failedAt", "failed"},       {"endedAt", "ended"},     {"createdAt", "pushed"}};
enum { TIME_COUNT = sizeof times / sizeof *times };

static const struct column job_columns[] = {
    {"ID", "job.transactionId", COLUMN_NAME},
    {"STATE", "job.state", COLUMN_NAME},
    {"ATTEMPTS", "job.attempts", COLUMN_NUMBER},
    {"WHEN", "when", COLUMN_NAME},
    {"ERROR", "job.lastError", COLUMN_PROSE},
    {"PAYLOAD", "job", COLUMN_DATA},
    {"RAN", "ran", COLUMN_NUMBER},
    {"PARTITION", "job.partition", COLUMN_NAME},
    {"FLOW", "job.flow.key", COLUMN_NAME},
    {"WORKER", "worker", COLUMN_NAME},
    {0},
};

static bool job_time(struct arena *arena, struct json_value object, const char *path, int64_t *us)
{
    struct err err;
    return timestamp_parse(slice_of(answer_text(arena, object, path)), "time", us, &err);
}

static const char *job_duration(struct arena *arena, long long ms)
{
    return ms < MS_PER_S ? answer_format(arena, "%lldms", ms)
                         : answer_seconds(arena, ms / MS_PER_S);
}

/* What a held job waits for. */
static const char *job_wait_text(struct arena *arena, struct json_value job)
{
    const char *cause = answer_text(arena, job, "flow.waitsFor");
    if (strcmp(cause, "failure") == 0)
        return "blocked by a failure";
    if (answer_is_true(job, "flow.inCooldown"))
        return "waits for a cooldown";
    return strcmp(cause, "jobs") == 0 ? "waits for other jobs" : "waits for a place";
}

/* Such as "due in 3m 20s" or "started 5s ago". */
static const char *job_when(struct arena *arena, struct json_value job)
{
    if (answer_has(job, "flow.waitsFor") && !answer_has(job, "runAt"))
        return job_wait_text(arena, job);
    size_t i = 0;
    while (i + 1 < TIME_COUNT && !answer_has(job, times[i].path))
        i++;
    int64_t us;
    if (!job_time(arena, job, times[i].path, &us))
        return "-";
    long long seconds = (us - clock_wall_us()) / US_PER_S;
    if (seconds > 0)
        return answer_format(arena, "%s in %s", times[i].label, answer_seconds(arena, seconds));
    return answer_format(arena, "%s %s ago", times[i].label, answer_seconds(arena, -seconds));
}

/* Its listed worker, such as "web-1:4711", else the holder of its lease, or empty. */
static const char *job_worker(struct arena *arena, struct json_value job)
{
    if (!answer_has(job, "worker"))
        return answer_has(job, "holder") ? answer_text(arena, job, "holder") : "";
    return answer_format(arena, "%s:%lld", answer_text(arena, job, "worker.host"),
                         answer_int(job, "worker.pid"));
}

static bool job_count_is_cut(struct json_value page, const char *state, struct arena *arena)
{
    struct json_value cut;
    for (struct json_iter it = answer_each(page, "atLeast"); json_next(&it, &cut);)
        if (strcmp(answer_text(arena, cut, ""), state) == 0)
            return true;
    return false;
}

static void job_print_counts(struct arena *arena, struct json_value page, const char *title)
{
    struct buf line = {0};
    struct json_value key, count, counts = answer_get(page, "counts");
    for (struct json_iter it = json_iterate(counts); json_next_member(&it, &key, &count);) {
        const char *state = answer_text(arena, key, "");
        if (count.type != JSON_NULL)
            buf_printf(&line, "%s%lld%s %s", line.n > 0 ? ", " : "", answer_int(count, ""),
                       job_count_is_cut(page, state, arena) ? "+" : "", state);
    }
    terminal_note("%s: %.*s.", title, (int)line.n, line.p);
    buf_free(&line);
}

void job_print_page(struct arena *arena, struct json_value page, bool one_partition)
{
    struct buf text = {0};
    struct json_value job, rows;
    bool has_flows = false;
    bool has_workers = false;
    const char *paused = NULL;
    if (answer_get(page, "counts").type == JSON_OBJECT)
        job_print_counts(arena, page, one_partition ? "Jobs of all partitions" : "Jobs");
    buf_putc(&text, '[');
    for (struct json_iter it = answer_each(page, "jobs"); json_next(&it, &job);) {
        buf_printf(&text, "%s{\"when\":", text.n > 1 ? "," : "");
        json_write_string(&text, slice_of(job_when(arena, job)));
        has_flows |= answer_has(job, "flow");
        if (answer_has(job, "pausedBy"))
            paused = answer_text(arena, job, "pausedBy");
        bool ran = answer_has(job, "durationMs");
        buf_printf(&text, ",\"ran\":\"%s\"",
                   ran ? job_duration(arena, answer_int(job, "durationMs")) : "");
        BUF_PUT_LITERAL(&text, ",\"worker\":");
        json_write_string(&text, slice_of(job_worker(arena, job)));
        has_workers |= *job_worker(arena, job) != '\0';
        buf_printf(&text, ",\"job\":%.*s}", SLICE_WHOLE(job.raw));
    }
    buf_putc(&text, ']');
    if (paused != NULL)
        terminal_note("The %s is paused, so no job starts.", paused);
    struct column columns[sizeof job_columns / sizeof *job_columns] = {0}, *next = columns;
    for (const struct column *column = job_columns; column->title != NULL; column++)
        if ((strcmp(column->title, "PARTITION") != 0 || answer_is_true(page, "hasPartitions")) &&
            (strcmp(column->title, "FLOW") != 0 || has_flows) &&
            (strcmp(column->title, "WORKER") != 0 || has_workers))
            *next++ = *column;
    if (json_validate(buf_slice(&text), &rows, NULL))
        (void)columns_print(columns, answer_each(rows, ""));
    buf_free(&text);
}

/* A stack trace keeps its lines. They are indented, so none can pass for a field. */
static void job_print_lines(const char *label, const char *indent, const char *line)
{
    for (; *line != '\0'; label = "") {
        size_t length = strcspn(line, "\n");
        terminal_print("  %-9s %s%.*s", label, indent, (int)length, line);
        line += length + (line[length] == '\n');
    }
}

/* `name` is "result" or "progress". */
static void job_print_value(struct arena *arena, struct json_value job, const char *name)
{
    const char *label = answer_format(arena, "%s:", name);
    const char *error = answer_format(arena, "%sError", name);
    if (answer_has(job, error))
        terminal_print("  %-9s unreadable: %s", label, answer_text(arena, job, error));
    else if (answer_has(job, name))
        terminal_print("  %-9s %s", label, answer_compact(arena, answer_get(job, name)));
}

static void job_print_history(struct arena *arena, struct json_value job)
{
    const char *label = "history:";
    struct json_value attempt;
    for (struct json_iter it = answer_each(job, "history"); json_next(&it, &attempt); label = "") {
        int64_t start_us, end_us;
        bool timed = job_time(arena, attempt, "startedAt", &start_us) &&
                     job_time(arena, attempt, "endedAt", &end_us) && end_us >= start_us;
        terminal_print("  %-9s %s  %s%s%s", label, answer_text(arena, attempt, "startedAt"),
                       answer_text(arena, attempt, "outcome"), timed ? " after " : "",
                       timed ? job_duration(arena, (end_us - start_us) / US_PER_MS) : "");
        if (answer_has(attempt, "error"))
            job_print_lines("", "  ", answer_text(arena, attempt, "error"));
    }
}

void job_print_state(struct arena *arena, struct json_value status)
{
    const char *group = answer_text(arena, status, "consumerGroup");
    const char *state = answer_text(arena, status, "state");
    if (!answer_has(status, "consumerGroup"))
        terminal_print("State: %s", state);
    else if (default_group_is(group))
        terminal_print("Consumers without a group: %s", state);
    else
        terminal_print("Group %s: %s", group, state);
    if (answer_has(status, "reason"))
        terminal_print("  reason:   %s", answer_text(arena, status, "reason"));
    if (answer_has(status, "flow.waitsFor"))
        terminal_print("  reason:   %s", job_wait_text(arena, status));
    if (answer_has(status, "pausedBy"))
        terminal_print("  paused:   its %s", answer_text(arena, status, "pausedBy"));
    if (answer_int(status, "attempts") > 0)
        terminal_print("  attempts: %lld", answer_int(status, "attempts"));
    bool completed = strcmp(state, "completed") == 0; /* other ends have a time of their own */
    for (size_t i = 0; i + 1 < TIME_COUNT; i++)
        if (answer_has(status, times[i].path) &&
            (completed || strcmp(times[i].path, "endedAt") != 0))
            terminal_print("  %-9s %s", answer_format(arena, "%s:", times[i].label),
                           answer_text(arena, status, times[i].path));
    if (*job_worker(arena, status) != '\0')
        terminal_print("  worker:   %s", job_worker(arena, status));
    if (answer_has(status, "lastError"))
        job_print_lines("error:", "", answer_text(arena, status, "lastError"));
    job_print_value(arena, status, "progress");
    job_print_value(arena, status, "result");
    if (answer_is_true(status, "resultDropped"))
        terminal_print("  result:   dropped");
    job_print_history(arena, status);
}

static void job_print_flow(struct arena *arena, struct json_value flow)
{
    struct buf line = {0};
    buf_printf(&line, "%s", answer_text(arena, flow, "key"));
    if (answer_has(flow, "concurrency"))
        buf_printf(&line, ", concurrency %lld", answer_int(flow, "concurrency"));
    if (answer_has(flow, "cooldownSeconds"))
        buf_printf(&line, ", cooldown %ss", answer_text(arena, flow, "cooldownSeconds"));
    if (answer_has(flow, "after"))
        buf_printf(&line, ", after %s", answer_text(arena, flow, "after"));
    terminal_print("  flow:     %.*s", (int)line.n, line.p);
    buf_free(&line);
}

void job_print_message(struct arena *arena, struct json_value job)
{
    terminal_print("Job %s, queue %s", answer_text(arena, job, "transactionId"),
                   answer_text(arena, job, "queue"));
    terminal_print("  pushed:   %s", answer_text(arena, job, "createdAt"));
    if (answer_has(job, "offset"))
        terminal_print("  offset:   %lld", answer_int(job, "offset"));
    if (answer_has(job, "flow"))
        job_print_flow(arena, answer_get(job, "flow"));
    message_print_content(arena, job, "data");
}
