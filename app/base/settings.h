/* Settings: read once at start from the environment and settings_file.h, by the table in
 * settings.def. */
#ifndef BASE_SETTINGS_H
#define BASE_SETTINGS_H

#include "base/buf.h"
#include "base/err.h"

#include <stdint.h>

struct settings {
#define FLAG(field, name, dflt, help)                   bool field;
#define NUMBER(field, name, dflt, min, max, unit, help) int64_t field;
#define TEXT(field, name, dflt, help)                   const char *field; /* in the environment or a literal */
#define SECRET(field, name, dflt, help)                 const char *field;
#include "base/settings.def"
#undef FLAG
#undef NUMBER
#undef TEXT
#undef SECRET
};

/* Unset or empty means default. A value that does not parse or lies outside its range is an error
 * that names the variable, the value (never a secret) and what is allowed: the process must not
 * start with a setting that the operator did not mean. */
[[nodiscard]] bool settings_load(struct settings *out, struct err *err);

/* After settings_load(): calls warn for each value that was probably not meant, without showing
 * it. */
void settings_warn(const struct settings *s, void (*warn)(const char *text));

/* Files that a worker opens besides its client connections: database, FIFOs, logs. */
enum { RESERVED_DESCRIPTORS = 256 };

/* Database connections that one worker opens at most. */
int64_t settings_worker_connections(const struct settings *s);

static inline bool settings_have_tenants(const struct settings *s)
{
    return s->tenancy_header || *s->jwt_tenant_claim != '\0';
}

/* Takes the next entry of a list that commas or white space separate, passing over comments.
 * False at its end. */
bool settings_list_next(const char **list, struct slice *entry);

/* Appends the QUEEN_DEFAULT_* settings as a JSON object. Equal meanings give equal text. */
void settings_queue_defaults(const struct settings *s, struct buf *out);

/* Appends every setting with its effective value, as `queenctl config` shows it; with markdown
 * true, the reference table of docs/configuration.md (defaults only). */
void settings_describe(const struct settings *s, bool markdown, struct buf *out);

#endif
