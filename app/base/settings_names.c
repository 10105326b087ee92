/* Misspelled settings, and settings that Queen MQ has under another name. */
#include "base/settings_names.h"

#include "base/logger.h"
#include "base/settings_file.h"
#include "base/spelling.h"

#include <fnmatch.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

enum {
    NAME_SIZE = 96,         /* longer names are cut */
    TYPO_EDITS = 2,         /* a name without our prefix is reported when it is this close */
    DATABASE_TYPO_EDITS = 4 /* reaches QUEEN_DATABASE */
};

static const char *const known[] = {
#define FLAG(field, name, ...)   name,
#define NUMBER(field, name, ...) name,
#define TEXT(field, name, ...)   name,
#define SECRET(field, name, ...) name, (name "_FILE"),
#include "base/settings.def"
    NULL};

/* Set by our own scripts and tests. */
static const char *const internal[] = {"QUEEN_DEFAULT_CONFIG",
                                       "QUEEN_PRIVATE_CLUSTER",
                                       "QUEEN_IN_CONTAINER",
                                       "QUEEN_POSTGRES_BIN",
                                       "QUEEN_TEST_*",
                                       "QUEEN_BENCH_*",
                                       NULL};

/* Set by Kubernetes for each service, beside those that settings_is_service_link() knows. */
static const char *const injected[] = {"*_SERVICE_HOST",
                                       "*_SERVICE_PORT",
                                       "*_SERVICE_PORT_*",
                                       "*_PORT_[0-9]*_TCP_*",
                                       "*_PORT_[0-9]*_UDP_*",
                                       "*_PORT_[0-9]*_SCTP_*",
                                       NULL};

/* Read by the programs in docs/examples, which may share a shell with the broker. */
static const char *const of_clients[] = {"QUEEN_URL", "QUEEN_TOKEN", NULL};

static const struct {
    const char *theirs, *ours;
} equivalents[] = {
    {"PG_HOST", "QUEEN_DATABASE_URL"},
    {"PG_PORT", "QUEEN_DATABASE_URL"},
    {"PG_USER", "QUEEN_DATABASE_URL"},
    {"PG_PASSWORD", "QUEEN_DATABASE_URL"},
    {"PG_DB", "QUEEN_DATABASE_URL"},
    {"PG_DATABASE", "QUEEN_DATABASE_URL"},
    {"DATABASE_URL", "QUEEN_DATABASE_URL"},
    {"QUEEN_DB_URL", "QUEEN_DATABASE_URL"},
    {"PG_USE_SSL", "sslmode in QUEEN_DATABASE_URL"},
    {"PG_SSL_REJECT_UNAUTHORIZED", "sslmode in QUEEN_DATABASE_URL"},
    {"PG_SSL_ROOT_CERT", "sslrootcert in QUEEN_DATABASE_URL"},
    {"DB_POOL_SIZE", "QUEEN_PUSH_CONNECTIONS and the other *_CONNECTIONS settings"},
    {"PORT", "QUEEN_PORT"},
    {"HOST", "QUEEN_BIND"},
    {"QUEEN_BIND_ADDR", "QUEEN_BIND"},
    {"NUM_WORKERS", "QUEEN_WORKERS"},
    {"LOG_LEVEL", "QUEEN_LOG_LEVEL"},
};

static size_t edits_between(const char *name, const char *setting)
{
    return spelling_edits(slice_of(name), slice_of(setting));
}

static bool matches_any(const char *name, const char *const *patterns)
{
    for (; *patterns != NULL; patterns++)
        if (fnmatch(*patterns, name, 0) == 0)
            return true;
    return false;
}

/* Copies the name of a NAME=value entry; true when it has a value that nothing here reads. */
static bool entry_is_unread(const char *entry, char name[NAME_SIZE])
{
    (void)snprintf(name, NAME_SIZE, "%.*s", (int)strcspn(entry, "="), entry);
    const char *value = settings_env(name);
    bool is_link = fnmatch("*_PORT*", name, 0) == 0 && settings_is_service_link(value);
    return value != NULL && !matches_any(name, known) && !matches_any(name, internal) &&
           !matches_any(name, injected) && !is_link;
}

/* False, with advice, for an unread variable that was probably meant for us. */
static bool name_is_unrelated(const char *name, struct err *advice)
{
    for (size_t i = 0; i < sizeof equivalents / sizeof *equivalents; i++)
        if (strcmp(name, equivalents[i].theirs) == 0)
            return err_set(advice, "%s is ignored: use %s", name, equivalents[i].ours);
    if (matches_any(name, of_clients))
        return err_set(advice, "%s is for client programs; the broker ignores it", name);
    const char *nearest = known[0];
    size_t fewest = SIZE_MAX;
    for (const char *const *setting = known; *setting != NULL; setting++) {
        size_t edits = edits_between(name, *setting);
        if (edits < fewest) {
            fewest = edits;
            nearest = *setting;
        }
    }
    if (fewest > TYPO_EDITS && fnmatch("QUEEN_*", name, 0) != 0)
        return true;
    return err_set(advice, "%s is not a setting; the nearest name is %s", name, nearest);
}

void settings_names_check(void (*warn)(const char *text))
{
    char name[NAME_SIZE];
    struct err advice;
    for (char **entry = environ; entry != NULL && *entry != NULL; entry++)
        if (entry_is_unread(*entry, name) && !name_is_unrelated(name, &advice))
            warn(advice.text);
}

static void warn_in_log(const char *text)
{
    logger_warn("settings", "%s", text);
}

void settings_log_warnings(const struct settings *s)
{
    settings_warn(s, warn_in_log);
    settings_names_check(warn_in_log);
}

bool settings_names_check_database(struct err *err)
{
    char name[NAME_SIZE];
    /* It is not adopted, because it may name the database of another application. */
    if (settings_env("DATABASE_URL") != NULL)
        return err_set(err, "DATABASE_URL is set, but Queen reads QUEEN_DATABASE_URL: rename it, "
                            "or unset it to start with a new, empty database");
    for (char **entry = environ; entry != NULL && *entry != NULL; entry++)
        if (entry_is_unread(*entry, name) &&
            (edits_between(name, "QUEEN_DATABASE_URL") <= DATABASE_TYPO_EDITS ||
             edits_between(name, "QUEEN_DB_URL") <= TYPO_EDITS))
            return err_set(err,
                           "%s looks like a misspelled QUEEN_DATABASE_URL: correct it, or unset "
                           "it to start with a new, empty database",
                           name);
    return true;
}
