/* One long poll at a time, in the order of the input and under one deadline. */
#include "ctl/remote/push_wait.h"

#include "base/exit_code.h"
#include "ctl/remote/jobs.h"
#include "ctl/remote/terminal.h"
#include "wire/duration.h"

#include <unistd.h>

enum { TIMEOUT_DEFAULT_S = 3600, POLL_MS = 20000, ANSWER_GRACE_MS = 5000 };

struct pushed_job {
    const char *id, *partition;
    long long offset; /* tells it from a later job with its id; -1 = not known yet */
    bool spooled;     /* it may not be in the queue yet */
};

/* The wait stays with the group of the first answer that has one, even if the queue gets others. */
static void push_wait_follow(struct push_wait *wait, struct json_value answer)
{
    if (wait->group == NULL && answer_has(answer, "consumerGroup"))
        wait->group = answer_text(&wait->arena, answer, "consumerGroup");
}

bool push_wait_check(struct push_wait *wait, struct client *client, const struct options *options)
{
    if (options->value[OPT_WAIT] == NULL)
        return (options->value[OPT_TIMEOUT] == NULL && options->value[OPT_GROUP] == NULL) ||
               client_wrong_usage(client, "push does not take --group or --timeout without --wait");
    if (options_number(options, OPT_TIMEOUT, TIMEOUT_DEFAULT_S) == 0)
        return client_wrong_usage(client, "--timeout must be at least 1 second");
    client_path(client, "jobs/:?limit=1&state=running", options->queue);
    client_parameter(client, "consumerGroup", options->value[OPT_GROUP]);
    if (client_send(client, "GET", SLICE_LITERAL(""))) {
        push_wait_follow(wait, client->answer);
        return true;
    }
    jobs_fail(client);
    return terminal_error("nothing was pushed, because --wait cannot follow the queue's jobs");
}

void push_wait_add(struct push_wait *wait, struct slice item, struct json_value result)
{
    struct arena *arena = &wait->arena;
    struct json_value partition = answer_get((struct json_value){JSON_OBJECT, item}, "partition");
    struct pushed_job job = {
        .id = answer_text(arena, result, "transaction_id"),
        .partition = json_present(partition) ? answer_text(arena, partition, "") : "Default",
        .offset = answer_has(result, "offset") ? answer_int(result, "offset") : -1,
        .spooled = slice_is(answer_get(result, "status").raw, "\"buffered\""),
    };
    buf_put(&wait->jobs, &job, sizeof job);
}

static bool pushed_job_poll(struct pushed_job *job, struct push_wait *wait, struct client *client,
                            const struct options *options, uint64_t end_ms)
{
    long long left_ms = (long long)end_ms - (long long)clock_mono_ms();
    long long poll_ms = left_ms < 0 ? 0 : left_ms < POLL_MS ? left_ms : POLL_MS;
    arena_free(&client->arena);
    client_path(client, "jobs/:/:", options->queue, job->id);
    client_parameter(client, "consumerGroup", wait->group);
    client_parameter(client, "partition", job->partition);
    if (job->offset >= 0)
        client_parameter(client, "offset", answer_format(&client->arena, "%lld", job->offset));
    client_parameter(client, "wait", "true");
    client_parameter(client, "timeout", answer_format(&client->arena, "%lld", poll_ms));
    client_set_timeout(client, poll_ms + ANSWER_GRACE_MS);
    if (!client_send(client, "GET", SLICE_LITERAL("")))
        return false;
    job->spooled = false;
    push_wait_follow(wait, client->answer);
    if (answer_has(client->answer, "offset"))
        job->offset = answer_int(client->answer, "offset");
    return true;
}

/* True when client->answer is the job that has ended. */
static bool pushed_job_await(struct pushed_job *job, struct push_wait *wait, struct client *client,
                             const struct options *options, uint64_t end_ms)
{
    struct slice state;
    do {
        bool found = pushed_job_poll(job, wait, client, options, end_ms);
        state = slice_of(found ? answer_text(&client->arena, client->answer, "state") : "unknown");
        if (slice_is(state, "completed") || slice_is(state, "dead") || slice_is(state, "cancelled"))
            return true;
        if (found)
            continue;
        if (client->exit_code == CTL_DEGRADED || client->status >= 500)
            client_say_once(client, "%s; waiting for the broker", client->error.text);
        else if (!job->spooled || client->exit_code != CTL_NOT_FOUND)
            return terminal_error("job %s: %s", job->id, client->error.text);
        sleep(1);
    } while (clock_mono_ms() < end_ms);
    client->exit_code = CTL_DEGRADED;
    return terminal_error("--timeout has passed; job %s stays in the queue, and its state is %s",
                          job->id, state.p);
}

static bool ended_job_report(struct arena *arena, struct json_value job, bool json)
{
    const char *id = answer_text(arena, job, "transactionId");
    const char *state = answer_text(arena, job, "state");
    if (json)
        answer_print(job);
    if (answer_has(job, "reason")) /* a skipped job counts as completed, but has not run */
        state = answer_format(arena, "%s (%s)", state, answer_text(arena, job, "reason"));
    if (strcmp(state, "completed") != 0)
        return answer_has(job, "lastError") ? terminal_error("job %s is %s: %s", id, state,
                                                             answer_text(arena, job, "lastError"))
                                            : terminal_error("job %s is %s", id, state);
    if (answer_has(job, "resultError"))
        return terminal_error("job %s is completed, but its result is unreadable: %s", id,
                              answer_text(arena, job, "resultError"));
    if (answer_is_true(job, "resultDropped"))
        terminal_note("queenctl: warning: job %s is completed, but its result was dropped", id);
    if (strcmp(answer_text(arena, job, "partition"), "Default") != 0)
        terminal_note(
            "queenctl: note: job %s is completed; only jobs without a partition have a result", id);
    if (!json)
        answer_print(answer_get(job, "result"));
    return true;
}

bool push_wait_run(struct push_wait *wait, struct client *client, const struct options *options)
{
    int64_t timeout_s = options_number(options, OPT_TIMEOUT, TIMEOUT_DEFAULT_S);
    uint64_t end_ms = clock_mono_ms() + (uint64_t)timeout_s * DURATION_SECOND_MS;
    struct pushed_job *jobs = (void *)wait->jobs.p;
    bool completed = true;
    client->expected_warning = "timeout"; /* the broker may allow only shorter polls */
    for (size_t i = 0; i < wait->jobs.n / sizeof *jobs; i++) {
        if (!terminal_flush() || !pushed_job_await(&jobs[i], wait, client, options, end_ms))
            return false;
        completed &= ended_job_report(&client->arena, client->answer, options->value[OPT_JSON]);
    }
    return completed;
}

void push_wait_free(struct push_wait *wait)
{
    arena_free(&wait->arena);
    buf_free(&wait->jobs);
}
