/* The table of options, and their validation. */
#include "ctl/remote/options.h"

#include "base/arena.h"
#include "base/settings_syntax.h"
#include "ctl/remote/default_group.h"
#include "ctl/remote/terminal.h"
#include "ctl/remote/typing.h"
#include "ctl/remote/usage.h"
#include "wire/duration.h"
#include "wire/json_field.h"
#include "wire/typed.h"
#include "wire/utf8.h"

#include <ctype.h>
#include <getopt.h>
#include <stdio.h>
#include <stdlib.h>

#define COMMON_OPTIONS (OPT(URL) | OPT(TOKEN) | OPT(TENANT) | OPT(CACERT) | OPT(JSON))
#define FIRST_OPTIONS  (OPT(ONLY_FAILED_GROUP) - 1)

/* What options_clean() does with a value that is no number. Search texts and files are in no set.
 */
#define KEYWORD_OPTIONS                                                                            \
    (OPT(FROM) | OPT(TO) | OPT(AT) | OPT(SORT) | OPT(STATE) | OPT(BY) | OPT(CRON) |                \
     OPT(TIMEZONE) | OPT(OVERLAP) | OPT(DEAD_ON) | OPT(LATER_ON) | OPT(FLOW_AFTER) |               \
     OPT(FLOW_COOLDOWN) | OPT(CANCELLED_ID) | OPT(CREATED_AT))
#define SETTING_OPTIONS (OPT(URL) | OPT(TOKEN) | OPT(TENANT) | OPT(POST))
#define NAME_OPTIONS                                                                               \
    (OPT(GROUP) | OPT(PARTITION) | OPT(ID_PREFIX) | OPT(TRANSACTION_ID) | OPT(UNIQUE_KEY) |        \
     OPT(FLOW) | OPT(SUB))

#define FLOW_RULES (OPT(FLOW_CONCURRENCY) | OPT(FLOW_COOLDOWN) | OPT(FLOW_AFTER))

enum { LONG_ONLY = 256 }; /* getopt's code for an option without a letter is this plus its id */

