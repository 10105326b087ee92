/* queenctl: the operator's tool. The table of commands, and the help text made from it. */
#include "base/cgroup.h"
#include "base/exposure.h"
#include "base/logger.h"
#include "base/program.h"
#include "base/sizing.h"
#include "base/version.h"
#include "ctl/ctl.h"
#include "ctl/instance.h"
#include "ctl/migrate_steps.h"
#include "ctl/mint.h"
#include "ctl/remote/remote.h"
#include "ctl/remote/terminal.h"
#include "ctl/remote/usage.h"
#include "ctl/stored_keys.h"
#include "ctl/tenant.h"
#include "ctl/work/work.h"

#include <stdio.h>
#include <string.h>

enum task {
    TASK_DIAGNOSE,
    TASK_MESSAGES,
    TASK_REPAIR,
    TASK_QUEUES,
    TASK_CLIENTS,
    TASK_CHECK,
    TASK_OPERATE,
    TASK_ACCESS
};

static const char *const task_titles[] = {
    [TASK_DIAGNOSE] = "Find what is stuck", [TASK_MESSAGES] = "Read and send messages",
    [TASK_REPAIR] = "Repair deliveries",    [TASK_QUEUES] = "Manage queues",
    [TASK_CLIENTS] = "Stop clients",        [TASK_CHECK] = "Check this host",
    [TASK_OPERATE] = "Operate this host",   [TASK_ACCESS] = "Manage access, on this host",
};

struct command {
    enum task task; /* the table is in this order */
    const char *name;
    const char *arguments; /* as the help shows them */
    const char *help;      /* its first line is the summary in the general help */
    /* argv[0] is the command's name. Returning CTL_USAGE prints the command's help. */
    int (*run)(const struct settings *settings, int argc, char **argv);
};

/* Whether the command was given no argument other than this flag. */
static bool at_most(const char *flag, int argc, char **argv)
{
    return argc == 1 || (argc == 2 && strcmp(argv[1], flag) == 0);
}

static int migrate_command(const struct settings *settings, int argc, char **argv)
{
    if (argc == 2 && strcmp(argv[1], "--check") == 0)
        return migrate_steps_run(settings);
    return at_most("--allow-newer", argc, argv) ? migrate_run(settings, argc == 2) : CTL_USAGE;
}

static int status_command(const struct settings *settings, int argc, char **argv)
{
    if (argc == 2 && strcmp(argv[1], "--upgrade") == 0)
        return status_upgrade_run(settings);
    return at_most("--json", argc, argv) ? status_run(settings, argc == 2) : CTL_USAGE;
}

static int registry_command(const struct settings *settings, int argc, char **)
{
    return argc == 1 ? registry_run(settings) : CTL_USAGE;
}

static int shm_remove_command(const struct settings *settings, int argc, char **argv)
{
    return at_most("--force", argc, argv) ? shm_remove_run(settings, argc == 2) : CTL_USAGE;
}

static int config_command(const struct settings *settings, int argc, char **argv)
{
    struct buf out = {0};
    if (at_most("--markdown", argc, argv))
        settings_describe(settings, argc == 2, &out);
    else if (at_most("--host-names", argc, argv))
        exposure_host_names(settings, &out);
    else
        return CTL_USAGE;
    bool done = (out.n == 0 || fwrite(out.p, 1, out.n, stdout) == out.n) && fflush(stdout) == 0;
    buf_free(&out);
    return done ? CTL_OK : CTL_FAILED;
}

static int resources_command(const struct settings *, int argc, char **)
{
    if (argc != 1)
        return CTL_USAGE;
    int64_t memory = cgroup_memory_bytes();
    (void)printf("cores %lld\n", (long long)sizing_cores());
    if (memory != INT64_MAX)
        (void)printf("memory_mb %lld\n", (long long)(memory >> 20));
    return CTL_OK;
}

