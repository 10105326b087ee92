/* Follows a command to its end: copies its output, and ends its processes when time is up. */
#include "ctl/work/runner.h"

#include "ctl/remote/answer.h"
#include "ctl/remote/client.h"
#include "ctl/remote/job_progress.h"
#include "ctl/remote/terminal.h"
#include "ctl/remote/url.h"
#include "ctl/work/attributes.h"
#include "ctl/work/deadline.h"
#include "ctl/work/descendants.h"
#include "ctl/work/directory.h"
#include "ctl/work/excerpt.h"
#include "ctl/work/output.h"
#include "ctl/work/spawn.h"

#include <curl/curl.h>
#include <poll.h>
#include <signal.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/wait.h>
#include <unistd.h>

enum {
    KILL_AFTER_MS = 3000, /* from SIGTERM to SIGKILL */
    TICK_MAX_MS = 100,    /* how late an exit, a timeout or a cancellation may be noticed */
    CHUNK_BYTES = 16384,
    ENV_CANNOT_RUN = 126, /* exit codes of env(1) */
    ENV_NOT_FOUND = 127,
};

struct run {
    const struct runner *runner;
    struct job *job;
    uint64_t end_ms;        /* of its timeout */
    struct spawned process; /* an output is -1 after its end */
    struct program program;
    const char *mark; /* a variable that only this run has */
    struct excerpt kept[SPAWN_OUTPUTS];
    struct output copy[SPAWN_OUTPUTS];
    int tick_ms;
};

/* A slow reader holds the command back, until it is time to end it. Then the copy is dropped. */
static void run_pass_on(struct run *run, int which, struct slice bytes)
{
    struct output *copy = &run->copy[which];
    output_add(copy, bytes);
    while (!output_flush(copy, TICK_MAX_MS))
        if (job_is_cancelled(run->job) || clock_mono_ms() >= run->end_ms)
            buf_clear(&copy->pending);
}

static void run_close_output(struct run *run, int which)
{
    if (run->process.output[which] >= 0)
        close(run->process.output[which]);
    run->process.output[which] = -1;
    run_pass_on(run, which, SLICE_LITERAL(""));
}

/* Returns the bytes read. The job does not depend on whether anybody takes the copy. */
static ssize_t run_copy_chunk(struct run *run, int which)
{
    char chunk[CHUNK_BYTES];
    ssize_t length = read(run->process.output[which], chunk, sizeof chunk);
    if (length <= 0) {
        run_close_output(run, which);
        return 0;
    }
    excerpt_add(&run->kept[which], (struct slice){chunk, (size_t)length});
    if (which == SPAWN_STDOUT && run->runner->handler.keeps_result)
        result_add(&run->job->result, (struct slice){chunk, (size_t)length});
    run_pass_on(run, which, (struct slice){chunk, (size_t)length});
    return length;
}

/* Waits for output, for one tick at most. An exit follows the end of the output closely, so the
 * ticks start short. */
static void run_copy_output(struct run *run)
{
    struct pollfd watched[SPAWN_OUTPUTS];
    for (int i = 0; i < SPAWN_OUTPUTS; i++)
        watched[i] = (struct pollfd){.fd = run->process.output[i], .events = POLLIN};
    int ready = poll(watched, SPAWN_OUTPUTS, run->tick_ms);
    run->tick_ms = ready > 0 ? 1 : run->tick_ms * 2 < TICK_MAX_MS ? run->tick_ms * 2 : TICK_MAX_MS;
    for (int i = 0; ready > 0 && i < SPAWN_OUTPUTS; i++)
        if (watched[i].revents != 0)
            run_copy_chunk(run, i);
}

/* Takes only what the pipes hold now, because a child that was left behind may write for ever. */
static void run_finish_output(struct run *run)
{
    for (int i = 0; i < SPAWN_OUTPUTS; i++) {
        int left = 0;
        if (run->process.output[i] >= 0)
            ioctl(run->process.output[i], FIONREAD, &left);
        while (left > 0 && run->process.output[i] >= 0)
            left -= (int)run_copy_chunk(run, i);
        run_close_output(run, i);
    }
}