static const struct {
    const char *name, *parameter;
    int64_t min, max; /* max > 0 marks a number */
    bool flag, json;
    bool seconds; /* the number may be a duration, such as 5m */
    int letter;
} known[OPT_COUNT] = {
    [OPT_URL] = {.name = "url"},
    [OPT_TOKEN] = {.name = "token"},
    [OPT_TENANT] = {.name = "tenant"},
    [OPT_CACERT] = {.name = "cacert"},
    [OPT_JSON] = {"json", .flag = true},
    [OPT_GROUP] = {"group", "consumerGroup", .letter = 'g'},
    [OPT_PARTITION] = {"partition", "partition", .letter = 'p'},
    [OPT_REASON] = {"reason", .parameter = "reason"},
    [OPT_ONLY_FAILED_GROUP] = {"only-failed-group", .flag = true}, /* the default */
    [OPT_ALL_GROUPS] = {"all-groups", .flag = true},
    [OPT_FROM] = {"from", .parameter = "from"},
    [OPT_TO] = {"to", .parameter = "to"},
    [OPT_SEARCH] = {"search", .parameter = "search"},
    [OPT_SORT] = {"sort", .parameter = "sort"},
    [OPT_LIMIT] = {"limit", "limit", .min = 1, .max = INT32_MAX},
    [OPT_OFFSET] = {"offset", "offset", .max = (INT64_C(1) << 53) - 1},
    [OPT_WATCH] = {"watch", .flag = true},
    [OPT_INTERVAL] = {"interval", .min = 1, .max = 3600, .seconds = true},
    [OPT_FOLLOW] = {"follow", .flag = true, .letter = 'f'},
    [OPT_LINES] = {"lines", .max = 10000, .letter = 'n'},
    [OPT_ITEMS] = {"items", .flag = true},
    [OPT_ID_PREFIX] = {.name = "id-prefix"},
    [OPT_FROM_LINE] = {"from-line", .min = 1, .max = INT32_MAX},
    [OPT_DRY_RUN] = {"dry-run", .flag = true},
    [OPT_YES] = {"yes", .flag = true, .letter = 'y'},
    [OPT_FROM_ITEM] = {"from-item", .min = 1, .max = INT32_MAX},
    [OPT_NEW_IDS] = {"new-ids", .flag = true},
    [OPT_DELAY] = {"delay", .max = INT32_MAX, .seconds = true},
    [OPT_AT] = {.name = "at"},
    [OPT_MAX_WAIT] = {"max-wait", .max = INT32_MAX, .seconds = true},
    [OPT_END_LEASE] = {"end-lease", .flag = true},
    [OPT_OVERRIDE] = {"override", .flag = true},
    [OPT_TRANSACTION_ID] = {"transaction-id", .parameter = "transactionId"},
    [OPT_HEADER] = {"header", .parameter = "header"},
    [OPT_TEXT] = {"text", .parameter = "text"},
    [OPT_CRON] = {.name = "cron"},
    [OPT_EVERY] = {"every", .min = 1, .max = INT32_MAX, .seconds = true},
    [OPT_TIMEZONE] = {.name = "timezone"},
    [OPT_OVERLAP] = {.name = "overlap"},
    [OPT_UNIQUE_KEY] = {.name = "unique-key"},
    [OPT_PAYLOAD] = {"payload", .json = true},
    [OPT_HEADERS] = {"headers", .json = true},
    [OPT_AFTER] = {"after", .parameter = "after"},
    [OPT_CONCURRENCY] = {"concurrency", .min = 1, .max = 1000},
    [OPT_POST] = {.name = "post"},
    [OPT_TIMEOUT] = {"timeout", .max = 7 * 86400, .seconds = true},
    [OPT_SECRET_FILE] = {.name = "secret-file"},
    [OPT_UNTIL_EMPTY] = {"until-empty", .flag = true},
    [OPT_DEAD_ON] = {.name = "dead-on"},
    [OPT_LATER_ON] = {.name = "later-on"},
    [OPT_KEEP_RESULT] = {"keep-result", .flag = true},
    [OPT_PASS_TOKEN] = {"pass-token", .flag = true},
    [OPT_WAIT] = {"wait", .flag = true},
    [OPT_RUNNING] = {"running", .flag = true},
    [OPT_STATE] = {"state", .parameter = "state"},
    [OPT_CAUSE] = {"cause", .parameter = "cause"},
    [OPT_BY] = {"by", .parameter = "groupBy"},
    [OPT_FLOW] = {.name = "flow"},
    [OPT_FLOW_CONCURRENCY] = {"concurrency", .min = 1, .max = 10000},
    [OPT_FLOW_COOLDOWN] = {.name = "cooldown"},
    [OPT_FLOW_AFTER] = {.name = "after"},
    [OPT_FLOW_STRICT] = {"strict", .flag = true}, /* has no effect */
    [OPT_CANCELLED_ID] = {"cancelled-id", .parameter = "cancelledId"},
    [OPT_CREATED_AT] = {"created-at", .parameter = "createdAt"},
    [OPT_RETRIES] = {"retries", .flag = true},
    [OPT_FORCE] = {"force", .flag = true},
    [OPT_BEFORE_OFFSET] = {"before-offset", .max = (INT64_C(1) << 53) - 1},
    [OPT_SUB] = {.name = "sub"},
    [OPT_TTL] = {"ttl", .min = 1, .max = 3650 * 86400, .seconds = true},
    [OPT_CANCEL_DELAYED] = {"cancel-delayed", .flag = true},
    [OPT_UNDO] = {"undo", .flag = true},
};

static bool options_is_state(const char *value)
{
    static const char *const states[] = {"scheduled", "ready", "running",   "retrying",
                                         "completed", "dead",  "cancelled", "held"};
    for (size_t i = 0; i < sizeof states / sizeof *states; i++)
        if (strcmp(value, states[i]) == 0)
            return true;
    return false;
}