static const struct command commands[] = {
    {TASK_DIAGNOSE, "queues",
     "[--search TEXT] [--sort name|pending|bytes] [--limit N] [--offset N]",
     "List the queues with their backlog.\n"
     "--sort bytes adds their sizes, and puts the largest first.",
     remote_command},
    {TASK_DIAGNOSE, "lag", "[QUEUE] [--group GROUP] [--watch] [--interval SECONDS]",
     "Show how far each consumer group is behind.\n"
     "The largest backlog comes first. Takes --search, --sort, --limit and --offset as queues "
     "does.",
     remote_command},
    {TASK_DIAGNOSE, "leases", "QUEUE [--limit N] [--offset N]",
     "List the running leases and their holders, oldest first.", remote_command},
    {TASK_DIAGNOSE, "workers", "[QUEUE] [--limit N] [--offset N]",
     "List the runners and library workers.\n"
     "One that has been silent for 45 seconds is lost, and stays in the list for a day.",
     remote_command},
    {TASK_DIAGNOSE, "why", "QUEUE [--group GROUP] [--partition NAME] [--limit N] [--offset N]",
     "Explain why messages are not moving, and suggest a remedy.\n"
     "It shows the blocking messages.",
     remote_command},
    {TASK_MESSAGES, "tail", "QUEUE [--partition NAME] [-n|--lines N|all] [-f|--follow]",
     "Show the newest messages, without a lease.\n"
     "It shows the last N (10), and with --follow new ones.\n"
     "-n all --json gives the whole queue, as items that push can copy.",
     remote_command},
    {TASK_MESSAGES, "search",
     "[QUEUE] [--transaction-id ID] [--header NAME[:VALUE]] [--text TEXT] [--limit N]",
     "Find messages by id, header or text.\n"
     "It shows each group's state for them. Filters: --partition, --from TIME, --to TIME.",
     remote_command},
    {TASK_MESSAGES, "push",
     "QUEUE [FILE] [--partition NAME] [--items] [--id-prefix TEXT] [--from-line N]",
     "Push JSON Lines from a file or stdin.\n"
     "Each line is a payload.\n"
     "--items reads push items, arrays, pretty-printed JSON and the --json output of\n"
     "dlq list, tail and search. --from-item N starts at the Nth item of the first line.\n"
     "--id-prefix makes ids from line numbers, so that a repeated run is deduplicated.\n"
     "--unique-key KEY stores no job while another with that key waits.\n"
     "--flow KEY adds each job to a flow. With --concurrency N, only N jobs of the key are open\n"
     "at once, and --cooldown SECONDS keeps a place taken after a job's end.\n"
     "With --after completed|ended, a job waits for the key's other jobs.\n"
     "--delay 10m or --at TIME makes each message wait as a timer.\n"
     "--wait prints each job's result as JSON, and fails if a job dies or is cancelled.\n"
     "It waits for --timeout SECONDS (1h), and needs --group if the queue has several.\n"
     "--new-ids ignores the ids in the input. It waits 30 s for a full queue, or --max-wait "
     "SECONDS.",
     remote_command},
    {TASK_MESSAGES, "work",
     "QUEUE... [--group GROUP] [--concurrency N] (--post URL | -- COMMAND...)",
     "Run a queue's jobs, by calling a URL or a command.\n"
     "Of several queues, earlier ones go first. --until-empty exits when nothing is left to run.\n"
     "--group is optional while a queue has at most one. Adding another gets a warning.\n"
     "The payload is the request body or standard input. Ids, attempt and headers arrive as\n"
     "Queen-Job-* headers or QUEEN_JOB_* variables. A 2xx or exit code 0 completes the job.\n"
     "429 or 503 with Retry-After postpones it. Anything else fails it, and so does\n"
     "--timeout SECONDS (1h; 0 = none). During an outage of the URL, jobs wait.\n"
     "--dead-on LIST and --later-on LIST name statuses or exit codes, such as 400-499,501,\n"
     "that dead-letter or postpone a job. --header 'NAME: VALUE' adds a request header.\n"
     "--secret-file FILE or QUEENCTL_WORK_SECRET signs the requests; repeat it to rotate.\n"
     "--keep-result stores the answer or standard output, up to 64 KiB, as the job's result.\n"
     "--pass-token gives the command the runner's token, as for queenctl jobs progress.\n"
     "SIGTERM lets running jobs finish; a second one ends them.",
     work_command},
    {TASK_MESSAGES, "jobs",
     "[list] QUEUE [--state STATE] [--limit N] [--after NEXT] | show|run|cancel QUEUE ID...",
     "List, show, run or cancel the jobs of a job queue.\n"
     "STATE is scheduled, held, ready, running, retrying, completed, dead or cancelled.\n"
     "list takes --partition NAME. show includes the history, result and progress.\n"
     "--offset, --created-at or show --cancelled-id selects one of several jobs with an id.\n"
     "cancel --running also ends a job that is running.\n"
     "In a command of queenctl work, jobs progress VALUE reports a percentage, JSON or text.\n"
     "run makes a scheduled, held or retrying job ready now, and replays a dead one.\n"
     "run --cause TEXT replays the dead jobs with a cause that dlq reasons shows.\n"
     "With --state retrying, run and cancel change the retrying jobs with that cause.\n"
     "move QUEUE ID... gives waiting jobs another time: --delay 10m or --at TIME.\n"
     "run and cancel take --dry-run and --yes, and --state instead of ids for all such jobs.\n"
     "A queue with several consumer groups needs --group GROUP, except for show.",
     remote_command},
    {TASK_MESSAGES, "schedule",
     "list [QUEUE] [--limit N] [--after NEXT] | show|set|delete|pause|resume|run QUEUE KEY",
     "Manage recurring messages.\n"
     "set needs --payload JSON, and --cron EXPRESSION [--timezone NAME] or --every SECONDS.\n"
     "--overlap skip pushes no job while the last one is unfinished.\n"
     "It takes --partition and --headers JSON, and replaces the whole schedule.\n"
     "resume skips the missed ticks. run pushes the message now, once for each --transaction-id.\n"
     "delete takes --yes. delete, pause, resume and run take --dry-run.",
     remote_command},
    {TASK_MESSAGES, "timers", "list QUEUE [--limit N] [--after KEY] | show|cancel QUEUE KEY",
     "List, show or cancel messages that wait for their time.\n"
     "list --retries adds waiting retries, which --json always has.\n"
     "cancel takes --dry-run and --yes.",
     remote_command},
    {TASK_REPAIR, "dlq", "list|reasons [QUEUE] | replay|purge|add QUEUE [--dry-run] [--yes]",
     "List, replay, purge or add dead letters.\n"
     "reasons counts them by cause, or with --json by exact reason; --by cause|reason chooses.\n"
     "add takes a group's next message, and --end-lease if it is leased.\n"
     "Filters: --group, --partition, --cause, --reason, --from TIME, --to TIME; --limit, "
     "--offset.\n"
     "replay returns a message to the group that failed it, under its id.\n"
     "With --all-groups, it appends a copy with a new id, which every group receives.",
     remote_command},
    {TASK_REPAIR, "seek",
     "QUEUE --group GROUP --to start|end|TIME [--partition NAME] [--dry-run] [--yes]",
     "Move a group, to skip messages or to receive them again.\n"
     "In one partition, --offset N can replace --to. The group then receives offset N next.",
     remote_command},
    {TASK_REPAIR, "end-lease", "QUEUE --group GROUP --partition NAME [--dry-run] [--yes]",
     "End the lease of a dead consumer.\n"
     "Its messages are delivered again now, unless they have used up maxDeliveries.",
     remote_command},
    {TASK_REPAIR, "unsubscribe", "QUEUE --group GROUP [--dry-run] [--yes]",
     "Remove a consumer group from a queue.\n"
     "For the group of pops that name none, give --default-group in place of --group.",
     remote_command},
    {TASK_QUEUES, "configure",
     "QUEUE [OPTION=VALUE...] [--group GROUP] [--override] [--dry-run] [--yes]",
     "Show or set the options of a queue, or of a group.\n"
     "For example: maxDeliveries=2 leaseTime=5m rateLimit=100/m retentionBytes=5GB.\n"
     "To copy from other queues: from=orders,refunds where='data.total >= 1000'.\n"
     "The value null restores the default, or for a group the queue's value.\n"
     "It asks before it deletes messages. --override changes a protected queue.",
     remote_command},
    {TASK_QUEUES, "export", "[QUEUE...]",
     "Print queues' options and schedules as JSON.\n"
     "Defaults and pauses are left out. queenctl apply reads the result.",
     remote_command},
    {TASK_QUEUES, "apply", "FILE [--dry-run] [--override] [--yes]",
     "Make the queues that a file names match it.\n"
     "Options and schedules that it omits for them are reset or removed.\n"
     "Pauses stay, and a fault changes nothing. The file - is standard input.\n"
     "It asks before the new options delete messages.\n"
     "--dry-run shows the differences. --override changes protected queues.",
     remote_command},
    {TASK_QUEUES, "pause", "QUEUE [--group GROUP] [--override] [--yes]",
     "Stop delivering from a queue, or to one group.\n"
     "Pushes and acks continue.",
     remote_command},
    {TASK_QUEUES, "resume", "QUEUE [--group GROUP] [--override]",
     "End the pause of a queue, or of one group.\n"
     "It names what is still paused.",
     remote_command},
    {TASK_QUEUES, "clear", "QUEUE [--partition NAME] [--dry-run] [--yes] [--override]",
     "Delete the messages of a queue, or of one partition.\n"
     "Options, groups, dead letters, timers and schedules stay. A protected queue needs "
     "--override.",
     remote_command},
    {TASK_QUEUES, "erase", "QUEUE --partition NAME [--force] [--dry-run] [--yes] [--override]",
     "Erase all that Queen holds of one partition.\n"
     "That includes its dead letters, timers, schedules and traces, and its copies in reading "
     "queues.\n"
     "If some copies may stay, it needs --force. A protected queue needs --override.",
     remote_command},
    {TASK_QUEUES, "delete", "QUEUE [--dry-run] [--yes] [--override] [--force]",
     "Delete a queue with everything in it.\n"
     "That includes its groups, dead letters, timers and schedules. A protected queue needs "
     "--override.\n"
     "A queue that others read needs --force, which removes it from their sources.",
     remote_command},
    {TASK_QUEUES, "truncate",
     "QUEUE --partition NAME --before-offset N [--force] [--dry-run] [--yes] [--override]",
     "Delete a partition's messages before an offset.\n"
     "It refuses while a group or reader has not finished them, unless you add --force. A "
     "protected queue needs --override.",
     remote_command},
    {TASK_CLIENTS, "block",
     "--sub NAME [--ttl SECONDS] [--reason TEXT] [--cancel-delayed] [--yes] [--undo]",
     "Refuse a subject's tokens, and all that they have minted.\n"
     "The block lasts until --undo, or for --ttl. It counts the subject's delayed messages,\n"
     "and --cancel-delayed deletes them.",
     remote_command},
    {TASK_CLIENTS, "blocks", "[--search TEXT] [--limit N] [--offset N]",
     "List the blocked subjects, newest first.", remote_command},
    {TASK_CLIENTS, "suspend", "[TENANT] [--reason TEXT] [--timeout SECONDS] [--yes] [--undo]",
     "Answer a tenant's requests with 503, or list such tenants.\n"
     "It returns when no host has a request or a spooled push of the tenant left,\n"
     "and fails after --timeout (60). --yes passes over hosts that are away.",
     remote_command},
    {TASK_CHECK, "status", "[--json | --upgrade]",
     "Show processes, counters, the ack registry and the database.\n"
     "--upgrade shows only whether an upgrade is unfinished, which gives exit code 1.",
     status_command},
    {TASK_CHECK, "doctor", "[--older-than SECONDS]",
     "Check this host and the database, and say what to change.\n"
     "Errors give exit code 1. Open transactions are reported from an age of SECONDS (60).",
     doctor_command},
    {TASK_CHECK, "probe", "SOCKET /health|/status",
     "Ask a worker over FastCGI, without nginx.\n"
     "SOCKET is a path or ADDRESS:PORT. It prints the answer, and then its HTTP status.",
     probe_command},
    {TASK_CHECK, "check", "[--new-cluster] [--values-only]",
     "Check the settings before a start.\n"
     "It refuses those that a start would refuse, warns about others and names the database.\n"
     "--values-only leaves out the certificate, the directories and the address.\n"
     "With --new-cluster, DATABASE_URL or a misspelled QUEEN_DATABASE_URL is an error.",
     check_command},
    {TASK_CHECK, "check-keys", "",
     "Check that this host has the encryption keys of a backup.\n"
     "It reads the output of pg_restore --file=- BACKUP from stdin.",
     check_keys_command},
    {TASK_CHECK, "config", "[--markdown | --host-names]",
     "Show the effective settings, or their reference table.\n"
     "--host-names lists what the bundled nginx serves besides the local names; * is any name.",
     config_command},
    {TASK_CHECK, "resources", "", "Show the cores and the memory that decide the default sizes.",
     resources_command},
    {TASK_CHECK, "registry", "", "Show the ack registry only.", registry_command},
    {TASK_OPERATE, "scale", "N", "Run N workers until the next restart, without failing a request.",
     scale_command},
    {TASK_OPERATE, "reload", "", "Apply new settings and programs without failing a request.",
     reload_command},
    {TASK_OPERATE, "drain", "[--undo] [--timeout SECONDS]",
     "Take this host out of its balancer, and wait until it is idle.\n"
     "It also waits for an empty spool, and fails after SECONDS (60).\n"
     "The host drains until a restart or --undo.",
     drain_command},
    {TASK_OPERATE, "migrate", "[--allow-newer | --check]",
     "Bring the database schema to this release.\n"
     "Safe to repeat, on several hosts at once.\n"
     "A database of a newer release is refused, or left as it is with --allow-newer.\n"
     "It refuses while hosts are connected that are too old for the new schema.\n"
     "--check changes nothing, and names the queues that need a step of the changelog.",
     migrate_command},
    {TASK_OPERATE, "exec", "COMMAND [ARGUMENT...]",
     "Run a command with the settings file in its environment.", exec_command},
    {TASK_OPERATE, "pg", "COMMAND [ARGUMENT...] | --tools-for backup|restore",
     "Run a PostgreSQL client, such as psql, on Queen's database.\n"
     "--tools-for lists the directories whose clients suit the server, the best first.",
     pg_client_command},
    {TASK_OPERATE, "shm-remove", "[--force]",
     "Remove the shared memory segment, unless a process uses it.", shm_remove_command},
    {TASK_ACCESS, "token",
     "--role ROLE [--sub NAME] [--ttl 30d] [--queue NAME]... [--grant GRANT]... [--tenant TENANT] "
     "[--message-rate RATE]",
     "Print a token signed with JWT_SECRET.\n"
     "ROLE is admin, read-write, read-only, write-only or, with tenants, operator.\n"
     "--queue confines it to a queue, or a prefix such as 'billing.*'. A RATE is such as 600/m.\n"
     "A GRANT is queue=NAME[,partition=NAME][,group=NAME],ops=produce,consume\n"
     "or {kv=NAMESPACE|timers=QUEUE}[,key=KEY],ops=read,write.",
     mint_command},
    {TASK_ACCESS, "tenant", "list [--json] | delete <uuid> [--dry-run] [--yes] | id NAME",
     "List the tenants, or delete all data of one.\n"
     "delete counts and asks, and cannot be undone.\n"
     "id prints the UUID that JWT_TENANT_FROM_NAME gives a name.",
     tenant_command},
    {TASK_ACCESS, "grant", "ROLE",
     "Let a database role that owns nothing run the broker.\n"
     "Run once, as the schema's owner.",
     grant_command},
    {TASK_ACCESS, "forget-key", "",
     "Let hosts without the key store plain text in ephemeral queues.\n"
     "Run it after QUEEN_ENCRYPTION_KEY was removed from every host.",
     forget_key_command},
};

