/* Escaping, messages, progress and confirmation. */
#include "ctl/remote/terminal.h"

#include "base/clock.h"
#include "ctl/remote/url.h"
#include "wire/utf8.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>
#include <wchar.h>

enum { PROGRESS_LOG_MS = 5000, REPLACEMENT_CHARACTER = 0xfffd };

static _Atomic bool progress_visible;

/* Takes the first character off non-empty text. */
static uint32_t terminal_next(struct slice *text)
{
    size_t length = utf8_sequence(text->p, text->n);
    uint32_t code = length == 0 ? REPLACEMENT_CHARACTER : (uint8_t)*text->p;
    if (length > 1)
        code &= 0x7fU >> length;
    for (size_t i = 1; i < length; i++)
        code = code << 6 | ((uint8_t)text->p[i] & 0x3fU);
    length += length == 0;
    *text = (struct slice){text->p + length, text->n - length};
    return code;
}

/* C0 and C1 controls, line separators, changes of writing direction, and invalid UTF-8. */
static bool terminal_unsafe(uint32_t code)
{
    return code < 0x20 || (code >= 0x7f && code <= 0x9f) || (code >= 0x2028 && code <= 0x202e) ||
           (code >= 0x2066 && code <= 0x2069) || code == REPLACEMENT_CHARACTER;
}

size_t terminal_escape(struct buf *out, struct slice text, size_t max_width)
{
    size_t width = 0;
    while (text.n > 0 && (max_width == 0 || width < max_width)) {
        const char *start = text.p;
        size_t before = out->n;
        uint32_t code = terminal_next(&text);
        if (!terminal_unsafe(code)) {
            buf_put(out, start, (size_t)(text.p - start));
            width += (size_t)abs(wcwidth((wchar_t)code)); /* -1 is a character of unknown width */
            continue;
        }
        if (code == '\n')
            BUF_PUT_LITERAL(out, "\\n");
        else
            buf_printf(out, "\\u%04x", code);
        width += out->n - before;
    }
    if (text.n == 0)
        return width;
    BUF_PUT_LITERAL(out, "...");
    return width + 3;
}

void terminal_quote(struct buf *out, struct slice text)
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789_-./:";
    bool quoted = text.n == 0;
    for (size_t i = 0; i < text.n; i++)
        quoted |= memchr(plain, text.p[i], sizeof plain - 1) == NULL;
    buf_put_slice(out, slice_of(quoted ? " $'" : " "));
    while (text.n > 0) {
        const char *byte = text.p;
        uint32_t code = terminal_next(&text);
        bool escaped = terminal_unsafe(code) || code == '\'' || code == '\\';
        for (; byte < text.p; byte++)
            buf_printf(out, escaped ? "\\x%02x" : "%c", (uint8_t)*byte);
    }
    if (quoted)
        buf_putc(out, '\'');
}

PRINTF_LIKE(3, 0)
static void terminal_write(FILE *stream, bool error, const char *format, va_list arguments,
                           bool newline)
{
    struct buf line = {0}, shown = {0};
    char *text;
    if (vasprintf(&text, format, arguments) < 0)
        die("out of memory");
    if (stream == stderr)
        (void)fflush(stdout);
    if (progress_visible)
        (void)fputs("\r\033[K", stderr);
    progress_visible = !newline;
    if (error) {
        BUF_PUT_LITERAL(&shown, "queenctl: ");
        url_put_text(&shown, slice_of(text));
    }
    terminal_escape(&line, error ? buf_slice(&shown) : slice_of(text), 0);
    buf_free(&shown);
    if (newline)
        buf_putc(&line, '\n');
    (void)fwrite(line.p, 1, line.n, stream);
    buf_free(&line);
    free(text);
}

void terminal_print(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    terminal_write(stdout, false, format, arguments, true);
    va_end(arguments);
}

void terminal_note(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    terminal_write(stderr, false, format, arguments, true);
    va_end(arguments);
}

bool terminal_error(const char *format, ...)
{
    va_list arguments;
    va_start(arguments, format);
    terminal_write(stderr, true, format, arguments, true);
    va_end(arguments);
    return false;
}

void terminal_progress(const char *format, ...)
{
    static uint64_t last_ms;
    uint64_t now_ms = clock_mono_ms();
    bool logging = !isatty(STDERR_FILENO);
    if (last_ms == 0)
        last_ms = now_ms;
    if (logging && now_ms - last_ms < PROGRESS_LOG_MS)
        return;
    last_ms = now_ms;
    va_list arguments;
    va_start(arguments, format);
    terminal_write(stderr, false, format, arguments, logging);
    va_end(arguments);
}

bool terminal_confirm(bool yes)
{
    if (yes)
        return true;
    if (!isatty(STDIN_FILENO))
        return terminal_error("nothing was changed; add --yes to go on without a terminal");
    (void)fputs("Continue? [y/N] ", stderr);
    char line[64];
    struct slice reply = slice_trim(slice_of(fgets(line, sizeof line, stdin) != NULL ? line : ""));
    return slice_is_any_case(reply, "y") || slice_is_any_case(reply, "yes") ||
           terminal_error("nothing was changed");
}

bool terminal_flush(void)
{
    return (fflush(stdout) == 0 && !ferror(stdout)) ||
           terminal_error("cannot write to standard output");
}