static bool options_parse_number(int id, const char *value, int64_t *number)
{
    char *end;
    *number = strtoll(value, &end, 10);
    return *end == '\0' || (known[id].seconds && duration_parse(value, DURATION_SECOND_MS, number));
}

bool options_parse_cooldown(const char *value, int64_t *ms)
{
    constexpr int MOST_MS = 86400 * DURATION_SECOND_MS;
    if (value[strspn(value, "0123456789.")] != '\0')
        return duration_parse(value, 1, ms) && *ms >= 0 && *ms <= MOST_MS;
    char *end;
    double number = strtod(value, &end) * DURATION_SECOND_MS;
    if (*end != '\0' || number > MOST_MS)
        return false;
    *ms = (int64_t)(number + 0.999); /* never shorter than asked for */
    return true;
}

/* It is resolved once, so that a count, the action after it and every step of a search agree. */
static void options_resolve_time(const char **value, char storage[CLOCK_ISO_SIZE])
{
    enum { US_PER_MS = 1000 };
    int64_t ms;
    if (*value == NULL || !duration_parse_relative(*value, &ms))
        return;
    clock_iso_utc(clock_wall_us() + ms * US_PER_MS, storage);
    *value = storage;
}

/* The value is not shown, because a misplaced argument may be a token. */
static const char *options_number_hint(const char *value)
{
    size_t digits = strspn(value, "0123456789");
    if (typed_is_variable(slice_of(value)))
        return "; found an unexpanded variable";
    if (digits > 0 && strspn(value + digits, ",._' ") == 1 &&
        isdigit((unsigned char)value[digits + 1]))
        return "; write it without thousands separators or a fraction";
    return "";
}

static bool options_check_value(int id, const char *value)
{
    /* An unset shell variable must not turn a filter into "everything". */
    if (*value == '\0')
        return terminal_error("--%s is empty", known[id].name);
    if (id != OPT_CACERT && id != OPT_SECRET_FILE && !utf8_valid(slice_of(value)))
        return terminal_error("--%s is not valid UTF-8", known[id].name);
    if (id == OPT_SORT && strcmp(value, "name") != 0 && strcmp(value, "pending") != 0 &&
        strcmp(value, "bytes") != 0)
        return terminal_error("--sort must be name or pending, or bytes for queues");
    if (id == OPT_BY && strcmp(value, "cause") != 0 && strcmp(value, "reason") != 0)
        return terminal_error("--by must be cause or reason");
    if (id == OPT_STATE && !options_is_state(value))
        return terminal_error("--state must be scheduled, ready, running, retrying, completed, "
                              "dead, cancelled or held");
    int64_t ms;
    if (id == OPT_FLOW_COOLDOWN && !options_parse_cooldown(value, &ms))
        return terminal_error("--cooldown must be from 0 to 86400 seconds, such as 0.5 or 5m");
    if (id == OPT_FLOW_AFTER && strcmp(value, "completed") != 0 && strcmp(value, "ended") != 0)
        return terminal_error("--after must be completed or ended");
    struct json_value json;
    struct err err;
    if (known[id].json && !json_field_document(slice_of(value), &json, &err))
        return terminal_error("--%s must be JSON: %s; for example, '{\"kind\":\"daily\"}'",
                              known[id].name, err.text);
    if (id == OPT_LINES && strcmp(value, OPTIONS_ALL_LINES) == 0)
        return true;
    int64_t number;
    if ((id == OPT_FROM || id == OPT_TO) && *value != '+' && duration_parse(value, 1, &number))
        return terminal_error("--%s needs a point in time; for that long ago, write -%s",
                              known[id].name, value);
    if (known[id].max > 0 && (!options_parse_number(id, value, &number) || number < known[id].min ||
                              number > known[id].max))
        return terminal_error("--%s must be a whole number from %lld to %lld%s%s", known[id].name,
                              (long long)known[id].min, (long long)known[id].max,
                              known[id].seconds ? ", or that many seconds with a unit, such as 5m"
                              : id == OPT_LINES ? ", or " OPTIONS_ALL_LINES
                                                : "",
                              options_number_hint(value));
    return true;
}

