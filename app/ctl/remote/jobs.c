/* queenctl jobs: list, show, run, move and cancel. */
#include "ctl/remote/jobs.h"

#include "base/exit_code.h"
#include "ctl/remote/commands.h"
#include "ctl/remote/default_group.h"
#include "ctl/remote/job_print.h"
#include "ctl/remote/terminal.h"
#include "wire/json_field.h"
#include "wire/json_write.h"

/* Handles one job. On failure, client->error says why. */
typedef bool job_step(struct client *client, const struct options *options, const char *id);

static bool jobs_refused_as(struct client *client, const char *code)
{
    return strcmp(answer_text(&client->arena, client->answer, "code"), code) == 0;
}

bool jobs_fail(struct client *client)
{
    if (!jobs_refused_as(client, "group_required"))
        return terminal_error("%s", client->error.text);
    struct buf names = {0};
    struct json_value name;
    for (struct json_iter it = answer_each(client->answer, "consumerGroups");
         json_next(&it, &name);)
        terminal_quote(&names, slice_of(default_group_as("--default-group",
                                                         answer_text(&client->arena, name, ""))));
    (void)terminal_error("--group is required, because the queue has several:%.*s", (int)names.n,
                         names.p);
    buf_free(&names);
    client->exit_code = CTL_USAGE;
    return false;
}

void jobs_write_value(struct buf *out, struct slice text)
{
    struct json_value value, outer;
    struct buf nested = {0}; /* as deep as in a batch of acks */
    if (json_field_document(text, &value, NULL))
        buf_printf(&nested, "[[[%.*s]]]", SLICE_WHOLE(value.raw));
    if (nested.n > 0 && json_validate(buf_slice(&nested), &outer, NULL))
        buf_put_slice(out, value.raw);
    else
        json_write_string(out, text);
    buf_free(&nested);
}

static bool jobs_send(struct client *client, const struct options *options, const char *method)
{
    client_filters(client, options);
    const char *body = options->value[OPT_RUNNING] ? "{\"running\":true}" : "{}";
    return client_send(client, method, slice_of(strcmp(method, "POST") == 0 ? body : ""));
}

bool command_jobs_list(struct client *client, const struct options *options)
{
    client_path(client, "jobs/:", options->queue);
    if (!options->value[OPT_JSON])
        client_parameter(client, "countLimit", "10000");
    if (!jobs_send(client, options, "GET"))
        return jobs_fail(client);
    if (options->value[OPT_JSON])
        answer_print(client->answer);
    else
        job_print_page(&client->arena, client->answer, options->value[OPT_PARTITION] != NULL);
    if (answer_has(client->answer, "nextAfter"))
        terminal_note("There are more; continue with --after %s",
                      answer_text(&client->arena, client->answer, "nextAfter"));
    return true;
}

static bool jobs_check_ids(struct client *client, const struct options *options)
{
    if (options->argument_count == 0)
        return client_wrong_usage(client, "a job id is required");
    if (options_check_operands(options, "job id"))
        return true;
    client->exit_code = CTL_USAGE;
    return false;
}

/* A job that is missing or in the wrong state does not stop the others. The first such job decides
 * the exit code. `left` gets the quoted ids of those that were refused or not tried. Returns how
 * many were handled. */
static int jobs_each(struct client *client, const struct options *options, job_step *step,
                     struct buf *left)
{
    int code = CTL_OK, handled = 0;
    bool stopped = false;
    for (int i = 0; i < options->argument_count; i++) {
        const char *id = options->arguments[i];
        if (stopped) {
            terminal_quote(left, slice_of(id));
            continue;
        }
        arena_free(&client->arena);
        if (step(client, options, id)) {
            handled++;
            continue;
        }
        stopped = !jobs_refused_as(client, "no_such_job") && !answer_has(client->answer, "state");
        if (stopped)
            (void)jobs_fail(client);
        else
            (void)terminal_error("%s: %s", id, client->error.text);
        if (stopped || code == CTL_OK)
            code = client->exit_code;
        terminal_quote(left, slice_of(id));
    }
    if (code != CTL_OK)
        client->exit_code = code;
    return handled;
}

