/* The operator's log: one line per event on stderr, in a file or in syslog.
 *
 * Line: 2026-12-01T03:40:00.123456Z LEVEL program[pid] target: text
 * Text is cut at 2,000 bytes; control characters in it are shown as '?'. Never log a
 * payload, a token, a password or a connection string.
 *
 * Of one kind of errors and warnings (the same target and format) there are at most ten lines in
 * ten seconds, and the next one says how many were left out: a trouble that lasts must not fill the
 * disk. */
#ifndef BASE_LOGGER_H
#define BASE_LOGGER_H

#include "base/err.h"
#include "base/slice.h"

#include <stdint.h>

enum logger_level { LOGGER_ERROR, LOGGER_WARN, LOGGER_INFO, LOGGER_DEBUG };

/* Call once at start; program must stay valid (a literal). */
void logger_init(const char *program, enum logger_level level);

/* Sets the level by its name: error, warn, info, debug. */
[[nodiscard]] bool logger_set_level(const char *name, struct err *err);

struct settings;

/* For services: settings_load(), then applies the log's output, format and level. The output is
 * opened even if another setting is wrong, so that the caller can log the error. */
[[nodiscard]] bool logger_load_settings(struct settings *settings, struct err *err);

/* The second half of that, for a caller that has loaded the settings itself. */
[[nodiscard]] bool logger_configure(const struct settings *settings, struct err *err);

void logger_error(const char *target, const char *fmt, ...) PRINTF_LIKE(2, 3);
void logger_warn(const char *target, const char *fmt, ...) PRINTF_LIKE(2, 3);
void logger_info(const char *target, const char *fmt, ...) PRINTF_LIKE(2, 3);
void logger_debug(const char *target, const char *fmt, ...) PRINTF_LIKE(2, 3);

/* The name is a literal. The value may be any bytes from a user; an empty one is left out. */
struct logger_field {
    const char *name;
    struct slice value;
};

/* Logs `message name="value" ...`, with the values escaped and cut at 512 bytes. At every level,
 * the rate limit applies to each pair of target and message. */
void logger_event(enum logger_level level, const char *target, const char *message,
                  const struct logger_field *fields, size_t field_count);

/* LOGGER_EVENT(LOGGER_WARN, "push", "unknown field", {"queue", queue}, {"field", name}) */
#define LOGGER_EVENT(level, target, message, ...)                                                  \
    logger_event((level), (target), (message), (const struct logger_field[]){__VA_ARGS__},         \
                 sizeof((const struct logger_field[]){__VA_ARGS__}) / sizeof(struct logger_field))

/* Logs an event with the target "audit". Neither the level nor the rate limit applies. */
void logger_audit(const char *action, const struct logger_field *fields, size_t field_count);

/* logger_event() in two steps, for a line whose fields are costly to find. */
struct logger_ticket {
    enum logger_level level;
    const char *target, *message;
    uint32_t suppressed; /* set by logger_admit() */
};

/* True if the level and the rate limit of this target and kind let the line through. */
[[nodiscard]] bool logger_admit(struct logger_ticket *ticket, const char *kind);
/* Writes an admitted line, at any later time. */
void logger_redeem(const struct logger_ticket *ticket, const struct logger_field *fields,
                   size_t field_count);

#endif
