/* A header of the user's can neither break the request nor pose as one of the job's. */
#include "ctl/work/headers.h"

#include "ctl/remote/answer.h"
#include "ctl/remote/terminal.h"
#include "ctl/remote/text_file.h"
#include "wire/typed.h"

#include <ctype.h>

enum { FILE_MAX_MIB = 1 };

static void headers_put(struct headers *headers, const char *line)
{
    buf_put(&headers->lines, &line, sizeof line);
}

static bool headers_add(struct headers *headers, const char *text, struct secrets *secrets)
{
    static const char *const reserved[] = {
        "Content-Length:", "Transfer-Encoding:", "Expect:", "Queen-Job-", "Webhook-"};
    int n = 0;
    text += typed_invisible(slice_of(text)); /* the mark of a file, after $(cat FILE) */
    while (text[n] != '\0' &&
           (isalnum((unsigned char)text[n]) || strchr("!#$%&'*+-.^_`|~", text[n]) != NULL))
        n++;
    if (n == 0 || text[n] != ':')
        return terminal_error("--header must be 'Name: value', or @FILE with such a line");
    for (size_t i = 0; i < sizeof reserved / sizeof *reserved; i++)
        if (strncasecmp(text, reserved[i], strlen(reserved[i])) == 0)
            return terminal_error("--header cannot set %.*s, which belongs to the runner", n, text);
    struct slice value = slice_trim(slice_of(text + n + 1));
    for (size_t i = 0; i < value.n; i++)
        if (iscntrl((unsigned char)value.p[i]) && value.p[i] != '\t')
            return terminal_error("--header %.*s must be one line without control characters", n,
                                  text);
    if (value.n == 0)
        terminal_note("queenctl: warning: --header %.*s is empty", n, text);
    if (typed_doubt(value) != NULL)
        terminal_note("queenctl: warning: the value of --header %.*s has %s", n, text,
                      typed_doubt(value));
    if (!slice_is_any_case((struct slice){text, (size_t)n}, "Connection"))
        secrets_add(secrets, value);
    headers_put(headers, answer_format(&headers->arena, "%.*s%s%.*s", n, text,
                                       value.n > 0 ? ": " : ";", (int)value.n, value.p));
    return true;
}

static bool headers_add_file(struct headers *headers, const char *file, struct secrets *secrets)
{
    struct buf content = {0};
    struct err err;
    bool done = text_file_read(file, FILE_MAX_MIB, &content, &err) &&
                (memchr(content.p, '\0', content.n) == NULL ||
                 err_set(&err, "it has a NUL byte; save it as UTF-8"));
    done = done ? headers_add(headers, arena_cstr(&headers->arena, slice_trim(buf_slice(&content))),
                              secrets)
                : terminal_error("cannot read the file of --header: %s", err.text);
    buf_free(&content);
    return done;
}

bool headers_read(struct headers *headers, const struct options *options, struct secrets *secrets)
{
    const char *text;
    for (int i = 0; (text = options_value(options, OPT_HEADER, i)) != NULL; i++)
        if (!(*text == '@' ? headers_add_file(headers, text + 1, secrets)
                           : headers_add(headers, text, secrets)))
            return false;
    if (!headers_have(headers, "Content-Type:"))
        headers_put(headers, "Content-Type: application/json");
    headers_put(headers, "Expect:");
    return true;
}

bool headers_have(const struct headers *headers, const char *start)
{
    char *const *lines = (char *const *)(const void *)headers->lines.p;
    for (size_t i = 0; i < headers->lines.n / sizeof *lines; i++)
        if (strncasecmp(lines[i], start, strlen(start)) == 0)
            return true;
    return false;
}

void headers_free(struct headers *headers)
{
    arena_free(&headers->arena);
    buf_free(&headers->lines);
}
