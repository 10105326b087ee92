/* Reads settings files into the environment. */
#include "base/settings_file.h"

#include "base/buf.h"
#include "base/program.h"
#include "base/settings_syntax.h"

#include <errno.h>
#include <fnmatch.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define DEFAULTS_FILE "defaults.env"
#define PRIVATE_URL   "host=%s/postgres user=queen dbname=queen"

/* What the last settings_file_apply() found. */
static struct err *warnings;
static size_t warning_count;
static bool encryption_key_is_comment;

const char *settings_env(const char *name)
{
    const char *value = getenv(name);
    return value == NULL || *value == '\0' ? NULL : value;
}

bool settings_is_service_link(const char *value)
{
    return value != NULL && fnmatch("@(tcp|udp|sctp)://*", value, FNM_EXTMATCH) == 0;
}

static bool assignments_read(struct assignment **list, const char *path, bool optional,
                             struct err *err)
{
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return (optional && errno == ENOENT) ||
               err_set(err, "cannot read the settings file %s: %s", path, strerror(errno));
    struct buf text = {0};
    while (!feof(file) && !ferror(file)) {
        buf_reserve(&text, BUFSIZ);
        text.n += fread(text.p + text.n, 1, BUFSIZ, file);
    }
    struct err fault;
    bool done = ferror(file)
                    ? err_set(err, "cannot read the settings file %s: %s", path, strerror(errno))
                    : settings_syntax_parse(buf_slice(&text), list, &fault) ||
                          err_set(err, "%s, %s", path, fault.text);
    buf_free(&text);
    (void)fclose(file);
    return done;
}

static const struct assignment *assignment_find(const struct assignment *list, const char *name)
{
    while (list != NULL && strcmp(list->name, name) != 0)
        list = list->next;
    return list;
}

static void assignments_free(struct assignment *list)
{
    while (list != NULL) {
        struct assignment *next = list->next;
        free(list);
        list = next;
    }
}

static void warning_add(const char *path, const struct assignment *a, const char *text)
{
    warnings = mem_realloc(warnings, (warning_count + 1) * sizeof *warnings);
    (void)err_set(&warnings[warning_count++], "%s, line %u: %s %s", path, a->line, a->name, text);
}

static void assignment_judge(const char *path, const struct assignment *a)
{
    const struct assignment *earlier = assignment_find(a->next, a->name);
    if (a->doubt != NULL)
        warning_add(path, a, a->doubt);
    if (settings_syntax_expects_shell(a->value))
        warning_add(path, a, "is taken literally: shell syntax such as $(...) is not expanded");
    if (*a->value == '\0' && earlier != NULL && *earlier->value != '\0')
        warning_add(path, a, "is empty, which clears the value of an earlier line");
    encryption_key_is_comment |= a->comment_only && strcmp(a->name, "QUEEN_ENCRYPTION_KEY") == 0;
}

static void assignments_apply(const struct assignment *list, const char *path)
{
    for (const struct assignment *a = list; a != NULL; a = a->next) {
        const char *given = settings_env(a->name);
        /* The scripts export the file's values, so an equal one overrides nothing. */
        if (assignment_find(list, a->name) != a || (given != NULL && strcmp(given, a->value) != 0))
            continue;
        assignment_judge(path, a);
        if (given == NULL && *a->value != '\0' && setenv(a->name, a->value, 1) != 0)
            die("out of memory for the settings");
    }
}

/* Where deploy/ provides a private cluster, an unset URL means that cluster. Elsewhere it means
 * libpq's defaults. */
static void default_to_private_cluster(void)
{
    const char *provided = settings_env("QUEEN_PRIVATE_CLUSTER");
    const char *run_dir = settings_env("QUEEN_RUN_DIR");
    if (provided == NULL || strcmp(provided, "true") != 0 || run_dir == NULL ||
        settings_env("QUEEN_DATABASE_URL") != NULL ||
        settings_env("QUEEN_DATABASE_URL_FILE") != NULL)
        return;
    char url[PATH_MAX];
    (void)snprintf(url, sizeof url, PRIVATE_URL, run_dir);
    (void)setenv("QUEEN_DATABASE_URL", url, 1);
}

bool settings_is_private_cluster(const char *database_url, const char *run_dir)
{
    char url[PATH_MAX];
    (void)snprintf(url, sizeof url, PRIVATE_URL, run_dir);
    return strcmp(database_url, url) == 0;
}

bool settings_file_apply(struct err *err)
{
    struct assignment *defaults = NULL, *own = NULL;
    char defaults_path[PATH_MAX];
    warning_count = 0;
    encryption_key_is_comment = false;
    if (settings_is_service_link(settings_env("QUEEN_PORT")))
        (void)unsetenv("QUEEN_PORT");
    program_sibling(DEFAULTS_FILE, defaults_path);
    bool done =
        !settings_file_installed() || assignments_read(&defaults, defaults_path, false, err);
    const struct assignment *usual = assignment_find(defaults, "QUEEN_DEFAULT_CONFIG");
    const char *named = settings_env("QUEEN_CONFIG");
    const char *path = named;
    if (done && named != NULL) {
        done = assignments_read(&own, path, false, err);
    } else if (done && usual != NULL) {
        path = usual->value;
        done = assignments_read(&own, path, true, err);
    }
    if (done) {
        assignments_apply(own, path);
        assignments_apply(defaults, defaults_path);
        default_to_private_cluster();
    }
    assignments_free(own);
    assignments_free(defaults);
    return done;
}

const char *settings_file_warning(size_t index)
{
    return index < warning_count ? warnings[index].text : NULL;
}

bool settings_file_has_comment_for_key(void)
{
    return encryption_key_is_comment;
}

bool settings_file_installed(void)
{
    char defaults[PATH_MAX];
    program_sibling(DEFAULTS_FILE, defaults);
    return access(defaults, F_OK) == 0;
}

bool settings_in_container(void)
{
    return settings_env("QUEEN_IN_CONTAINER") != NULL;
}