/* If a change of several jobs is incomplete, its last line names those that remain. */
static bool jobs_handle(struct client *client, const struct options *options, job_step *step,
                        bool changes)
{
    struct buf left = {0};
    int handled = jobs_each(client, options, step, &left);
    if (changes && !options->value[OPT_DRY_RUN] && left.n > 0 && options->argument_count > 1)
        terminal_note("Done: %d of %d jobs. Not %s:%.*s", handled, options->argument_count,
                      client->in_doubt ? "confirmed" : "done", (int)left.n, left.p);
    buf_free(&left);
    return handled == options->argument_count;
}

/* The route needs one of the groups, and answers for all. A job whose message is gone is known only
 * to the groups in which it died. */
static bool job_get_in_any_group(struct client *client, const struct options *options,
                                 const char *id)
{
    struct json_value name;
    for (struct json_iter it = answer_each(client->answer, "consumerGroups");
         json_next(&it, &name);) {
        client_path(client, "jobs/:/:?consumerGroup=:", options->queue, id,
                    answer_text(&client->arena, name, ""));
        if (jobs_send(client, options, "GET"))
            return true;
        if (client->exit_code != CTL_NOT_FOUND)
            break;
    }
    return false;
}

/* An answer has the state in every group, but the history and result of only one. */
static bool job_show_groups(struct client *client, const struct options *options, const char *id)
{
    struct arena *arena = &client->arena;
    struct json_value job = client->answer, status;
    for (struct json_iter it = answer_each(job, "groups"); json_next(&it, &status);) {
        const char *group = answer_text(arena, status, "consumerGroup");
        if (strcmp(group, answer_text(arena, job, "consumerGroup")) == 0) {
            status = job;
        } else if (answer_has(job, "history") && answer_has(job, "offset")) {
            client_path(client, "jobs/:/:?consumerGroup=:&partition=:&offset=:", options->queue, id,
                        group, answer_text(arena, job, "partition"),
                        answer_text(arena, job, "offset"));
            if (jobs_send(client, options, "GET"))
                status = client->answer;
            else if (client->exit_code != CTL_NOT_FOUND)
                return false;
        }
        job_print_state(arena, status);
    }
    return true;
}

static bool job_show(struct client *client, const struct options *options, const char *id)
{
    client_path(client, "jobs/:/:", options->queue, id);
    if (!jobs_send(client, options, "GET") &&
        !(jobs_refused_as(client, "group_required") && job_get_in_any_group(client, options, id)))
        return false;
    if (options->value[OPT_JSON]) {
        answer_print(client->answer);
        return true;
    }
    job_print_message(&client->arena, client->answer);
    if (options->value[OPT_GROUP] == NULL && json_present(answer_first(client->answer, "groups")))
        return job_show_groups(client, options, id);
    job_print_state(&client->arena, client->answer);
    return true;
}

bool command_jobs_show(struct client *client, const struct options *options)
{
    return jobs_check_ids(client, options) && jobs_handle(client, options, job_show, false);
}

static bool job_move(struct client *client, const struct options *options, const char *id)
{
    char seconds[24];
    (void)snprintf(seconds, sizeof seconds, "%lld",
                   (long long)options_number(options, OPT_DELAY, 0));
    client_path(client, "jobs/:/:/move", options->queue, id);
    client_parameter(client, "delaySeconds", options->value[OPT_DELAY] != NULL ? seconds : NULL);
    client_parameter(client, "deliverAt", options->value[OPT_AT]);
    if (!jobs_send(client, options, "POST"))
        return false;
    if (options->value[OPT_JSON])
        answer_print(client->answer);
    else
        terminal_print("Job %s was moved.", id);
    return true;
}

/* Without operands and a time, the word is the name of a queue to list. */
bool command_jobs_move(struct client *client, const struct options *options)
{
    if (options->value[OPT_DELAY] != NULL || options->value[OPT_AT] != NULL)
        return jobs_check_ids(client, options) && jobs_handle(client, options, job_move, true);
    if (options->queue != NULL)
        return client_wrong_usage(client, "--delay or --at is required");
    struct options listing = *options;
    listing.queue = "move";
    return command_jobs_list(client, &listing);
}

/* A dry run only looks the job up. */
static bool job_change(struct client *client, const struct options *options, const char *id,
                       const char *action)
{
    bool dry_run = options->value[OPT_DRY_RUN];
    client_path(client, dry_run ? "jobs/:/:" : "jobs/:/:/:", options->queue, id, action);
    if (!jobs_send(client, options, dry_run ? "GET" : "POST"))
        return false;
    const char *verb = answer_is_true(client->answer, "changed") ? "is now" : "was already";
    if (options->value[OPT_JSON])
        answer_print(client->answer);
    else
        terminal_print("Job %s %s %s.", id, dry_run ? "is" : verb,
                       answer_text(&client->arena, client->answer, "state"));
    return true;
}

