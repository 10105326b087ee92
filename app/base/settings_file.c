/* Reads settings files into the environment. */
#include "base/settings_file.h"

#include "base/program.h"

#include <ctype.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

#define DEFAULTS_FILE "defaults.env"
#define PRIVATE_URL   "host=%s/postgres user=queen dbname=queen"

/* A list with the line that was read last at its head, so the first match wins. */
struct assignment {
    struct assignment *next;
    const char *value; /* behind the name */
    char name[];
};

const char *settings_env(const char *name)
{
    const char *value = getenv(name);
    return value == NULL || *value == '\0' ? NULL : value;
}

static char *trimmed(char *text)
{
    size_t n = strlen(text);
    while (n > 0 && isspace((unsigned char)text[n - 1]))
        text[--n] = '\0';
    return text + strspn(text, " \t");
}

static bool assignment_add(struct assignment **list, char *line, struct err *err)
{
    char *name = trimmed(line);
    if (*name == '\0' || *name == '#')
        return true;
    if (strncmp(name, "export ", strlen("export ")) == 0)
        name = trimmed(name + strlen("export "));
    size_t name_n = strspn(name, "ABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_");
    char *value = trimmed(name + name_n);
    if (!isupper((unsigned char)*name) || *value != '=')
        return err_set(err, "expected NAME=value, with the name in capitals");
    value = trimmed(value + 1);
    size_t value_n = strlen(value);
    if (*value == '"' || *value == '\'') {
        if (value_n < 2 || value[value_n - 1] != *value)
            return err_set(err, "the line must end with the closing quote");
        value++;
        value_n -= 2;
    }
    struct assignment *added = mem_zalloc(sizeof *added + name_n + value_n + 2);
    memcpy(added->name, name, name_n);
    added->value = memcpy(added->name + name_n + 1, value, value_n);
    added->next = *list;
    *list = added;
    return true;
}

static bool assignments_read(struct assignment **list, const char *path, bool optional,
                             struct err *err)
{
    FILE *file = fopen(path, "re");
    if (file == NULL)
        return (optional && errno == ENOENT) ||
               err_set(err, "cannot read the settings file %s: %s", path, strerror(errno));
    char *line = NULL;
    size_t room = 0;
    bool done = true;
    for (unsigned number = 1; done && getline(&line, &room, file) >= 0; number++)
        done = assignment_add(list, line, err) || err_prefix(err, "%s, line %u", path, number);
    if (done && ferror(file))
        done = err_set(err, "cannot read the settings file %s: %s", path, strerror(errno));
    free(line);
    (void)fclose(file);
    return done;
}

static bool assignments_read_all(struct assignment **list, struct err *err)
{
    char defaults[PATH_MAX];
    program_sibling(DEFAULTS_FILE, defaults);
    if (settings_file_installed() && !assignments_read(list, defaults, false, err))
        return false;
    const char *named = settings_env("QUEEN_CONFIG");
    if (named != NULL)
        return assignments_read(list, named, false, err);
    for (const struct assignment *a = *list; a != NULL; a = a->next)
        if (strcmp(a->name, "QUEEN_DEFAULT_CONFIG") == 0)
            return assignments_read(list, a->value, true, err);
    return true;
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
    struct assignment *list = NULL;
    bool done = assignments_read_all(&list, err);
    while (list != NULL) {
        struct assignment *a = list;
        if (done && *a->value != '\0' && settings_env(a->name) == NULL &&
            setenv(a->name, a->value, 1) != 0)
            die("out of memory for the settings");
        list = a->next;
        free(a);
    }
    if (done)
        default_to_private_cluster();
    return done;
}

bool settings_file_installed(void)
{
    char defaults[PATH_MAX];
    program_sibling(DEFAULTS_FILE, defaults);
    return access(defaults, F_OK) == 0;
}
