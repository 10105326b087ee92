/* queenctl jobs progress. The variables of queenctl work name the job. */
#include "ctl/remote/job_progress.h"

#include "base/settings_file.h"
#include "ctl/remote/commands.h"
#include "ctl/remote/jobs.h"
#include "ctl/remote/terminal.h"
#include "wire/json_write.h"
#include "wire/typed.h"

enum { PROGRESS_TIMEOUT_MS = 10000 }; /* the job waits meanwhile */

void job_progress_inherit(struct options *options)
{
    static const char *const variables[OPT_COUNT] = {[OPT_URL] = PROGRESS_URL_VARIABLE,
                                                     [OPT_TENANT] = PROGRESS_TENANT_VARIABLE,
                                                     [OPT_CACERT] = PROGRESS_CACERT_VARIABLE};
    for (int id = 0; id < OPT_COUNT; id++)
        if (variables[id] != NULL && options->value[id] == NULL)
            options->value[id] = settings_env(variables[id]);
}

/* Writes 40, 40%, "40,5 %" or .5% as a JSON number. A comma counts only before a percent sign. */
static bool progress_write_number(struct arena *arena, struct buf *out, struct slice value)
{
    static const char digits[] = "0123456789";
    const char *whole = typed_plain(value, arena_alloc(arena, value.n + 1));
    size_t length = strspn(whole, digits);
    char point = whole[length];
    const char *fraction = whole + length + (point == '.' || point == ',');
    size_t places = strspn(fraction, digits);
    const char *unit = fraction + places + strspn(fraction + places, " ");
    bool is_percentage = strcmp(unit, "%") == 0;
    if (length + places == 0 || (places == 0 && fraction > whole + length) ||
        !(is_percentage || (*unit == '\0' && point != ',' && (*whole != '0' || length == 1))))
        return false;
    for (; length > 1 && *whole == '0'; length--)
        whole++;
    buf_printf(out, "%s%.*s%s%.*s", length == 0 ? "0" : "", (int)length, whole,
               places > 0 ? "." : "", (int)places, fraction);
    return true;
}

static bool progress_send(struct client *client, const char *value)
{
    const char *queue = settings_env("QUEEN_JOB_QUEUE");
    const char *id = settings_env("QUEEN_JOB_TRANSACTION_ID");
    const char *lease = settings_env("QUEEN_JOB_LEASE_ID");
    if (queue == NULL || id == NULL || lease == NULL)
        return client_wrong_usage(client,
                                  "progress needs QUEEN_JOB_QUEUE, QUEEN_JOB_TRANSACTION_ID and "
                                  "QUEEN_JOB_LEASE_ID, which queenctl work gives its command");
    struct buf body = {0};
    BUF_PUT_LITERAL(&body, "{\"leaseId\":");
    json_write_string(&body, slice_of(lease));
    BUF_PUT_LITERAL(&body, ",\"progress\":");
    if (!progress_write_number(&client->arena, &body, slice_of(value)))
        jobs_write_value(&body, slice_of(value));
    buf_putc(&body, '}');
    client_path(client, "jobs/:/:/progress", queue, id);
    client_parameter(client, "consumerGroup", settings_env("QUEEN_JOB_GROUP"));
    client_parameter(client, "offset", settings_env("QUEEN_JOB_OFFSET"));
    client_set_timeout(client, PROGRESS_TIMEOUT_MS);
    bool sent = client_send(client, "POST", buf_slice(&body));
    buf_free(&body);
    return sent || terminal_error(
                       "%s%s", client->error.text,
                       client->status == 401 ? ", or start queenctl work with --pass-token" : "");
}

bool command_jobs_progress(struct client *client, const struct options *options)
{
    const char *value = options_operand(options, 0);
    if (value == NULL) { /* then the word is the name of a queue */
        struct options listing = *options;
        listing.queue = "progress";
        return command_jobs_list(client, &listing);
    }
    for (enum option_id id = 0; id < OPT_COUNT; id++)
        if (options_parameter(id) != NULL && options->value[id] != NULL)
            return client_wrong_usage(client, "progress does not take the options of a listing");
    if (!progress_send(client, value))
        return false;
    if (options->value[OPT_JSON]) /* other output would become a part of the job's result */
        answer_print(client->answer);
    return true;
}