static const char remote_options[] =
    "  --url URL  --token TOKEN  --tenant UUID  --cacert FILE  --json\n"
    "The first four default to QUEENCTL_URL, QUEENCTL_TOKEN, QUEENCTL_TENANT and "
    "QUEENCTL_CACERT.\n";

enum { COMMAND_COUNT = sizeof commands / sizeof *commands };

static void command_help(FILE *out, const struct command *command)
{
    (void)fprintf(out, "usage: queenctl %s%s%s\n", command->name, *command->arguments ? " " : "",
                  command->arguments);
    for (const char *line = command->help; *line != '\0';) {
        size_t length = strcspn(line, "\n");
        (void)fprintf(out, "      %.*s\n", (int)length, line);
        line += length + (line[length] == '\n');
    }
}

static void general_help(FILE *out)
{
    (void)fputs("usage: queenctl <command> [arguments]\n"
                "       queenctl <command> --help\n"
                "       queenctl --version\n",
                out);
    for (size_t i = 0; i < COMMAND_COUNT; i++) {
        const struct command *command = &commands[i];
        if (i == 0 || command->task != commands[i - 1].task)
            (void)fprintf(out, "\n%s:\n", task_titles[command->task]);
        (void)fprintf(out, "  %-12s %.*s\n", command->name, (int)strcspn(command->help, "\n"),
                      command->help);
    }
    (void)fprintf(out, "\nThe commands from queues to suspend work over HTTP and take:\n%s",
                  remote_options);
    (void)fputs(
        "\nA TIME is ISO 8601, or relative, such as -1h. SECONDS may have a unit, such as 5m.\n"
        "Commands that work on the local instance must run as the instance's user.\n\n"
        "Exit codes: 0 done; 1 failed, the reason is on stderr; 2 wrong usage;\n"
        "3 the broker is unavailable, or (status) the database cannot be reached;\n"
        "4 not authorised; 5 no such queue, partition, group, job, timer, schedule or block.\n",
        out);
}

