/* queenctl: the operator's tool. The table of commands, and the help text made from it. */
#include "base/cgroup.h"
#include "base/logger.h"
#include "base/sizing.h"
#include "base/version.h"
#include "ctl/ctl.h"
#include "ctl/instance.h"
#include "ctl/mint.h"
#include "ctl/remote/remote.h"
#include "ctl/tenant.h"

#include <stdio.h>
#include <string.h>

struct command {
    const char *name;
    const char *arguments; /* as the help shows them */
    const char *help;      /* may have several lines */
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
    return at_most("--allow-newer", argc, argv) ? migrate_run(settings, argc == 2) : CTL_USAGE;
}

static int status_command(const struct settings *settings, int argc, char **argv)
{
    return at_most("--json", argc, argv) ? status_run(settings, argc == 2) : CTL_USAGE;
}

static int registry_command(const struct settings *settings, int argc, char **argv)
{
    (void)argv;
    return argc == 1 ? registry_run(settings) : CTL_USAGE;
}

static int shm_remove_command(const struct settings *settings, int argc, char **argv)
{
    return at_most("--force", argc, argv) ? shm_remove_run(settings, argc == 2) : CTL_USAGE;
}

static int config_command(const struct settings *settings, int argc, char **argv)
{
    if (!at_most("--markdown", argc, argv))
        return CTL_USAGE;
    struct buf out = {0};
    settings_describe(settings, argc == 2, &out);
    bool done = fwrite(out.p, 1, out.n, stdout) == out.n && fflush(stdout) == 0;
    buf_free(&out);
    return done ? CTL_OK : CTL_FAILED;
}

static int resources_command(const struct settings *settings, int argc, char **argv)
{
    (void)settings;
    (void)argv;
    if (argc != 1)
        return CTL_USAGE;
    int64_t memory = cgroup_memory_bytes();
    (void)printf("cores %lld\n", (long long)sizing_cores());
    if (memory != INT64_MAX)
        (void)printf("memory_mb %lld\n", (long long)(memory >> 20));
    return CTL_OK;
}

static const struct command commands[] = {
    {"queues", "[--search TEXT] [--sort name|pending] [--limit N] [--offset N]",
     "List the queues with their backlog.", remote_command},
    {"lag", "[QUEUE] [--group GROUP] [--watch] [--interval SECONDS]",
     "Show how far each consumer group is behind, largest backlog first.\n"
     "Takes --search, --sort, --limit and --offset as queues does.",
     remote_command},
    {"why", "QUEUE [--group GROUP] [--partition NAME] [--limit N] [--offset N]",
     "Explain why messages are not moving, show the blocking ones, and suggest a remedy.",
     remote_command},
    {"push", "QUEUE [FILE] [--partition NAME] [--items] [--id-prefix TEXT] [--from-line N]",
     "Push JSON Lines from FILE or stdin. Each line is a payload.\n"
     "--items reads push items, arrays, pretty-printed JSON and the --json output of\n"
     "dlq list, tail and search. --from-item N starts at the Nth item of the first line.\n"
     "--id-prefix makes ids from line numbers, so that a repeated run is deduplicated.\n"
     "--new-ids ignores the ids in the input. It waits 30 s for a full queue, or --max-wait SECONDS.",
     remote_command},
    {"tail", "QUEUE [--partition NAME] [-n|--lines N] [-f|--follow]",
     "Show the last N messages (10), and optionally new ones. Takes no lease.", remote_command},
    {"seek", "QUEUE --group GROUP --to start|end|TIME [--partition NAME] [--dry-run] [--yes]",
     "Move a consumer group, to skip messages or to receive them again.", remote_command},
    {"unsubscribe", "QUEUE --group GROUP [--dry-run] [--yes]",
     "Remove a consumer group from a queue. Pops without a group are __QUEUE_MODE__.",
     remote_command},
    {"end-lease", "QUEUE --group GROUP --partition NAME [--dry-run] [--yes]",
     "End the lease of a dead consumer, so that its messages are delivered again now.",
     remote_command},
    {"pause", "QUEUE [--group GROUP] [--override] [--yes]",
     "Stop delivering from a queue, or to one group. Pushes and acks continue.", remote_command},
    {"resume", "QUEUE [--group GROUP] [--override]", "End the pause of a queue, or of one group.",
     remote_command},
    {"configure", "QUEUE [OPTION=VALUE...] [--override]",
     "Show a queue's options, or set some: maxDeliveries=2 maxConcurrency=4 rateLimit=100/60.\n"
     "The value null restores the default. --override changes a protected queue.",
     remote_command},
    {"search", "[QUEUE] [--transaction-id ID] [--header NAME[:VALUE]] [--text TEXT] [--limit N]",
     "Find messages, and show each group's state for them.\n"
     "Filters: --partition, --from TIME, --to TIME.",
     remote_command},
    {"schedule", "list [QUEUE] [--limit N] [--after CURSOR] | show|set|delete QUEUE KEY",
     "Manage recurring messages. delete takes --dry-run and --yes.\n"
     "set needs --payload JSON, and --cron EXPRESSION [--timezone NAME] or --every SECONDS.\n"
     "It takes --partition and --headers JSON, and replaces the whole schedule.",
     remote_command},
    {"dlq", "list|reasons [QUEUE] | replay|purge|add QUEUE [--dry-run] [--yes]",
     "List, count by reason, replay or delete dead letters, or add a group's next message.\n"
     "Filters: --group, --partition, --reason, --from TIME, --to TIME; --limit, --offset.\n"
     "add takes --end-lease for a message that is leased.\n"
     "Every consumer group of the queue receives a replayed message again.",
     remote_command},
    {"status", "[--json]", "Show processes, counters, the ack registry and the database.",
     status_command},
    {"doctor", "[--older-than SECONDS]",
     "Check this host and the database, and say what to change. Errors give exit code 1.\n"
     "Open transactions are reported from an age of SECONDS (60).",
     doctor_command},
    {"resources", "", "Show the cores and the memory limit from which the default sizes follow.",
     resources_command},
    {"registry", "", "Show the ack registry only.", registry_command},
    {"config", "[--markdown]", "Show the effective settings, or their reference table.",
     config_command},
    {"check", "[--new-cluster] [--values-only]",
     "Refuse the settings that a start would refuse, warn about others and name the database.\n"
     "--values-only leaves out the certificate, the directories and the address.\n"
     "With --new-cluster, DATABASE_URL or a misspelled QUEEN_DATABASE_URL is an error.",
     check_command},
    {"scale", "N", "Run N workers until the next restart, without failing a request.",
     scale_command},
    {"reload", "", "Apply the settings file and new programs without failing a request.",
     reload_command},
    {"exec", "COMMAND [ARGUMENT...]", "Run a command with the settings file in its environment.",
     exec_command},
    {"migrate", "[--allow-newer]",
     "Bring the database schema to this release. Safe to repeat, on several hosts at once.\n"
     "A database of a newer release is refused, or left as it is with --allow-newer.",
     migrate_command},
    {"tenant", "list [--json] | delete <uuid> | id NAME",
     "List the tenants that have data, or delete all data of one. Deletion cannot be undone.\n"
     "id prints the UUID that JWT_TENANT_FROM_NAME gives a name.",
     tenant_command},
    {"token", "--role ROLE [--sub NAME] [--ttl 30d] [--queue NAME]... [--tenant TENANT]",
     "Print a token signed with JWT_SECRET. ROLE is admin, read-write, read-only or write-only.\n"
     "With JWT_ROLE_OPERATOR set, it can also be operator.\n"
     "--queue confines the token to a queue, or to a prefix such as 'billing.*'.",
     mint_command},
    {"grant", "ROLE",
     "Let a database role that owns nothing run the broker. Run once, as the schema's owner.",
     grant_command},
    {"forget-key", "",
     "Let hosts without QUEEN_ENCRYPTION_KEY store plain text in encrypted queues.\n"
     "Run it after the key was removed from every host.",
     forget_key_command},
    {"shm-remove", "[--force]", "Remove the shared memory segment, unless a process uses it.",
     shm_remove_command},
};