/* The process stays a zombie, so that nobody else can get the id of its group. */
static bool run_has_exited(const struct run *run)
{
    siginfo_t info = {0};
    return waitid(P_PID, (id_t)run->process.child.pid, &info, WEXITED | WNOHANG | WNOWAIT) != 0 ||
           info.si_pid != 0;
}

/* Open pipes show that children of the command are still cleaning up. */
static void run_end_processes(struct run *run)
{
    const int *output = run->process.output;
    uint64_t kill_ms = clock_mono_ms() + KILL_AFTER_MS;
    struct descendants descendants = {.command = run->process.child.pid, .mark = run->mark};
    descendants_terminate(&descendants);
    while (clock_mono_ms() < kill_ms &&
           (output[SPAWN_STDOUT] >= 0 || output[SPAWN_STDERR] >= 0 || !run_has_exited(run)))
        run_copy_output(run);
    descendants_kill(&descendants);
}

/* False if the command turns out not to have started. */
static bool run_follow(struct run *run, struct job *job, struct err *err)
{
    int64_t timeout_s = run->runner->handler.timeout_s;
    run->end_ms = timeout_s > 0 ? clock_mono_ms() + (uint64_t)timeout_s * SECOND_MS : UINT64_MAX;
    bool cancelled = false, late = false;
    while (!cancelled && !late && !run_has_exited(run)) {
        cancelled = job_is_cancelled(job);
        late = clock_mono_ms() >= run->end_ms;
        if (cancelled || late)
            run_end_processes(run);
        else
            run_copy_output(run);
    }
    int status = spawn_wait(&run->process);
    int code = !cancelled && !late && WIFEXITED(status) ? WEXITSTATUS(status) : 0;
    run_finish_output(run);
    if ((code == ENV_CANNOT_RUN || code == ENV_NOT_FOUND) && !program_check_env(&run->program, err))
        return false;
    if (cancelled)
        job_end(job, JOB_STOPPED, "the command was ended");
    else if (late)
        job_end(job, JOB_FAILED, "timed out after %lld s", (long long)timeout_s);
    else if (WIFSIGNALED(status))
        job_end(job, JOB_FAILED, "killed by signal %d", WTERMSIG(status));
    else if (code != 0)
        job_end(job, JOB_FAILED, "exit code %d", code);
    else
        job->outcome = JOB_COMPLETED;
    /* Standard error comes first, so that much ordinary output cannot hide the reason. */
    if (job->outcome == JOB_FAILED) {
        for (int i = 0; i < SPAWN_OUTPUTS; i++) {
            excerpt_hide(&run->kept[i], &run->runner->secrets);
            excerpt_decode_output(&run->kept[i], &run->runner->secrets);
        }
        excerpt_quote(job, &run->kept[SPAWN_STDERR], &run->kept[SPAWN_STDOUT]);
    }
    codes_apply(&run->runner->codes, code, job);
    return true;
}

static bool run_start(struct run *run, struct job *job, struct err *err)
{
    static atomic_ullong runs;
    struct buf variables = {0};
    const char *end = NULL;
    run->mark =
        answer_format(&job->arena, ATTRIBUTE_VARIABLE_PREFIX "RUN=%d-%llu", getpid(), ++runs);
    attributes_list(job, ATTRIBUTE_VARIABLE, &variables);
    buf_put_slice(&variables, buf_slice(&run->runner->inherited));
    buf_put(&variables, &run->mark, sizeof run->mark);
    buf_put(&variables, &end, sizeof end);
    int error = spawn_start(&run->program, run->runner->argv, (char *const *)(void *)variables.p,
                            job_payload(job), &run->process);
    buf_free(&variables);
    return error == 0 || program_explain(&run->program, error, err);
}

static void runner_run(const struct handler *handler, struct job *job)
{
    const struct runner *runner = (const struct runner *)handler;
    struct run run = {.runner = runner, .job = job, .tick_ms = 1};
    run.copy[SPAWN_STDOUT] = (struct output){.fd = runner->stdout_fd, .by_line = runner->parallel};
    run.copy[SPAWN_STDERR] = (struct output){.fd = STDERR_FILENO, .by_line = runner->parallel};
    struct err err;
    if (!program_open(&run.program, *runner->argv, &err) || !run_start(&run, job, &err) ||
        !run_follow(&run, job, &err))
        job_end(job, JOB_UNSTARTED, "cannot start %s: %s", *runner->argv, err.text);
    program_close(&run.program);
    for (int i = 0; i < SPAWN_OUTPUTS; i++) {
        excerpt_free(&run.kept[i]);
        output_free(&run.copy[i]);
    }
}

