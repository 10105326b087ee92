/* Settings: parsing and description, both from settings.def. */
#include "base/settings.h"

#include "base/settings_file.h"
#include "base/settings_secret.h"
#include "base/subscription.h"

#include <ctype.h>
#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

static bool settings_flag(const char *name, bool dflt, bool *out, struct err *err)
{
    static const char *const yes[] = {"true", "1", "yes", "on"};
    static const char *const no[] = {"false", "0", "no", "off"};
    const char *v = settings_env(name);
    *out = dflt;
    if (v == NULL)
        return true;
    for (size_t i = 0; i < sizeof yes / sizeof *yes; i++) {
        if (strcasecmp(v, yes[i]) == 0 || strcasecmp(v, no[i]) == 0) {
            *out = strcasecmp(v, yes[i]) == 0;
            return true;
        }
    }
    return err_set(err, "%s=\"%s\" is not a boolean (expected true/false, 1/0, yes/no, on/off)",
                   name, v);
}

struct settings_range {
    int64_t dflt, min, max;
};

static bool settings_number(const char *name, struct settings_range range, int64_t *out,
                            struct err *err)
{
    const char *v = settings_env(name);
    *out = range.dflt;
    if (v == NULL)
        return true;
    char *end;
    errno = 0;
    long long n = strtoll(v, &end, 10);
    if (errno != 0 || *end != '\0' || n < range.min || n > range.max)
        return err_set(err, "%s=%s is not a whole number from %" PRId64 " to %" PRId64, name, v,
                       range.min, range.max);
    *out = n;
    return true;
}

static const char *settings_text(const char *name, const char *dflt)
{
    const char *v = settings_env(name);
    return v == NULL ? dflt : v;
}

/* Replaces *value with the content of the file that file_setting names, if that is set. */
static bool settings_secret(const char *name, const char *file_setting, struct buf *storage,
                            const char **value, struct err *err)
{
    const char *path = settings_env(file_setting);
    if (path == NULL)
        return true;
    if (settings_env(name) != NULL)
        return err_set(err, "%s and %s are both set; unset one", name, file_setting);
    if (!settings_secret_read(path, storage, err))
        return err_prefix(err, "%s=\"%s\"", file_setting, path);
    *value = storage->p;
    return true;
}

bool settings_list_next(const char **list, struct slice *entry)
{
    static const char separators[] = ", \t\r\n";
    const char *start = *list;
    *list += strspn(*list, separators);
    /* Docker's --env-file and systemd's EnvironmentFile= leave a comment in the value. */
    while (**list == '#' &&
           (*list > start ? isspace((unsigned char)(*list)[-1]) : (*list)[1] == ' ')) {
        *list += strcspn(*list, "\n");
        *list += strspn(*list, separators);
    }
    *entry = (struct slice){*list, strcspn(*list, separators)};
    *list += entry->n;
    if (memchr(entry->p, '#', entry->n) != NULL && isblank((unsigned char)**list))
        *list += strcspn(*list, "\n"); /* a comment without a space before it */
    return entry->n > 0;
}

/* settings_check_queue_defaults() admits only fixed words, so the texts need no escapes. */
void settings_queue_defaults(const struct settings *s, struct buf *out)
{
    buf_printf(out,
               "{\"QUEEN_DEFAULT_PROFILE\":\"%s\",\"QUEEN_DEFAULT_RETRY_SCOPE\":\"%s\","
               "\"QUEEN_DEFAULT_RETRY_DELAY\":%d,\"QUEEN_DEFAULT_MAX_DELIVERIES\":%d}",
               s->default_profile, s->default_retry_scope, (int)s->default_retry_delay_ms,
               (int)s->default_max_deliveries);
}

static bool settings_check_queue_defaults(const struct settings *s, struct err *err)
{
    struct slice word = slice_of(s->default_profile);
    if (!slice_is(word, "none") && !slice_is(word, "jobs"))
        return err_set(err, "QUEEN_DEFAULT_PROFILE=\"%s\": expected none or jobs",
                       s->default_profile);
    word = slice_of(s->default_retry_scope);
    return slice_is(word, "batch") || slice_is(word, "message") ||
           err_set(err, "QUEEN_DEFAULT_RETRY_SCOPE=\"%s\": expected batch or message",
                   s->default_retry_scope);
}

/* The defaults that follow from other settings. Where the roles are renamed, "operator" may be a
 * role of another service, so it must not gain rights here. */
static void settings_derive_access(struct settings *s)
{
    if (settings_env("JWT_ENABLED") == NULL)
        s->jwt_enabled =
            *s->jwt_secret || *s->jwt_old_secrets || *s->jwt_public_key || *s->jwt_jwks_url;
    if (*s->jwt_role_operator == '\0' && settings_have_tenants(s) &&
        strcmp(s->jwt_role_admin, "admin") == 0)
        s->jwt_role_operator = "operator";
}

