/* The syntax of each HTTP command, and the setup that they share. */
#include "ctl/remote/remote.h"

#include "base/exit_code.h"
#include "ctl/remote/cause.h"
#include "ctl/remote/commands.h"
#include "ctl/remote/fallback.h"
#include "ctl/remote/job_progress.h"
#include "ctl/remote/terminal.h"
#include "ctl/remote/typing.h"
#include "ctl/remote/usage.h"

#include <locale.h>

#define PAGE     (OPT(LIMIT) | OPT(OFFSET))
#define LISTING  (PAGE | OPT(SEARCH) | OPT(SORT))
#define CURSOR   (OPT(GROUP) | OPT(PARTITION))
#define LETTERS  (CURSOR | OPT(REASON) | OPT(FROM) | OPT(TO))
#define CHANGE   (OPT(DRY_RUN) | OPT(YES))
#define CRITERIA (OPT(TRANSACTION_ID) | OPT(HEADER) | OPT(TEXT) | OPT(FROM) | OPT(TO))
#define TIMING   (OPT(CRON) | OPT(EVERY) | OPT(TIMEZONE))
#define JOB      (CURSOR | OPT(OFFSET))
#define JOBS     (OPT(GROUP) | OPT(STATE) | OPT(LIMIT) | OPT(AFTER))
/* resume never asks, but a script may add --yes to whatever why suggests. */
#define SETTING (OPT(OVERRIDE) | OPT(YES))

static const struct remote {
    const char *name, *action; /* action is the second word, or NULL */
    bool (*run)(struct client *client, const struct options *options);
    struct syntax syntax;
} remotes[] = {
    {"queues", NULL, command_queues, {0, 0, LISTING, 0, {0}}},
    {"lag", NULL, command_lag, {0, 1, LISTING | OPT(GROUP) | OPT(WATCH) | OPT(INTERVAL), 0, {0}}},
    {"leases", NULL, command_leases, {1, 1, PAGE, 0, {0}}},
    {"workers", NULL, command_workers, {0, 1, PAGE, 0, {0}}},
    {"why", NULL, command_why, {1, 1, CURSOR | PAGE, 0, {0}}},
    {"push",
     NULL,
     command_push,
     {1,
      2,
      OPT(PARTITION) | OPT(ITEMS) | OPT(ID_PREFIX) | OPT(FROM_LINE),
      0,
      {OPT(FROM_ITEM) | OPT(NEW_IDS) | OPT(MAX_WAIT), OPT(DELAY) | OPT(AT),
       OPT(UNIQUE_KEY) | OPT(WAIT) | OPT(TIMEOUT) | OPT(GROUP),
       OPT(FLOW) | OPT(FLOW_CONCURRENCY) | OPT(FLOW_COOLDOWN) | OPT(FLOW_AFTER),
       OPT(FLOW_STRICT)}}},
    {"tail", NULL, command_tail, {1, 1, OPT(PARTITION) | OPT(LINES) | OPT(FOLLOW), 0, {0}}},
    {"seek",
     NULL,
     command_seek,
     {1, 1, OPT(PARTITION) | OPT(TO) | CHANGE, OPT(GROUP), {OPT(OFFSET)}}},
    {"unsubscribe", NULL, command_unsubscribe, {1, 1, CHANGE, OPT(GROUP), {0}}},
    {"end-lease", NULL, command_end_lease, {1, 1, CHANGE, CURSOR, {0}}},
    {"pause", NULL, command_pause, {1, 1, SETTING | OPT(GROUP), 0, {0}}},
    {"resume", NULL, command_resume, {1, 1, SETTING | OPT(GROUP), 0, {0}}},
    {"configure",
     NULL,
     command_configure,
     {1, OPTIONS_ANY_NUMBER, SETTING | OPT(GROUP), 0, {OPT(DRY_RUN)}}},
    {"export", NULL, command_export, {0, OPTIONS_ANY_NUMBER, 0, 0, {0}}},
    {"apply", NULL, command_apply, {1, 1, SETTING | OPT(DRY_RUN), 0, {0}}},
    {"clear", NULL, command_clear, {1, 1, CHANGE | OPT(OVERRIDE) | OPT(PARTITION), 0, {0}}},
    {"erase",
     NULL,
     command_erase,
     {1, 1, CHANGE | OPT(OVERRIDE) | OPT(FORCE), OPT(PARTITION), {0}}},
    {"truncate",
     NULL,
     command_truncate,
     {1, 1, CHANGE | OPT(OVERRIDE) | OPT(FORCE), OPT(PARTITION) | OPT(BEFORE_OFFSET), {0}}},
    {"delete", NULL, command_delete, {1, 1, CHANGE | OPT(OVERRIDE), 0, {OPT(FORCE)}}},
    {"timers", "list", command_timers_list, {1, 1, OPT(LIMIT) | OPT(AFTER), 0, {OPT(RETRIES)}}},
    {"timers", "show", command_timers_show, {2, 2, 0, 0, {0}}},
    {"timers", "cancel", command_timers_cancel, {2, 2, CHANGE, 0, {0}}},
    {"search", NULL, command_search, {0, 1, CRITERIA | OPT(PARTITION) | OPT(LIMIT), 0, {0}}},
    {"schedule", "list", command_schedule_list, {0, 1, OPT(LIMIT) | OPT(AFTER), 0, {0}}},
    {"schedule", "show", command_schedule_show, {2, 2, 0, 0, {0}}},
    {"schedule",
     "set",
     command_schedule_set,
     {2, 2, TIMING | OPT(PARTITION) | OPT(HEADERS), OPT(PAYLOAD), {OPT(OVERLAP)}}},
    {"schedule", "delete", command_schedule_delete, {2, 2, CHANGE, 0, {0}}},
    {"schedule", "pause", command_schedule_pause, {2, 2, OPT(DRY_RUN), 0, {0}}},
    {"schedule", "resume", command_schedule_resume, {2, 2, OPT(DRY_RUN), 0, {0}}},
    {"schedule", "run", command_schedule_run, {2, 2, OPT(DRY_RUN) | OPT(TRANSACTION_ID), 0, {0}}},
    {"jobs", "list", command_jobs_list, {1, 1, JOBS, 0, {OPT(PARTITION)}}},
    {"jobs",
     "show",
     command_jobs_show,
     {1, OPTIONS_ANY_NUMBER, JOB, 0, {OPT(CANCELLED_ID), OPT(CREATED_AT)}}},
    {"jobs",
     "run",
     command_jobs_run,
     {1, OPTIONS_ANY_NUMBER, JOB | OPT(STATE) | CHANGE, 0, {OPT(CAUSE), OPT(CREATED_AT)}}},
    {"jobs",
     "cancel",
     command_jobs_cancel,
     {1,
      OPTIONS_ANY_NUMBER,
      JOB | OPT(STATE) | CHANGE,
      0,
      {OPT(RUNNING), OPT(CAUSE), OPT(CREATED_AT)}}},
    {"jobs",
     "move",
     command_jobs_move,
     {0,
      OPTIONS_ANY_NUMBER,
      JOB | OPT(STATE) | OPT(LIMIT) | OPT(AFTER),
      0,
      {OPT(DELAY) | OPT(AT), OPT(CREATED_AT)}}},
    {"jobs", "progress", command_jobs_progress, {0, 1, JOBS, 0, {OPT(PARTITION)}}},
    /* Any other word is a queue. */
    {"jobs", NULL, command_jobs_list, {1, 1, JOBS, 0, {OPT(PARTITION)}}},
    {"dlq", "list", command_dlq_list, {0, 1, LETTERS | PAGE, 0, {OPT(CAUSE)}}},
    {"dlq", "reasons", command_dlq_reasons, {0, 1, LETTERS | PAGE, 0, {OPT(CAUSE) | OPT(BY)}}},
    {"dlq",
     "replay",
     command_dlq_replay,
     {1,
      1,
      LETTERS | CHANGE | OPT(LIMIT),
      0,
      {OPT(ONLY_FAILED_GROUP), OPT(CAUSE), OPT(ALL_GROUPS)}}},
    {"dlq", "purge", command_dlq_purge, {1, 1, LETTERS | CHANGE, 0, {OPT(CAUSE)}}},
    {"dlq", "add", command_dlq_add, {1, 1, CHANGE | OPT(REASON), CURSOR, {OPT(END_LEASE)}}},
    {"block",
     NULL,
     command_block,
     {0, 0, OPT(TTL) | OPT(REASON) | OPT(CANCEL_DELAYED) | OPT(UNDO) | OPT(YES), OPT(SUB), {0}}},
    {"blocks", NULL, command_blocks, {0, 0, PAGE | OPT(SEARCH), 0, {0}}},
    {"suspend",
     NULL,
     command_suspend,
     {0, 1, OPT(REASON) | OPT(TIMEOUT) | OPT(UNDO) | OPT(YES), 0, {0}}},
};

