/* The command line of the HTTP commands. */
#ifndef CTL_REMOTE_OPTIONS_H
#define CTL_REMOTE_OPTIONS_H

#include "base/clock.h"
#include "base/err.h"

#include <limits.h>
#include <stdint.h>

enum option_id {
    OPT_URL,
    OPT_TOKEN,
    OPT_TENANT,
    OPT_CACERT,
    OPT_JSON,
    OPT_GROUP,
    OPT_PARTITION,
    OPT_REASON,
    OPT_FROM,
    OPT_TO,
    OPT_SEARCH,
    OPT_SORT,
    OPT_LIMIT,
    OPT_OFFSET,
    OPT_WATCH,
    OPT_INTERVAL,
    OPT_FOLLOW,
    OPT_LINES,
    OPT_ITEMS,
    OPT_ID_PREFIX,
    OPT_FROM_LINE,
    OPT_DRY_RUN,
    OPT_YES,
    /* Every command knows the names above, if only to refuse them. Add new options below. */
    OPT_ONLY_FAILED_GROUP,
    OPT_FROM_ITEM,
    OPT_NEW_IDS,
    OPT_DELAY,
    OPT_AT,
    OPT_MAX_WAIT,
    OPT_END_LEASE,
    OPT_OVERRIDE,
    OPT_TRANSACTION_ID,
    OPT_HEADER,
    OPT_TEXT,
    OPT_CRON,
    OPT_EVERY,
    OPT_TIMEZONE,
    OPT_OVERLAP,
    OPT_UNIQUE_KEY,
    OPT_PAYLOAD,
    OPT_HEADERS,
    OPT_AFTER,
    OPT_CONCURRENCY,
    OPT_POST,
    OPT_TIMEOUT,
    OPT_SECRET_FILE,
    OPT_UNTIL_EMPTY,
    OPT_DEAD_ON,
    OPT_LATER_ON,
    OPT_KEEP_RESULT,
    OPT_PASS_TOKEN,
    OPT_WAIT,
    OPT_RUNNING,
    OPT_STATE,
    OPT_CAUSE,
    OPT_BY,
    OPT_FLOW,
    OPT_FLOW_CONCURRENCY,
    OPT_FLOW_COOLDOWN,
    OPT_FLOW_AFTER,
    OPT_FLOW_STRICT,
    OPT_FORCE,
    OPT_BEFORE_OFFSET,
    OPT_ALL_GROUPS,
    OPT_CANCELLED_ID,
    OPT_CREATED_AT,
    OPT_RETRIES,
    OPT_SUB,
    OPT_TTL,
    OPT_CANCEL_DELAYED,
    OPT_UNDO,
    OPT_COUNT,
};

/* It has a bit for each option. */
typedef unsigned __int128 option_set;
static_assert(OPT_COUNT <= sizeof(option_set) * CHAR_BIT);

/* An option as a member of a set. */
#define OPT(name) ((option_set)1 << OPT_##name)

/* The value of --lines that has no limit. */
#define OPTIONS_ALL_LINES "all"

enum {
    OPTIONS_ANY_NUMBER = INT_MAX, /* as max_arguments */
    OPTIONS_REPEATS_MAX = 100,    /* of all options together */
    SYNTAX_ADDITIONS_MAX = 6,
};

struct options {
    const char *value[OPT_COUNT]; /* NULL if not given; "" for a flag */
    const char *queue;            /* the first argument, or NULL */
    char *const *arguments;       /* those after it */
    int argument_count;
    /* The values after an option's first; read them with options_value(). */
    struct {
        enum option_id id;
        const char *value;
    } repeats[OPTIONS_REPEATS_MAX];
    int repeat_count;
    /* What `value` points to for a relative time. */
    char from[CLOCK_ISO_SIZE], to[CLOCK_ISO_SIZE], at[CLOCK_ISO_SIZE];
};

struct syntax {
    int min_arguments, max_arguments;
    option_set optional, required; /* besides the options that every command takes */
    /* The options that the command got after its first release: one set for each release, oldest
     * first. An abbreviation belongs to the oldest option that it fits, so a new one goes here. */
    option_set added[SYNTAX_ADDITIONS_MAX];
};

/* The set of all options that the command takes. */
option_set options_taken(const struct syntax *syntax);

/* Whether the first argument of this command or action is a queue. */
bool options_start_with_queue(const char *command);

/* Prints the reason on failure, and warnings about doubtful names. Cleans values in argv. */
[[nodiscard]] bool options_parse(const struct syntax *syntax, int argc, char **argv,
                                 struct options *out);

/* The option's values in the order given, from index 0; NULL after the last. Only queenctl work
 * takes several, of --header, --secret-file, --dead-on and --later-on. */
const char *options_value(const struct options *options, enum option_id id, int index);

/* The arguments, from index 0, which is `queue`; NULL after the last. */
const char *options_operand(const struct options *options, int index);

/* Refuses an argument that is empty or not UTF-8. `what` names it, such as "queue name". */
[[nodiscard]] bool options_check_operands(const struct options *options, const char *what);

int64_t options_number(const struct options *options, enum option_id id, int64_t fallback);

/* Reads seconds with a fraction, or a duration such as 5m, of up to a day. */
[[nodiscard]] bool options_parse_cooldown(const char *value, int64_t *ms);

/* The API parameter that the option is passed on as, or NULL. */
const char *options_parameter(enum option_id id);

#endif