/* What users of other tools type. */
static const struct {
    const char *typed, *meant;
} synonyms[] = {
    {"list", "queues"},       {"ls", "queues"},
    {"peek", "tail"},         {"publish", "push"},
    {"send", "push"},         {"replay", "dlq replay"},
    {"version", "--version"}, {"purge", "clear or dlq purge"},
    {"rm", "delete"},         {"remove", "delete"},
    {"drop", "delete"},       {"consume", "work"},
    {"revoke", "block"},      {"unblock", "block --undo"},
};

static const struct command *command_find(const char *name)
{
    for (size_t i = 0; i < COMMAND_COUNT; i++)
        if (strcmp(name, commands[i].name) == 0)
            return &commands[i];
    return NULL;
}

static bool command_explain_unknown(const char *name)
{
    for (size_t i = 0; i < sizeof synonyms / sizeof *synonyms; i++)
        if (strcmp(name, synonyms[i].typed) == 0)
            return terminal_error("queenctl has no command %s; did you mean %s?", name,
                                  synonyms[i].meant);
    if (*name == '-')
        return terminal_error("expected a command, found %.*s; options follow the command",
                              (int)strcspn(name, "="), name);
    struct buf names = {0};
    for (size_t i = 0; i < COMMAND_COUNT; i++)
        buf_printf(&names, "%s ", commands[i].name);
    buf_putc(&names, '\0');
    (void)usage_unknown("queenctl", "command", slice_of(name), names.p);
    buf_free(&names);
    return false;
}

