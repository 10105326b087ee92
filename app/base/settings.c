/* Settings: parsing and description, both from settings.def. */
#include "base/settings.h"

#include "base/settings_file.h"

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
        return err_set(err, "%s=\"%s\" is not a whole number from %" PRId64 " to %" PRId64, name, v,
                       range.min, range.max);
    *out = n;
    return true;
}

static const char *settings_text(const char *name, const char *dflt)
{
    const char *v = settings_env(name);
    return v == NULL ? dflt : v;
}

/* What would protect something and is not there: without it the door is open that somebody thinks
 * closed. */
static bool settings_supported(struct err *err)
{
    bool jwt;
    if (!settings_flag("JWT_ENABLED", false, &jwt, err))
        return false;
    if (jwt)
        return err_set(err, "JWT_ENABLED: there is no authentication yet; unset it, and let only "
                            "those reach the port who may do everything (QUEEN_BIND)");
    if (settings_env("QUEEN_ENCRYPTION_KEY") != NULL)
        return err_set(err, "QUEEN_ENCRYPTION_KEY: there is no encryption at rest yet; unset it, "
                            "and encrypt the file system or the payloads");
    return true;
}

bool settings_load(struct settings *out, struct err *err)
{
    if (!settings_file_apply(err))
        return false;
    if (!settings_supported(err))
        return false;
#define FLAG(field, name, dflt, help)                                                              \
    if (!settings_flag(name, dflt, &out->field, err))                                              \
        return false;
#define NUMBER(field, name, dflt, min, max, unit, help)                                            \
    if (!settings_number(name, (struct settings_range){dflt, min, max}, &out->field, err))         \
        return false;
#define TEXT(field, name, dflt, help)   out->field = settings_text(name, dflt);
#define SECRET(field, name, dflt, help) out->field = settings_text(name, dflt);
#include "base/settings.def"
#undef FLAG
#undef NUMBER
#undef TEXT
#undef SECRET
    return true;
}

int64_t settings_worker_connections(const struct settings *s)
{
    return s->push_connections + s->pop_connections + s->ack_connections + s->admin_connections +
           s->kv_connections + s->transaction_connections + s->streams_connections +
           s->report_connections;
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
    settings_row(out, markdown, name, markdown ? "" : *s->field ? "(set)" : "(not set)", help);
#include "base/settings.def"
#undef FLAG
#undef NUMBER
#undef TEXT
#undef SECRET
}