static bool options_among(option_set set, int id)
{
    return (set >> id & 1) != 0;
}

/* Works in place. Names keep their bytes, and so does JSON behind a byte order mark. */
static void options_clean(int id, char *value)
{
    char what[sizeof "--only-failed-group"];
    (void)snprintf(what, sizeof what, "--%s", known[id].name);
    size_t mark = strlen(SETTINGS_BOM);
    if (known[id].max > 0 || options_among(KEYWORD_OPTIONS, id))
        typed_plain(slice_of(value), value);
    else if (options_among(SETTING_OPTIONS, id))
        typing_clean_setting(what, value);
    else if (options_among(NAME_OPTIONS, id))
        typing_check_name(what, value);
    while (known[id].json && strncmp(value, SETTINGS_BOM, mark) == 0)
        memmove(value, value + mark, strlen(value + mark) + 1);
}

static int options_code(int id)
{
    return known[id].letter != 0 ? known[id].letter : LONG_ONLY + id;
}

static bool options_unknown(option_set taken, const char *command, const char *typed)
{
    struct buf names = {0};
    for (int id = OPT_COUNT - 1; id >= 0; id--)
        if (options_among(taken, id))
            buf_printf(&names, "--%s ", known[id].name);
    buf_putc(&names, '\0');
    (void)usage_unknown(command, "option", slice_of(typed), names.p);
    buf_free(&names);
    return false;
}

/* Explains why getopt_long() returned this code, which is ':' or '?'. */
static bool options_refuse(option_set taken, char **argv, int code)
{
    if (code == '?' && optopt == options_code(OPT_GROUP))
        return terminal_error("--default-group takes no value");
    for (int id = 0; id < OPT_COUNT; id++)
        if (options_code(id) == optopt)
            return terminal_error("--%s %s", known[id].name,
                                  code == ':' ? "needs a value" : "takes no value");
    const char letter[] = {'-', (char)optopt, '\0'};
    return options_unknown(taken, argv[0], optopt == 0 ? argv[optind - 1] : letter);
}

static bool options_keep(option_set taken, int id, const char *value, struct options *out)
{
    /* Without --post, --header is a filter, of which the API takes one. */
    option_set repeatable = OPT(SECRET_FILE) | OPT(DEAD_ON) | OPT(LATER_ON) |
                            (options_among(taken, OPT_POST) ? OPT(HEADER) : 0);
    if (out->value[id] == NULL) {
        out->value[id] = value;
        return true;
    }
    if (!options_among(repeatable, id))
        return terminal_error("--%s is given twice", known[id].name);
    if (out->repeat_count == OPTIONS_REPEATS_MAX)
        return terminal_error("--%s is given too often; options may be repeated %d times in all",
                              known[id].name, OPTIONS_REPEATS_MAX);
    out->repeats[out->repeat_count].id = (enum option_id)id;
    out->repeats[out->repeat_count++].value = value;
    return true;
}

/* The options of the set whose names begin with the text. */
static option_set options_starting(option_set set, struct slice text)
{
    option_set found = 0;
    for (int id = 0; id < OPT_COUNT; id++)
        if (options_among(set, id) && strncmp(known[id].name, text.p, text.n) == 0)
            found |= (option_set)1 << id;
    return found;
}

/* What an abbreviation fitted in the first release in which it fitted anything. */
static option_set options_first_meant(const struct syntax *syntax, struct slice text)
{
    option_set found = options_starting(FIRST_OPTIONS | syntax->optional | syntax->required, text);
    for (int i = 0; found == 0 && i < SYNTAX_ADDITIONS_MAX; i++)
        found = options_starting(syntax->added[i], text);
    return found;
}