static bool command_has_option(const char *options, const char *word)
{
    const char *at = strstr(options, word);
    return at != NULL && at[-1] == ' ' && at[strlen(word)] == ' ';
}

/* For a command that returns CTL_USAGE without a word. Its options are those that its help shows.
 */
static void command_explain_arguments(const struct command *command, int argc, char **argv)
{
    struct buf options = {0};
    for (const char *p = command->arguments; (p = strstr(p, "--")) != NULL; p += strcspn(p, " ]"))
        buf_printf(&options, " %.*s", (int)strcspn(p, " ]"), p);
    buf_printf(&options, " %c", '\0');
    int i = 1;
    while (i < argc && (*argv[i] != '-' || command_has_option(options.p, argv[i])))
        i++;
    if (i < argc)
        (void)usage_unknown(command->name, "option", slice_of(argv[i]), options.p);
    else
        (void)terminal_error("%s takes %s", command->name,
                             *command->arguments != '\0' ? command->arguments : "no arguments");
    buf_free(&options);
}

static bool is_help(const char *word)
{
    return strcmp(word, "--help") == 0 || strcmp(word, "-h") == 0;
}

static bool command_is_remote(const struct command *command)
{
    return command->run == remote_command || command->run == work_command;
}

/* What follows "--" in queenctl work belongs to the user's command. */
static bool command_ends_with_help(const struct command *command, int argc, char **argv)
{
    for (int i = 1; command->run == work_command && i < argc; i++)
        if (strcmp(argv[i], "--") == 0)
            return false;
    return strcmp(argv[argc - 1], "--help") == 0;
}