static bool job_run(struct client *client, const struct options *options, const char *id)
{
    return job_change(client, options, id, "run");
}

static bool job_cancel(struct client *client, const struct options *options, const char *id)
{
    if (job_change(client, options, id, "cancel"))
        return true;
    if (!options->value[OPT_RUNNING] &&
        slice_is(answer_get(client->answer, "state").raw, "\"running\""))
        client_say_once(client, "note: --running cancels a running job that has no partition");
    return false;
}

/* The body that spares jobs pushed since the dry run. */
static struct json_object *jobs_shown(struct json_value dry_run)
{
    struct json_object *body = json_tree_new();
    if (answer_has(dry_run, "cutoff"))
        json_tree_add_int(body, "cutoff", answer_int(dry_run, "cutoff"));
    return body;
}

static bool jobs_change_state(struct client *client, const struct options *given,
                              const char *action, const char *done)
{
    struct options selection = *given;
    const struct options *options = &selection;
    if (options->value[OPT_CAUSE] != NULL && options->argument_count > 0)
        return client_wrong_usage(client, "give either job ids or --cause");
    if (options->value[OPT_CAUSE] != NULL && options->value[OPT_STATE] == NULL)
        selection.value[OPT_STATE] = strcmp(action, "run") == 0 ? "dead" : "retrying";
    const char *state = options->value[OPT_STATE];
    if (options->argument_count > 0 || state == NULL)
        return client_wrong_usage(client, "give either job ids or --state");
    if (options->value[OPT_PARTITION] != NULL || options->value[OPT_OFFSET] != NULL)
        return client_wrong_usage(client, "--partition and --offset need a job id");
    if (options->value[OPT_CREATED_AT] != NULL)
        return client_wrong_usage(client, "--created-at needs a job id");
    if (options->value[OPT_RUNNING])
        return client_wrong_usage(client, "--running needs a job id");
    client_path(client, "jobs/:?action=:", options->queue, action);
    client_filters(client, options);
    client_allow_repeat(client, true);
    if (!client_send(client, "POST", SLICE_LITERAL("{\"dryRun\":true}")))
        return jobs_fail(client);
    long long count = answer_int(client->answer, "count");
    terminal_note(
        "Jobs to %s: %lld %s%s.", action, count, state,
        strcmp(state, "scheduled") == 0 || strcmp(state, "held") == 0 ? ", for every group" : "");
    if (answer_int(client->answer, "skipped") > 0)
        terminal_note("Jobs that stay because they %s: %lld.",
                      strcmp(state, "dead") == 0 ? "have no payload" : "are read in order",
                      answer_int(client->answer, "skipped"));
    bool dry_run = options->value[OPT_DRY_RUN];
    if (!dry_run && count > 0 &&
        !(terminal_confirm(options->value[OPT_YES]) &&
          client_call(client, "POST", jobs_shown(client->answer))))
        return false;
    if (options->value[OPT_JSON])
        answer_print(client->answer);
    else if (!dry_run)
        terminal_print("%s: %lld.", done, answer_int(client->answer, "count"));
    return true;
}

static bool jobs_are_named(const struct options *options)
{
    return options->argument_count > 0 && options->value[OPT_STATE] == NULL &&
           options->value[OPT_CAUSE] == NULL;
}

bool command_jobs_run(struct client *client, const struct options *options)
{
    if (!jobs_are_named(options))
        return jobs_change_state(client, options, "run", "Jobs made ready");
    return jobs_check_ids(client, options) && jobs_handle(client, options, job_run, true);
}

bool command_jobs_cancel(struct client *client, const struct options *options)
{
    if (!jobs_are_named(options))
        return jobs_change_state(client, options, "cancel", "Jobs cancelled");
    if (!jobs_check_ids(client, options))
        return false;
    terminal_note("Jobs to cancel: %d.", options->argument_count);
    return (options->value[OPT_DRY_RUN] || terminal_confirm(options->value[OPT_YES])) &&
           jobs_handle(client, options, job_cancel, true);
}
