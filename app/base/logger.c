/* The operator's log. One write(2) a line, so lines of several processes never mix. */
#include "base/logger.h"

#include "base/clock.h"
#include "base/logger_output.h"
#include "base/settings.h"

#include <errno.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <xxhash.h>

static const char *logger_program = "queen";
static enum logger_level logger_max = LOGGER_INFO;
static bool logger_json;

void logger_init(const char *program, enum logger_level level)
{
    logger_program = program;
    logger_max = level;
}

bool logger_set_level(const char *name, struct err *err)
{
    static const char *const names[] = {"error", "warn", "info", "debug"};
    for (size_t i = 0; i < sizeof names / sizeof *names; i++) {
        if (strcmp(name, names[i]) == 0) {
            logger_max = (enum logger_level)i;
            return true;
        }
    }
    return err_set(err, "QUEEN_LOG_LEVEL=\"%s\" is not one of error, warn, info, debug", name);
}

/* A failed load may have stopped before this setting. */
static const char *logger_setting(const char *loaded, const char *name, const char *otherwise)
{
    const char *value = loaded != NULL ? loaded : getenv(name);
    return value != NULL && *value != '\0' ? value : otherwise;
}

bool logger_configure(const struct settings *s, struct err *err)
{
    const char *format = logger_setting(s->log_format, "QUEEN_LOG_FORMAT", "text");
    logger_json = strcmp(format, "json") == 0;
    if (!logger_output_open(logger_setting(s->log_output, "QUEEN_LOG_OUTPUT", "stderr"),
                            logger_setting(s->run_dir, "QUEEN_RUN_DIR", "/run/queen"), err))
        return false;
    if (!logger_json && strcmp(format, "text") != 0)
        return err_set(err, "QUEEN_LOG_FORMAT=\"%s\" is not text or json", format);
    return s->log_level == NULL || logger_set_level(s->log_level, err);
}

bool logger_load_settings(struct settings *settings, struct err *err)
{
    *settings = (struct settings){0};
    bool loaded = settings_load(settings, err);
    return logger_configure(settings, err) && loaded;
}

/* How many lines of one kind were written lately. */
enum { PACE_KINDS = 256, PACE_LINES = 10, PACE_MS = 10000 };
static struct logger_pace {
    uint64_t kind; /* hash of the target and the format or message */
    uint64_t since_ms;
    uint32_t lines;
} paces[PACE_KINDS];
static pthread_mutex_t paces_lock = PTHREAD_MUTEX_INITIALIZER;

/* The entry of this kind, or else the oldest one, emptied for it. Call with the lock held. */
static struct logger_pace *logger_pace_of(uint64_t kind)
{
    struct logger_pace *oldest = paces;
    for (struct logger_pace *p = paces; p < paces + PACE_KINDS; p++) {
        if (p->kind == kind)
            return p;
        if (p->since_ms < oldest->since_ms)
            oldest = p;
    }
    *oldest = (struct logger_pace){.kind = kind, .since_ms = clock_mono_ms()};
    return oldest;
}

/* False: this line is left out. missed: how many like it were, before this one. */
static bool logger_has_room(const char *target, const char *fmt, uint32_t *missed)
{
    uint64_t kind = XXH64(fmt, strlen(fmt), XXH64(target, strlen(target), 0));
    (void)pthread_mutex_lock(&paces_lock);
    struct logger_pace *p = logger_pace_of(kind);
    uint64_t now = clock_mono_ms();
    *missed = 0;
    if (now - p->since_ms >= PACE_MS) {
        *missed = p->lines > PACE_LINES ? p->lines - PACE_LINES : 0;
        *p = (struct logger_pace){.kind = kind, .since_ms = now};
    }
    bool room = p->lines++ < PACE_LINES;
    (void)pthread_mutex_unlock(&paces_lock);
    return room;
}

bool logger_admit(struct logger_ticket *ticket, const char *kind)
{
    return ticket->level <= logger_max &&
           logger_has_room(ticket->target, kind, &ticket->suppressed);
}

void logger_redeem(const struct logger_ticket *ticket, const struct logger_field *fields,
                   size_t field_count)
{
    int saved = errno;
    struct logger_line line;
    struct logger_entry entry = {.level = ticket->level,
                                 .program = logger_program,
                                 .target = ticket->target,
                                 .message = ticket->message,
                                 .fields = fields,
                                 .field_count = field_count,
                                 .suppressed = ticket->suppressed};
    if (logger_json)
        logger_line_json(&line, &entry);
    else
        logger_line_text(&line, &entry);
    logger_output_write(&entry, &line);
    errno = saved;
}

void logger_event(enum logger_level level, const char *target, const char *message,
                  const struct logger_field *fields, size_t field_count)
{
    struct logger_ticket ticket = {.level = level, .target = target, .message = message};
    if (logger_admit(&ticket, message))
        logger_redeem(&ticket, fields, field_count);
}

void logger_audit(const char *action, const struct logger_field *fields, size_t field_count)
{
    const struct logger_ticket ticket = {
        .level = LOGGER_INFO, .target = "audit", .message = action};
    logger_redeem(&ticket, fields, field_count);
}

static void logger_write(enum logger_level level, const char *target, const char *fmt, va_list ap)
{
    char text[2048];
    struct logger_ticket ticket = {.level = level, .target = target, .message = text};
    if (level > logger_max || (level <= LOGGER_WARN && !logger_admit(&ticket, fmt)))
        return;
    (void)vsnprintf(text, sizeof text, fmt, ap);
    logger_redeem(&ticket, NULL, 0);
}

#define LOGGER_DEFINE(name, level)                                                                 \
    void name(const char *target, const char *fmt, ...)                                            \
    {                                                                                              \
        va_list ap;                                                                                \
        va_start(ap, fmt);                                                                         \
        logger_write(level, target, fmt, ap);                                                      \
        va_end(ap);                                                                                \
    }

LOGGER_DEFINE(logger_error, LOGGER_ERROR)
LOGGER_DEFINE(logger_warn, LOGGER_WARN)
LOGGER_DEFINE(logger_info, LOGGER_INFO)
LOGGER_DEFINE(logger_debug, LOGGER_DEBUG)