static bool runner_probe(const struct handler *handler, struct err *err)
{
    const struct runner *runner = (const struct runner *)handler;
    struct program program;
    bool found = program_open(&program, *runner->argv, err) && program_check_env(&program, err);
    program_close(&program);
    return found || err_prefix(err, "cannot start %s", *runner->argv);
}

static bool runner_passes_on(const char *variable)
{
    static const char *const starts[] = {
        ATTRIBUTE_VARIABLE_PREFIX, "QUEENCTL_URL=", "QUEENCTL_TOKEN=", "QUEENCTL_WORK_SECRET="};
    for (size_t i = 0; i < sizeof starts / sizeof *starts; i++)
        if (strncmp(variable, starts[i], strlen(starts[i])) == 0)
            return false;
    return true;
}

void runner_open(struct runner *runner, char *const *argv, int stdout_fd)
{
    runner->handler.run = runner_run;
    runner->handler.probe = runner_probe;
    runner->argv = argv;
    runner->stdout_fd = stdout_fd;
    for (char **variable = environ; *variable != NULL; variable++)
        if (runner_passes_on(*variable))
            buf_put(&runner->inherited, variable, sizeof *variable);
    output_prepare();
    directory_prepare();
    prctl(PR_SET_CHILD_SUBREAPER, 1); /* so that a timeout finds the orphans of a command */
    (void)signal(SIGCHLD, SIG_DFL);   /* if it is ignored, exit codes are lost */
}

static void runner_add_variable(struct runner *runner, const char *name, const char *value)
{
    if (value == NULL)
        return;
    const char *variable = answer_format(&runner->arena, "%s=%s", name, value);
    buf_put(&runner->inherited, &variable, sizeof variable);
}

static void runner_add_url(struct runner *runner, const char *name, const char *url, bool whole)
{
    if (url == NULL)
        return;
    struct buf bare = {0};
    url_put_shown(&bare, slice_of(url));
    buf_putc(&bare, '\0');
    runner_add_variable(runner, name, whole ? url : bare.p);
    buf_free(&bare);
}

/* The tenant and the certificates in the worker's environment are inherited anyway. */
static void runner_name_broker(struct runner *runner, const struct options *options)
{
    const char *const *value = options->value;
    char *directory = get_current_dir_name(); /* a command may leave it */
    const char *authorities = value[OPT_CACERT];
    if (authorities != NULL && *authorities != '/' && directory != NULL)
        authorities = answer_format(&runner->arena, "%s/%s", directory, authorities);
    runner_add_url(runner, "QUEENCTL_URL", getenv("QUEENCTL_URL"), value[OPT_PASS_TOKEN]);
    runner_add_url(runner, PROGRESS_URL_VARIABLE, value[OPT_URL], value[OPT_PASS_TOKEN]);
    runner_add_variable(runner, PROGRESS_TENANT_VARIABLE, value[OPT_TENANT]);
    runner_add_variable(runner, PROGRESS_CACERT_VARIABLE, authorities);
    if (value[OPT_PASS_TOKEN])
        runner_add_variable(runner, "QUEENCTL_TOKEN",
                            value[OPT_TOKEN] != NULL ? value[OPT_TOKEN] : getenv("QUEENCTL_TOKEN"));
    free(directory);
}

bool runner_configure(struct runner *runner, const struct options *options)
{
    runner_name_broker(runner, options);
    if (client_given_url(options) != NULL)
        (void)secrets_add_url(&runner->secrets, client_given_url(options));
    runner->parallel = options_number(options, OPT_CONCURRENCY, 1) > 1;
    if (options->value[OPT_HEADER] != NULL)
        return terminal_error("--header needs --post");
    return codes_read(&runner->codes, CODES_EXIT, options);
}

void runner_close(struct runner *runner)
{
    buf_free(&runner->inherited);
    arena_free(&runner->arena);
    secrets_free(&runner->secrets);
}