static const char remote_options[] =
    "  --url URL  --token TOKEN  --tenant UUID  --cacert FILE  --json\n"
    "The first four default to QUEENCTL_URL, QUEENCTL_TOKEN, QUEENCTL_TENANT and "
    "QUEENCTL_CACERT.\n";

enum { COMMAND_COUNT = sizeof commands / sizeof *commands };

static void command_help(FILE *out, const char *lead, const struct command *command)
{
    (void)fprintf(out, "%s%s%s%s\n", lead, command->name, *command->arguments ? " " : "",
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
                "       queenctl [<command>] --help\n"
                "       queenctl --version\n\n",
                out);
    for (size_t i = 0; i < COMMAND_COUNT; i++)
        command_help(out, "  ", &commands[i]);
    (void)fprintf(out, "\nThe commands from queues to dlq work over HTTP and take:\n%s",
                  remote_options);
    (void)fputs("\nCommands that work on the local instance must run as the instance's user.\n\n"
                "Exit codes: 0 done; 1 failed, the reason is on stderr; 2 wrong usage;\n"
                "3 the broker is unavailable, or (status) the database cannot be reached;\n"
                "4 not authorised; 5 no such queue, partition, group or schedule.\n",
                out);
}

static int command_run(const struct command *command, int argc, char **argv)
{
    struct settings settings;
    struct err err;
    bool remote = command->run == remote_command;
    if ((argc == 2 || remote) && strcmp(argv[argc - 1], "--help") == 0) {
        command_help(stdout, "usage: queenctl ", command);
        if (remote)
            (void)printf("\nCommon options:\n%s", remote_options);
        return CTL_OK;
    }
    if (command->run != exec_command && command->run != resources_command && !remote &&
        (!settings_load(&settings, &err) || !instance_become_owner(&settings, &err) ||
         !logger_set_level(settings.log_level, &err))) {
        logger_error("settings", "%s", err.text);
        return CTL_FAILED;
    }
    int code = command->run(&settings, argc, argv);
    if (code == CTL_USAGE)
        command_help(stderr, "usage: queenctl ", command);
    return code;
}

int main(int argc, char **argv)
{
    const char *name = argc >= 2 ? argv[1] : "";
    logger_init("queenctl", LOGGER_INFO);
    if (strcmp(name, "help") == 0 || strcmp(name, "--help") == 0) {
        general_help(stdout);
        return CTL_OK;
    }
    if (strcmp(name, "--version") == 0) {
        (void)puts("queenctl " QUEEN_VERSION);
        return CTL_OK;
    }
    for (size_t i = 0; i < COMMAND_COUNT; i++)
        if (strcmp(name, commands[i].name) == 0)
            return command_run(&commands[i], argc - 1, argv + 1);
    general_help(stderr);
    return CTL_USAGE;
}