static struct option options_entry(const char *name, int id)
{
    return (struct option){name, known[id].flag ? no_argument : required_argument, NULL,
                           options_code(id)};
}

/* getopt_long() takes the first exact name, so each typed abbreviation becomes a name after the
 * real ones. */
static const struct option *options_table(const struct syntax *syntax, int argc, char **argv,
                                          struct arena *arena)
{
    option_set taken = options_taken(syntax);
    struct option *table = arena_alloc(arena, (size_t)(OPT_COUNT + argc) * sizeof *table);
    struct option *next = table;
    for (int id = 0; id < OPT_COUNT; id++)
        if (options_among(FIRST_OPTIONS | taken, id))
            *next++ = options_entry(known[id].name, id);
    for (int i = 1; i < argc; i++) {
        if (strncmp(argv[i], "--", 2) != 0)
            continue;
        struct slice text = {argv[i] + 2, strcspn(argv[i] + 2, "=")};
        /* It is --group without a value. An abbreviation keeps its earlier meaning. */
        if (slice_is(text, "default-group"))
            *next++ = (struct option){"default-group", no_argument, NULL, options_code(OPT_GROUP)};
        option_set meant = options_first_meant(syntax, text);
        for (int id = 0; id < OPT_COUNT; id++)
            if (meant == (option_set)1 << id && options_among(taken, id))
                *next++ = options_entry(arena_cstr(arena, text), id);
    }
    *next = (struct option){0};
    return table;
}

static bool options_read(option_set taken, const struct option *table, int argc, char **argv,
                         struct options *out)
{
    for (int code; (code = getopt_long(argc, argv, ":fg:n:p:y", table, NULL)) != -1;) {
        int id = 0;
        while (id < OPT_COUNT && options_code(id) != code)
            id++;
        if (id == OPT_COUNT)
            return options_refuse(taken, argv, code);
        static char default_group[] = DEFAULT_GROUP;
        if (id == OPT_GROUP && optarg == NULL)
            optarg = default_group;
        if (!known[id].flag)
            options_clean(id, optarg);
        if (!options_keep(taken, id, known[id].flag ? "" : optarg, out))
            return false;
        if (!known[id].flag && !options_check_value(id, optarg))
            return false;
    }
    return true;
}

/* A word processor turns -- into a dash. As an argument, such a --dry-run would protect nothing. */
static bool options_check_dashes(option_set taken, const char *argument)
{
    struct slice rest = slice_of(argument);
    for (size_t n; (n = typed_dash(rest)) > 0 || (rest.p > argument && (n = *rest.p == '-') > 0);)
        rest = (struct slice){rest.p + n, rest.n - n};
    struct slice name = {rest.p, strcspn(rest.p, "=")};
    for (int id = 0; rest.p > argument && id < OPT_COUNT; id++)
        if (options_among(taken, id) &&
            (slice_is(name, known[id].name) || (name.n == 1 && *name.p == known[id].letter)))
            return terminal_error("%.*s begins with a typographic dash; write --%s with hyphens",
                                  (int)(name.p + name.n - argument), argument, known[id].name);
    return true;
}

option_set options_taken(const struct syntax *syntax)
{
    option_set taken = COMMON_OPTIONS | syntax->optional | syntax->required;
    for (int i = 0; i < SYNTAX_ADDITIONS_MAX; i++)
        taken |= syntax->added[i];
    return taken;
}

bool options_start_with_queue(const char *command)
{
    return strcmp(command, "apply") != 0 && strcmp(command, "progress") != 0 &&
           strcmp(command, "suspend") != 0;
}

