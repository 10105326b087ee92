/* The command line of queenctl work, and the start and end of its threads. */
#include "ctl/work/work.h"

#include "base/exit_code.h"
#include "ctl/remote/default_group.h"
#include "ctl/remote/terminal.h"
#include "ctl/work/dispatch.h"
#include "ctl/work/post.h"
#include "ctl/work/printer.h"
#include "ctl/work/report.h"
#include "ctl/work/runner.h"
#include "ctl/work/stop.h"

#include <ctype.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

enum {
    TIMEOUT_DEFAULT_S = 3600,
    THREAD_STACK_BYTES = 512 * 1024,
    /* A command's pipes, or a handle of libcurl with a socket, and a request to the broker. */
    FILES_PER_SLOT = 10,
    FILES_PER_QUEUE = 2, /* a poll, and a request for its options */
    FILES_SPARE = 32,
};

static bool work_check_queues(const struct options *options)
{
    for (int i = 1; i <= options->argument_count; i++)
        for (int earlier = 0; earlier < i; earlier++)
            if (strcmp(options_operand(options, i), options_operand(options, earlier)) == 0)
                return terminal_error("the queue %s is named twice", options_operand(options, i));
    return options_check_operands(options, "queue name");
}

/* Whether the word begins with # and stands without quotes in the service's ARGUMENTS. */
static bool word_starts_comment(const char *word)
{
    const char *line = getenv("ARGUMENTS");
    if (*word != '#' || line == NULL)
        return false;
    for (const char *at = line; (at = strstr(at, word)) != NULL; at++)
        if (at > line && isblank((unsigned char)at[-1]))
            return true;
    return false;
}

/* systemd passes a comment at the end of a line on as arguments. A command may well mean one such
 * as #channel. */
static bool work_check_comments(const struct options *options, char *const *command)
{
    bool found = false;
    for (int i = 0; i < options->argument_count; i++)
        found |=
            strcmp(options->arguments[i], "#") == 0 || word_starts_comment(options->arguments[i]);
    for (int i = 1; command != NULL && command[i] != NULL; i++)
        found |= strcmp(command[i], "#") == 0 && word_starts_comment(command[i]);
    return !found ||
           terminal_error(
               "# does not start a comment in ARGUMENTS; put the comment on a line of its own");
}

/* *command is what follows "--", or NULL. */
static bool work_parse(int argc, char **argv, struct options *options, char ***command)
{
    static const struct syntax syntax = {
        .min_arguments = 1,
        .max_arguments = OPTIONS_ANY_NUMBER,
        .optional = OPT(GROUP) | OPT(CONCURRENCY) | OPT(POST) | OPT(TIMEOUT) | OPT(SECRET_FILE),
        .added = {OPT(HEADER) | OPT(DEAD_ON) | OPT(LATER_ON) | OPT(UNTIL_EMPTY),
                  OPT(YES) | OPT(KEEP_RESULT) | OPT(PASS_TOKEN)},
    };
    int own = 1;
    while (own < argc && strcmp(argv[own], "--") != 0)
        own++;
    *command = own + 1 < argc ? argv + own + 1 : NULL;
    if (!options_parse(&syntax, own, argv, options) || !work_check_comments(options, *command) ||
        !work_check_queues(options))
        return false;
    if ((*command != NULL) == (options->value[OPT_POST] != NULL))
        return terminal_error("work needs either --post URL or a command after --");
    if (*command != NULL && options->value[OPT_SECRET_FILE] != NULL)
        return terminal_error("--secret-file needs --post");
    if (*command != NULL && options->value[OPT_HEADER] != NULL)
        return terminal_error("--header needs --post");
    if (*command == NULL && options->value[OPT_PASS_TOKEN] != NULL)
        return terminal_error("--pass-token needs a command; give a URL's handler its own token");
    return *command == NULL || ***command != '\0' || terminal_error("the command is empty");
}