static int remote_run(const struct remote *remote, int argc, char **argv)
{
    struct options options;
    struct client client;
    (void)setlocale(LC_CTYPE, "C.UTF-8"); /* for the widths of characters */
    if (!options_parse(&remote->syntax, argc, argv, &options))
        return CTL_USAGE;
    if (remote->run == command_jobs_progress && options_operand(&options, 0) != NULL)
        job_progress_inherit(&options);
    else
        fallback_apply(&options);
    bool takes_cause = (options_taken(&remote->syntax) & OPT(CAUSE)) != 0;
    bool done = client_open(&client, &options);
    if (done && options.queue != NULL && options_start_with_queue(argv[0]))
        typing_check_queue(&client, options.queue);
    done = done && (!takes_cause || cause_from_reason(&client, &options)) &&
           remote->run(&client, &options) && terminal_flush();
    if (!done && client.in_doubt)
        (void)terminal_error("the outcome is unknown: the broker may have made the change; check "
                             "that before you run the command again");
    int code = done ? CTL_OK : client.exit_code;
    client_close(&client);
    return code;
}

int remote_command(const struct settings *, int argc, char **argv)
{
    for (size_t i = 0; i < sizeof remotes / sizeof *remotes; i++) {
        if (strcmp(argv[0], remotes[i].name) != 0)
            continue;
        if (remotes[i].action == NULL)
            return remote_run(&remotes[i], argc, argv);
        if (argc > 1 && strcmp(argv[1], remotes[i].action) == 0)
            return remote_run(&remotes[i], argc - 1, argv + 1);
    }
    struct buf actions = {0};
    for (size_t i = 0; i < sizeof remotes / sizeof *remotes; i++)
        if (strcmp(argv[0], remotes[i].name) == 0)
            buf_printf(&actions, "%s%s", actions.n > 0 ? " " : "", remotes[i].action);
    buf_putc(&actions, '\0');
    usage_unknown_action(argc, argv, actions.p);
    buf_free(&actions);
    return CTL_USAGE;
}