static int command_show_help(const struct command *command)
{
    command_help(stdout, command);
    if (command_is_remote(command))
        (void)printf("\nCommon options:\n%s", remote_options);
    return CTL_OK;
}

static int command_run(const struct command *command, int argc, char **argv)
{
    struct settings settings = {0};
    struct err err;
    bool remote = command_is_remote(command);
    if ((argc == 2 && is_help(argv[1])) || (remote && command_ends_with_help(command, argc, argv)))
        return command_show_help(command);
    if (!remote)
        program_use_own_home();
    if (command->run != exec_command && command->run != resources_command &&
        command->run != probe_command && !remote &&
        (!settings_load(&settings, &err) || !instance_become_owner(&settings, &err) ||
         !logger_set_level(settings.log_level, &err))) {
        logger_error("settings", "%s", err.text);
        return CTL_FAILED;
    }
    int code = command->run(&settings, argc, argv);
    if (code != CTL_USAGE)
        return code;
    if (!remote && command->run != mint_command && command->run != tenant_command)
        command_explain_arguments(command, argc, argv);
    command_help(stderr, command);
    return code;
}

int main(int argc, char **argv)
{
    const char *name = argc >= 2 ? argv[1] : "";
    logger_init("queenctl", LOGGER_INFO);
    if (strcmp(name, "help") == 0 || is_help(name)) {
        if (argc == 3 && command_find(argv[2]) != NULL)
            return command_show_help(command_find(argv[2]));
        general_help(stdout);
        return CTL_OK;
    }
    if (strcmp(name, "--version") == 0) {
        (void)puts("queenctl " QUEEN_VERSION);
        return CTL_OK;
    }
    const struct command *command = command_find(name);
    if (command != NULL)
        return command_run(command, argc - 1, argv + 1);
    if (argc < 2) {
        general_help(stderr);
    } else {
        (void)command_explain_unknown(name);
        terminal_note("queenctl --help lists the commands.");
    }
    return CTL_USAGE;
}