bool settings_load(struct settings *out, struct err *err)
{
    if (!settings_file_apply(err))
        return false;
#define FLAG(field, name, dflt, help)                                                              \
    if (!settings_flag(name, dflt, &out->field, err))                                              \
        return false;
#define NUMBER(field, name, dflt, min, max, unit, help)                                            \
    if (!settings_number(name, (struct settings_range){dflt, min, max}, &out->field, err))         \
        return false;
#define TEXT(field, name, dflt, help) out->field = settings_text(name, dflt);
#define SECRET(field, name, dflt, help)                                                            \
    static struct buf field##_storage;                                                             \
    out->field = settings_text(name, dflt);                                                        \
    if (!settings_secret(name, name "_FILE", &field##_storage, &out->field, err))                  \
        return false;
#include "base/settings.def"
#undef FLAG
#undef NUMBER
#undef TEXT
#undef SECRET
    settings_derive_access(out);
    if (*out->encryption_key == '\0' && settings_file_has_comment_for_key())
        return err_set(err, "QUEEN_ENCRYPTION_KEY has only a comment in the settings file: add a "
                            "key (openssl rand -hex 32), or remove the line to encrypt nothing");
    return settings_check_queue_defaults(out, err);
}

static void settings_warn_secret(const char *name, const char *path, const char *value,
                                 void (*warn)(const char *text))
{
    struct err warning;
    const char *stray = path != NULL ? settings_secret_stray(name, value) : NULL;
    if (stray != NULL)
        (void)err_set(&warning, "%s_FILE: %s has %s; that is kept as part of the value", name, path,
                      stray);
    else if (settings_secret_is_comment(value))
        (void)err_set(&warning, "%s looks like a comment, and is used as the value", name);
    else if (path == NULL && settings_secret_names_file(value))
        (void)err_set(&warning,
                      "%s looks like a file name, but is used as the value; %s_FILE reads a file",
                      name, name);
    else
        return;
    warn(warning.text);
}

/* Values that a start accepts, although they cannot do what was meant. */
static void settings_warn_values(const struct settings *s, void (*warn)(const char *text))
{
    struct err warning;
    struct slice word = slice_trim(slice_of(s->default_subscription_mode));
    if (word.n > 0 && !subscription_is_new(word) && !subscription_is_all(word)) {
        (void)err_set(&warning,
                      "DEFAULT_SUBSCRIPTION_MODE=\"%.*s\" is not all or new, and counts as all",
                      SLICE_ARGS(word));
        warn(warning.text);
    }
    for (const char *list = s->cors_origins; settings_list_next(&list, &word);) {
        const char *host = memmem(word.p, word.n, "://", strlen("://"));
        const char *end = word.p + word.n - (word.p[word.n - 1] == '/');
        host = host != NULL ? host + strlen("://") : NULL;
        if (slice_is(word, "*") || slice_is(word, "null") ||
            (host != NULL && host + strcspn(host, "/*") >= end))
            continue;
        (void)err_set(&warning,
                      "QUEEN_CORS_ORIGINS: \"%.*s\" matches no page; use * or an origin such as "
                      "https://app.example.com, without a path or wildcard",
                      SLICE_ARGS(word));
        warn(warning.text);
    }
}

void settings_warn(const struct settings *s, void (*warn)(const char *text))
{
    for (size_t i = 0; settings_file_warning(i) != NULL; i++)
        warn(settings_file_warning(i));
    settings_warn_values(s, warn);
#define FLAG(...)
#define NUMBER(...)
#define TEXT(...)
#define SECRET(field, name, ...)                                                                   \
    settings_warn_secret(name, settings_env(name "_FILE"), s->field, warn);
#include "base/settings.def"
#undef FLAG
#undef NUMBER
#undef TEXT
#undef SECRET
}

int64_t settings_worker_connections(const struct settings *s)
{
    int64_t shareable = s->admin_connections + s->kv_connections + s->transaction_connections +
                        s->streams_connections;
    return s->push_connections + s->pop_connections + s->ack_connections + s->report_connections +
           (s->share_connections ? 0 : shareable);
}

static void settings_row(struct buf *out, bool markdown, const char *name, const char *value,
                         const char *help)
{
    if (markdown)
        buf_printf(out, "| `%s` | %s | %s |\n", name, value, help);
    else
        buf_printf(out, "%s=%s\n", name, value);
}

void settings_describe(const struct settings *s, bool markdown, struct buf *out)
{
    char value[128];
    if (markdown)
        BUF_PUT_LITERAL(out, "| variable | default | meaning |\n|---|---|---|\n");
#define FLAG(field, name, dflt, help)                                                              \
    settings_row(out, markdown, name, (markdown ? (dflt) : s->field) ? "true" : "false", help);
#define NUMBER(field, name, dflt, min, max, unit, help)                                            \
    if (markdown)                                                                                  \
        (void)snprintf(value, sizeof value, "%lld%s (%lld to %lld)", (long long)(dflt),            \
                       *(unit) ? " " unit : "", (long long)(min), (long long)(max));               \
    else                                                                                           \
        (void)snprintf(value, sizeof value, "%" PRId64, s->field);                                 \
    settings_row(out, markdown, name, value, help);
#define TEXT(field, name, dflt, help)                                                              \
    settings_row(out, markdown, name, markdown ? "`" dflt "`" : s->field, help);
#define SECRET(field, name, dflt, help)                                                            \
    settings_row(out, markdown, name, markdown ? "" : *s->field ? "(set)" : "(not set)", help);    \
    if (!markdown && settings_env(name "_FILE") != NULL)                                           \
        settings_row(out, false, name "_FILE", settings_env(name "_FILE"), help);
#include "base/settings.def"
#undef FLAG
#undef NUMBER
#undef TEXT
#undef SECRET
}
