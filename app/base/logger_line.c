/* Formats and escapes log lines. It uses no growing buffer, because it also reports a failed
 * allocation. */
#include "base/logger_line.h"

#include "base/clock.h"

#include <locale.h>
#include <pthread.h>
#include <stdarg.h>
#include <stdio.h>
#include <unistd.h>
#include <wchar.h>
#include <wctype.h>

enum {
    LINE_MESSAGE_BYTES = 2000,
    LINE_VALUE_BYTES = 512,
    LINE_FIELD_EXTRA = 56, /* a field's name and quotes, and what a cut value may overrun */
    LINE_END_BYTES = 64,   /* the note about suppressed lines, and the newline */
    REPLACEMENT_CHARACTER = 0xfffd,
};

static const char *const level_names[] = {"ERROR", "WARN", "INFO", "DEBUG"};

/* Zero on a system without this locale. All text but ASCII is then replaced. */
static locale_t utf8_locale;

static void utf8_locale_load(void)
{
    utf8_locale = newlocale(LC_CTYPE_MASK, "C.UTF-8", (locale_t)0);
}

PRINTF_LIKE(2, 3) static void line_printf(struct logger_line *line, const char *fmt, ...)
{
    size_t room = sizeof line->text - line->n;
    va_list ap;
    va_start(ap, fmt);
    int n = vsnprintf(line->text + line->n, room, fmt, ap);
    va_end(ap);
    if (n > 0 && (size_t)n < room)
        line->n += (size_t)n;
}

/* Bidirectional overrides count as printable, but they reorder the rest of the line. */
static bool character_is_safe(wchar_t c)
{
    bool reorders = (c >= 0x202a && c <= 0x202e) || (c >= 0x2066 && c <= 0x2069);
    return iswprint((wint_t)c) && !reorders && c != REPLACEMENT_CHARACTER;
}

/* Appends about `limit` bytes at most. Quoted text is escaped as the content of a JSON string. */
static void line_put_escaped(struct logger_line *line, struct slice text, size_t limit, bool quoted)
{
    static pthread_once_t once = PTHREAD_ONCE_INIT;
    (void)pthread_once(&once, utf8_locale_load);
    locale_t previous = uselocale(utf8_locale);
    size_t end = line->n + limit;
    while (text.n > 0 && line->n < end) {
        /* Audit lines have no rate limit, so plain ASCII skips the locale and vsnprintf(). */
        if (*text.p >= ' ' && *text.p <= '~' && *text.p != '"' && *text.p != '\\') {
            line->text[line->n++] = *text.p;
            text = (struct slice){text.p + 1, text.n - 1};
            continue;
        }
        wchar_t c = 0;
        size_t n = mbrtowc(&c, text.p, text.n, &(mbstate_t){0});
        if (n > text.n)
            c = REPLACEMENT_CHARACTER;
        if (n == 0 || n > text.n)
            n = 1;
        if (character_is_safe(c))
            line_printf(line, "%s%.*s", quoted && (c == '"' || c == '\\') ? "\\" : "", (int)n,
                        text.p);
        else if (quoted)
            line_printf(line, "\\u%04x", c > 0xffff ? REPLACEMENT_CHARACTER : (unsigned)c);
        else
            line_printf(line, "%c", c == '\n' ? ' ' : '?'); /* libpq's texts have several lines */
        text = (struct slice){text.p + n, text.n - n};
    }
    if (text.n > 0)
        line_printf(line, "...");
    (void)uselocale(previous);
}

/* A field takes at most an equal share of the room that is left, so none displaces a later one. */
static void line_put_fields(struct logger_line *line, const struct logger_entry *entry, bool json)
{
    size_t left = 0;
    for (size_t i = 0; i < entry->field_count; i++)
        left += entry->fields[i].value.n > 0;
    for (const struct logger_field *field = entry->fields; left > 0; field++) {
        if (field->value.n == 0)
            continue;
        size_t share = (sizeof line->text - LINE_END_BYTES - line->n) / left--;
        if (share <= LINE_FIELD_EXTRA)
            continue;
        size_t limit = share - LINE_FIELD_EXTRA;
        line_printf(line, json ? ",\"%.40s\":\"" : " %.40s=\"", field->name);
        line_put_escaped(line, field->value, limit < LINE_VALUE_BYTES ? limit : LINE_VALUE_BYTES,
                         true);
        line_printf(line, "\"");
    }
}

void logger_line_text(struct logger_line *line, const struct logger_entry *entry)
{
    char when[CLOCK_ISO_SIZE];
    clock_iso_utc(clock_wall_us(), when);
    line->n = 0;
    line_printf(line, "%s %s %s[%d] ", when, level_names[entry->level], entry->program, getpid());
    line->prefix_n = line->n;
    line_printf(line, "%.40s: ", entry->target);
    line_put_escaped(line, slice_of(entry->message), LINE_MESSAGE_BYTES, false);
    line_put_fields(line, entry, false);
    if (entry->suppressed > 0)
        line_printf(line, " (%u more like it were left out)", entry->suppressed);
    line_printf(line, "\n");
}

void logger_line_json(struct logger_line *line, const struct logger_entry *entry)
{
    char when[CLOCK_ISO_SIZE];
    clock_iso_utc(clock_wall_us(), when);
    line->n = 0;
    line->prefix_n = 0;
    line_printf(line,
                "{\"time\":\"%s\",\"level\":\"%s\",\"program\":\"%s\",\"pid\":%d,"
                "\"target\":\"%.40s\",\"message\":\"",
                when, level_names[entry->level], entry->program, getpid(), entry->target);
    line_put_escaped(line, slice_of(entry->message), LINE_MESSAGE_BYTES, true);
    line_printf(line, "\"");
    line_put_fields(line, entry, true);
    if (entry->suppressed > 0)
        line_printf(line, ",\"suppressed\":%u", entry->suppressed);
    line_printf(line, "}\n");
}