bool options_parse(const struct syntax *syntax, int argc, char **argv, struct options *out)
{
    *out = (struct options){0};
    typing_clean_environment();
    option_set taken = options_taken(syntax);
    struct arena arena = {0};
    bool read = options_read(taken, options_table(syntax, argc, argv, &arena), argc, argv, out);
    arena_free(&arena);
    if (!read)
        return false;
    for (int i = optind; i < argc && strcmp(argv[optind - 1], "--") != 0; i++)
        if (!options_check_dashes(taken, argv[i]))
            return false;
    for (int id = 0; id < OPT_COUNT; id++)
        if (out->value[id] != NULL && !options_among(taken, id))
            return terminal_error("%s does not take --%s", argv[0], known[id].name);
    for (int id = 0; id < OPT_COUNT; id++)
        if (out->value[id] == NULL && options_among(syntax->required, id))
            return terminal_error("--%s is required", known[id].name);
    for (int id = 0; id < OPT_COUNT; id++)
        if (out->value[id] != NULL && options_among(FLOW_RULES, id) && out->value[OPT_FLOW] == NULL)
            return terminal_error("--%s needs --flow", known[id].name);
    if (out->value[OPT_INTERVAL] != NULL && out->value[OPT_WATCH] == NULL)
        return terminal_error("--interval needs --watch");
    if (out->value[OPT_FROM_ITEM] != NULL && out->value[OPT_ITEMS] == NULL)
        return terminal_error("--from-item needs --items");
    if (out->value[OPT_DELAY] != NULL && out->value[OPT_AT] != NULL)
        return terminal_error("give --delay or --at, not both");
    if (out->value[OPT_ALL_GROUPS] != NULL && out->value[OPT_ONLY_FAILED_GROUP] != NULL)
        return terminal_error("give --all-groups or --only-failed-group, not both");
    options_resolve_time(&out->value[OPT_AT], out->at);
    options_resolve_time(&out->value[OPT_FROM], out->from);
    options_resolve_time(&out->value[OPT_TO], out->to);
    int count = argc - optind;
    const char *first = options_start_with_queue(argv[0]) ? "queue name"
                        : strcmp(argv[0], "apply") == 0   ? "file name"
                                                          : "value";
    if (count > syntax->max_arguments)
        return terminal_error("unexpected argument %s", argv[optind + syntax->max_arguments]);
    if (count == 0 ? syntax->min_arguments > 0 : *argv[optind] == '\0')
        return terminal_error("a %s is required", first);
    if (syntax->min_arguments > 1 && (count == 1 || *argv[optind + 1] == '\0'))
        return terminal_error("a key is required");
    out->queue = count > 0 ? argv[optind] : NULL;
    out->arguments = argv + optind + (count > 0);
    out->argument_count = count - (count > 0);
    if (count > 0 && !utf8_valid(slice_of(out->queue)))
        return terminal_error("the %s is not valid UTF-8", first);
    if (syntax->min_arguments > 1)
        typing_check_name("key", out->arguments[0]);
    return true;
}

const char *options_value(const struct options *options, enum option_id id, int index)
{
    if (index == 0)
        return options->value[id];
    for (int i = 0; i < options->repeat_count; i++)
        if (options->repeats[i].id == id && --index == 0)
            return options->repeats[i].value;
    return NULL;
}

const char *options_operand(const struct options *options, int index)
{
    if (index == 0)
        return options->queue;
    return index <= options->argument_count ? options->arguments[index - 1] : NULL;
}

bool options_check_operands(const struct options *options, const char *what)
{
    for (int i = 0; i < options->argument_count; i++) {
        if (*options->arguments[i] == '\0')
            return terminal_error("a %s is empty", what);
        if (!utf8_valid(slice_of(options->arguments[i])))
            return terminal_error("a %s is not valid UTF-8", what);
    }
    return true;
}

int64_t options_number(const struct options *options, enum option_id id, int64_t fallback)
{
    int64_t number;
    return options->value[id] != NULL && options_parse_number((int)id, options->value[id], &number)
               ? number
               : fallback;
}

const char *options_parameter(enum option_id id)
{
    return known[id].parameter;
}