/* The limit is raised no further than needed, because commands inherit it. */
static bool work_reserve_files(size_t slot_count, size_t queue_count)
{
    struct rlimit limit;
    rlim_t needed = FILES_SPARE + FILES_PER_SLOT * slot_count + FILES_PER_QUEUE * queue_count;
    if (getrlimit(RLIMIT_NOFILE, &limit) != 0 || limit.rlim_cur >= needed)
        return true;
    limit.rlim_cur = needed;
    return setrlimit(RLIMIT_NOFILE, &limit) == 0 ||
           terminal_error("--concurrency %zu needs %llu open files, but ulimit -Hn is %llu",
                          slot_count, (unsigned long long)needed,
                          (unsigned long long)limit.rlim_max);
}

static void work_use_small_stacks(void)
{
    pthread_attr_t attributes;
    pthread_attr_init(&attributes);
    pthread_attr_setstacksize(&attributes, THREAD_STACK_BYTES);
    pthread_setattr_default_np(&attributes);
    pthread_attr_destroy(&attributes);
}

static void work_announce(const struct dispatch *dispatch)
{
    struct buf names = {0};
    for (size_t i = 0; i < dispatch->source_count; i++)
        buf_printf(&names, "%s%s", i > 0 ? ", " : "", dispatch->sources[i].name);
    if (default_group_is(dispatch->sources->group))
        BUF_PUT_LITERAL(&names, " for the default group");
    else if (dispatch->sources->group != NULL)
        buf_printf(&names, " for the group %s", dispatch->sources->group);
    terminal_note("queenctl: working on %.*s, %zu at a time", SLICE_ARGS(names),
                  dispatch->slot_count);
    buf_free(&names);
}

/* Returns the error number if a thread cannot start. */
static int work_run_threads(struct dispatch *dispatch, const struct handler *handler)
{
    pthread_t thread;
    int error = printer_open();
    if (error != 0)
        return error;
    error = slots_open(&dispatch->slots, dispatch->slot_count, handler, &dispatch->consumer);
    if (error == 0)
        error = pthread_create(&thread, NULL, dispatch_run, dispatch);
    if (error == 0) {
        while (stop_sleep(STOP_DRAIN, INT32_MAX))
            continue;
        if (stop_exit_code() == CTL_OK && !dispatch->emptied)
            report_note("stopping when the running jobs have finished; a second signal ends them");
        consumer_wake(&dispatch->consumer);
        pthread_join(thread, NULL);
    }
    slots_close(&dispatch->slots);
    printer_close();
    return error;
}

static int work_consume(const struct options *options, struct handler *handler)
{
    struct dispatch dispatch;
    handler->timeout_s = options_number(options, OPT_TIMEOUT, TIMEOUT_DEFAULT_S);
    handler->keeps_result = options->value[OPT_KEEP_RESULT] != NULL;
    (void)signal(SIGPIPE, SIG_IGN);
    work_use_small_stacks();
    bool well = dispatch_open(&dispatch, options) &&
                work_reserve_files(dispatch.slot_count, dispatch.source_count) &&
                stop_watch_signals();
    if (well) {
        work_announce(&dispatch);
        int error = work_run_threads(&dispatch, handler);
        well = error == 0 ||
               terminal_error("cannot start %zu threads: %s", dispatch.slot_count, strerror(error));
    }
    dispatch_close(&dispatch);
    return well ? stop_exit_code() : CTL_FAILED;
}

int work_command(const struct settings *, int argc, char **argv)
{
    struct options options;
    char **command;
    int code;
    if (!work_parse(argc, argv, &options, &command))
        return CTL_USAGE;
    if (command != NULL) {
        struct runner runner = {0};
        runner_open(&runner, command, options.value[OPT_JSON] ? STDERR_FILENO : STDOUT_FILENO);
        code = runner_configure(&runner, &options) ? work_consume(&options, &runner.handler)
                                                   : CTL_USAGE;
        runner_close(&runner);
    } else {
        struct post post = {0};
        code = post_open(&post, &options) ? work_consume(&options, &post.handler) : CTL_USAGE;
        post_close(&post);
    }
    return code;
}
