/* The command line of queenctl work, and the start and end of its slots. */
#include "ctl/work/work.h"

#include "base/exit_code.h"
#include "ctl/remote/terminal.h"
#include "ctl/work/post.h"
#include "ctl/work/runner.h"
#include "ctl/work/slot.h"
#include "ctl/work/stop.h"

#include <signal.h>
#include <stdlib.h>
#include <sys/resource.h>
#include <unistd.h>

enum {
    TIMEOUT_DEFAULT_S = 3600,
    THREAD_STACK_BYTES = 512 * 1024,
    /* Two handles of libcurl, each with a socket, and pairs for waking it and for resolving. */
    FILES_PER_SLOT = 10,
    FILES_SPARE = 32,
};

/* *command is what follows "--", or NULL. */
static bool work_parse(int argc, char **argv, struct options *options, char ***command)
{
    static const struct syntax syntax = {1, 1,
                                         OPT(CONCURRENCY) | OPT(POST) | OPT(TIMEOUT) |
                                             OPT(SECRET_FILE) | OPT(HEADER) | OPT(DEAD_ON) |
                                             OPT(LATER_ON),
                                         OPT(GROUP)};
    int own = 1;
    while (own < argc && strcmp(argv[own], "--") != 0)
        own++;
    *command = own + 1 < argc ? argv + own + 1 : NULL;
    if (!options_parse(&syntax, own, argv, options))
        return false;
    if ((*command != NULL) == (options->value[OPT_POST] != NULL))
        return terminal_error("work needs either --post URL or a command after --");
    if (*command != NULL && options->value[OPT_SECRET_FILE] != NULL)
        return terminal_error("--secret-file needs --post");
    if (*command != NULL && options->value[OPT_HEADER] != NULL)
        return terminal_error("--header needs --post");
    return *command == NULL || ***command != '\0' || terminal_error("the command is empty");
}

/* The limit is raised no further than needed, because commands inherit it. */
static bool work_reserve_files(size_t slot_count)
{
    struct rlimit limit;
    rlim_t needed = FILES_SPARE + FILES_PER_SLOT * slot_count;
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

/* Only the first client looks for the broker in this host's settings. */
static bool work_open_clients(struct slot *slots, size_t count, const struct options *options)
{
    struct arena arena = {0};
    struct options resolved = *options;
    bool done = client_open(&slots[0].client, options);
    resolved.value[OPT_URL] = arena_cstr(&arena, client_url(&slots[0].client));
    for (size_t i = 1; done && i < count; i++)
        done = client_open(&slots[i].client, &resolved);
    arena_free(&arena);
    return done;
}

static void work_run_slots(struct slot *slots, size_t count, struct slot_shared *shared)
{
    size_t started = 0;
    for (; started < count; started++) {
        slots[started].shared = shared;
        int error = pthread_create(&slots[started].thread, NULL, slot_run, &slots[started]);
        if (error != 0) {
            stop_with_failure(CTL_FAILED);
            (void)terminal_error("cannot start %zu threads: %s", count, strerror(error));
            break;
        }
    }
    while (stop_sleep(STOP_DRAIN, INT32_MAX))
        continue;
    if (stop_exit_code() == CTL_OK)
        terminal_note("queenctl: stopping when the running jobs have finished; a second signal "
                      "ends them");
    while (started > 0)
        pthread_join(slots[--started].thread, NULL);
}

static int work_consume(const struct options *options, struct handler *handler)
{
    size_t count = (size_t)options_number(options, OPT_CONCURRENCY, 1);
    struct slot *slots = mem_zalloc(count * sizeof *slots);
    struct slot_shared shared = {
        .handler = handler,
        .handler_outage = {.consequence = "jobs wait, and use no retries",
                           .recovery = "the handler is available again"},
        .json = options->value[OPT_JSON] != NULL,
    };
    handler->timeout_s = options_number(options, OPT_TIMEOUT, TIMEOUT_DEFAULT_S);
    (void)signal(SIGPIPE, SIG_IGN);
    work_use_small_stacks();
    bool ready = work_reserve_files(count) && work_open_clients(slots, count, options) &&
                 stop_watch_signals();
    if (ready) {
        struct err err;
        terminal_note("queenctl: working on %s for the group %s, %zu at a time", options->queue,
                      options->value[OPT_GROUP], count);
        /* A URL is not probed yet, because its server would log a connection without a request. */
        if (options->value[OPT_POST] == NULL && !handler->probe(handler, &err))
            outage_report(&shared.handler_outage, err.text);
        consumer_open(&shared.consumer, &slots[0].client, options->queue,
                      options->value[OPT_GROUP]);
        work_run_slots(slots, count, &shared);
    }
    for (size_t i = 0; i < count; i++)
        client_close(&slots[i].client);
    free(slots);
    return ready ? stop_exit_code() : CTL_FAILED;
}

int work_command(const struct settings *settings, int argc, char **argv)
{
    (void)settings;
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
